/**
 * A program that ends as soon as it has started: a service that misses a setting, or a file that only defines things.
 * The supervisor would boot it again and again, and clients would only see that nobody answers. So the first boot of a
 * host fails the run with the property "guest-runs". Later boots may end like this: after a crash there can be a reason.
 * With the option `mustRun` no boot may end by itself, whenever it is.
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

/** A function or an instance of a class can be called without having a key. */
function isEmpty(exports: object): boolean {
  return Object.keys(exports).length === 0 && (exports.constructor?.name ?? "Object") === "Object";
}
