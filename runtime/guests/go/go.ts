/** Defines `go`, which runs a Go program on a simulated host (docs/simulation/go.md). */
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import type { Host } from "../../../sim/host.ts";
import { callerIn } from "../../user-code/caller.ts";
import { quoted, UsageError } from "../../command/errors.ts";
import { requireKnown } from "../options.ts";
import { loadGo } from "./module.ts";
import { startGo } from "./process.ts";
import { type GoParticipant, type GoStarter, withStarter } from "./starter.ts";

/** Describes the host on which a Go program is about to start. `peers` and `servers` are empty outside a workload. */
export type GoHost = { readonly name: string; readonly peers: readonly string[]; readonly servers: readonly string[] };

/** Options of `go`. */
export type GoOptions = {
  /** Command-line arguments, which follow the program's name in `os.Args`. */
  readonly argv?: readonly string[];
  /**
   * Environment variables, besides HOSTNAME and HOME. The real environment is not inherited. HOSTNAME is the host's
   * name. A workload's server or participant also gets PEERS and SERVERS, separated by commas.
   */
  readonly env?: { readonly [name: string]: string };
  /** Build tags, besides `purego` and `noasm`. */
  readonly tags?: readonly string[];
  /** If true, goroutines may also switch at function calls, outside of the standard library. */
  readonly preempt?: boolean;
  /** If true, the run fails the property "guest-runs" whenever the program exits, not only at the start of its first boot. */
  readonly mustRun?: boolean;
  /** If true, the program may exit at any time. */
  readonly isScript?: boolean;
};

/** The options of `go`. `argv` and `env` may be functions of the host, which are called at every boot. */
export type GoHostOptions = Omit<GoOptions, "argv" | "env"> & {
  readonly argv?: readonly string[] | ((host: GoHost) => readonly string[]);
  readonly env?: NonNullable<GoOptions["env"]> | ((host: GoHost) => NonNullable<GoOptions["env"]>);
};

/**
 * The `Program` that `go` returns. As a workload's server it receives other hosts' names, and sets PEERS and SERVERS.
 */
export type GoProgram = (
  host: Host,
  neighbors?: { readonly peers: readonly string[]; readonly servers: readonly string[] },
) => void;

const areTexts = (list: unknown, pattern = /(?:)/): boolean =>
  Array.isArray(list) && list.every((each) => typeof each === "string" && pattern.test(each));
const FLAG = ["true or false", (value: unknown) => typeof value === "boolean"] as const;

/**
 * For each option, a description of its valid values and a validator. Zod is avoided so that `seedbed/guests` need not
 * load it.
 */
const OPTIONS: { readonly [Name in keyof GoOptions]-?: readonly [string, (value: unknown) => boolean] } = {
  argv: ["a list of strings", areTexts],
  env: ["an object of strings", (env) => Object(env) === env && !Array.isArray(env) && areTexts(Object.values(env!))],
  tags: ["a list of build tags", (tags) => areTexts(tags, /^[\w.]+$/)],
  preempt: FLAG,
  mustRun: FLAG,
  isScript: FLAG,
};

/**
 * Returns a program that runs a Go main package on a simulated host. `source` is its folder, a single .go file, or a
 * module built for GOOS=js; a relative path is resolved from the calling file. It builds the package now, with the
 * installed toolchain, and throws UsageError if that fails.
 */
export function go(source: string | URL, options: GoHostOptions = {}): GoParticipant {
  requireKnown(options, Object.keys(OPTIONS), "go()");
  for (const [name, value] of Object.entries(options)) {
    const isLater = typeof value === "function" && (name === "argv" || name === "env");
    if (value !== undefined && !isLater) checked(name as keyof GoOptions, value, "be");
  }
  const { argv = [], env = {}, tags = [], preempt = false, mustRun = false, isScript = false } = options;
  if (mustRun && isScript) throw new UsageError("go(): a program cannot have both mustRun and isScript.");
  const module = loadGo(absolute(source), tags, { preempt });
  const start: GoStarter["start"] = (host, neighbors, onDevice, offers) => {
    const place: GoHost = { name: host.name, peers: neighbors?.peers ?? [], servers: neighbors?.servers ?? [] };
    let isStarting = true;
    const { toDevice } = startGo(host, module, {
      argv: typeof argv === "function" ? checked("argv", argv(place), "return") : argv,
      env: {
        ...(neighbors && { PEERS: neighbors.peers.join(), SERVERS: neighbors.servers.join() }),
        ...(typeof env === "function" ? checked("env", env(place), "return") : env),
      },
      isScript,
      ...(onDevice && { onDevice, offers }),
      onExit: (code, lastStderr) => {
        const mayEnd = isScript || !(mustRun || (isStarting && host.boot.incarnation === 1));
        const when = isStarting ? "as soon as it had started" : "while it was running";
        const after = lastStderr === "" ? "." : `. Its last output was: ${lastStderr.slice(-300)}`;
        host.always(mayEnd, "guest-runs", () => `${module.command} exited with status ${code} ${when}${after}`);
      },
    });
    isStarting = false;
    return toDevice;
  };
  const program: GoProgram = (host, neighbors) => void start(host, neighbors);
  return withStarter(program, { command: module.command, canServe: module.canServe, start });
}

function checked<T>(name: keyof GoOptions, value: T, verb: "be" | "return"): T {
  const [expected, isValid] = OPTIONS[name];
  if (isValid(value)) return value;
  throw new UsageError(`go(): options.${name} must ${verb} ${expected}, found ${quoted(value)}.`);
}

function absolute(source: string | URL): string {
  if (source instanceof URL) return path.resolve(fileURLToPath(source));
  if (typeof source !== "string" || source === "")
    throw new UsageError(`go(): expected the path of a Go package, found ${quoted(source)}.`);
  if (path.isAbsolute(source)) return path.resolve(source);
  const here = path.dirname(fileURLToPath(import.meta.url));
  const isOwn = (file: string): boolean => path.dirname(file) === here && path.parse(file).name === "go";
  const caller = callerIn(new Error("where").stack ?? "", isOwn);
  if (caller === null)
    throw new UsageError(`go(): cannot determine the calling file. Pass ${quoted(source)} as a URL.`);
  return path.resolve(path.dirname(caller), source);
}
