/**
 * Detects a program that exits as soon as it starts, such as a service that lacks a setting or a file that only defines
 * things. The supervisor would restart it forever, and clients would only see that it never responds. So on a host's
 * first boot, this fails the property "guest-runs". Later boots may exit that way, since a crash can give them a
 * reason. With the option `mustRun`, no boot may exit by itself at any time.
 */
import { handleOf } from "../../sim/handles.ts";
import type { Boot } from "./boot.ts";
import type { GuestProcess } from "./process.ts";

export function watchStart(boot: Boot, process: GuestProcess): void {
  const { host, options, waiting } = boot;
  const [, name] = process.argv;
  const { mustRun = false } = options;
  const mayEnd = host.boot.incarnation > 1 && !mustRun;
  const report = (why: string): void => host.always(mayEnd, "guest-runs", () => `${name} ${why}`);
  let when = "as soon as it had started";
  const onExit = (code: number): void => {
    if (!boot.isStopping) report(`called process.exit(${code}) ${when}.`);
  };
  process.prependListener("exit", onExit);
  host.timers.after(0, () => {
    if (mustRun) when = "while it was running";
    else process.off("exit", onExit);
    if ([...waiting].some((each) => each.hasRef())) return;
    const { isScripted, read } = handleOf(host);
    if (isScripted && !isEmpty(read?.() ?? {})) return;
    process.off("exit", onExit);
    report("ended as soon as it had started: it listens to nothing, connects to nothing and waits for no timer.");
    process.exit();
  });
}

/**
 * True if a module exports nothing that a script could call. A function or class instance counts even if it has no
 * keys.
 */
function isEmpty(exports: object): boolean {
  return Object.keys(exports).length === 0 && (exports.constructor?.name ?? "Object") === "Object";
}
