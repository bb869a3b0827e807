/**
 * Starts a runner: a child process that executes one of Seedbed's files, from TypeScript in a clone or compiled in the
 * package.
 */
import { type ChildProcess, fork } from "node:child_process";
import * as fs from "node:fs";
import type { Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { setFlagsFromString } from "node:v8";
import { captureStderr } from "./exit-cause.ts";
import { WATCHDOG_DESCRIPTOR, WATCHDOG_VARIABLE } from "./watchdog.ts";

export type SpawnOptions = {
  /** URL of the file to run. */
  readonly entry: URL;
  /** Old-space limit of the child's heap, in MiB; reaching it aborts the child. */
  readonly heapMbMax: number;
  /**
   * True if the caller limits the child's resident memory itself. The heap may then get a higher limit, where that is
   * faster.
   */
  readonly isMemoryWatched?: boolean;
  /** Path of a different Node binary, for comparing versions of Node. */
  readonly execPath?: string;
  /** True to tune V8 for a child that will execute many runs (see `isLongLived`). Default: false. */
  readonly isLongLived?: boolean;
  /** True to give the child a pipe through which the parent can query its watchdog thread (watchdog.ts). */
  readonly hasWatchdog?: boolean;
  /** Environment variables for the child, in addition to those of this process. */
  readonly env?: { readonly [name: string]: string };
};

/**
 * The minimum number of runs, per scenario and runner process, at which more aggressive JIT optimization pays off. V8
 * discards and recompiles much of its code until the runs have exercised all rare settings, and more inlining makes
 * each recompilation more expensive.
 */
const LONG_RUNS_MIN = 500;
export const LONG_MS_MIN = 120_000;

export type RunnerLoad = {
  /** Total number of runs across all runners. */
  readonly runs: number;
  readonly scenarios: number;
  readonly runners: number;
  /** The time limit for the runners' work. Undefined if there is none. */
  readonly timeLimitMs?: number | undefined;
};

/**
 * True if runners have enough work to gain from more JIT optimization, which slows their start. It changes no digest.
 */
export function isLongLived(load: RunnerLoad): boolean {
  const { runs, scenarios, runners, timeLimitMs = LONG_MS_MIN } = load;
  return runs >= LONG_RUNS_MIN * scenarios * runners && timeLimitMs >= LONG_MS_MIN;
}

export function spawnRunner(options: SpawnOptions): ChildProcess {
  const boot = fileURLToPath(new URL("../boot.mjs", import.meta.url));
  const isOwn = /\.[jt]s$/.test(options.entry.pathname);
  const { hasWatchdog = false } = options;
  const env = hasWatchdog ? { ...options.env, [WATCHDOG_VARIABLE]: "1" } : options.env;
  const child = fork(isOwn ? boot : fileURLToPath(options.entry), isOwn ? [options.entry.href] : [], {
    execArgv: [...engineFlags(options)],
    ...(options.execPath === undefined ? {} : { execPath: options.execPath }),
    ...(env === undefined ? {} : { env: { ...process.env, ...env } }),
    serialization: "json",
    // Discard stdout, so that a system's output cannot mix with results. Stderr is kept only to explain a crash.
    stdio: ["ignore", "ignore", "pipe", "ipc", ...(hasWatchdog ? ["pipe" as const] : [])],
    // Detach the child, so that Ctrl-C reaches only the parent, which then stops its runners itself.
    detached: process.platform !== "win32",
  });
  (child.stdio?.[WATCHDOG_DESCRIPTOR] as Socket | undefined)?.on("error", () => {}).unref();
  captureStderr(child);
  return child;
}

/** Returns the V8 flags for a simulating process that shares all cores with other such processes. */
export function engineFlags(options: Omit<SpawnOptions, "entry">): readonly string[] {
  const { heapMbMax, execPath, isLongLived = false, isMemoryWatched = false } = options;
  const isLinuxNode20 = execPath === undefined && process.platform === "linux" && process.version.startsWith("v20.");
  return [
    ...(isMemoryWatched && isLinuxNode20 ? SHORT_CALL_FLAGS : [`--max-old-space-size=${heapMbMax}`]),
    `--initial-old-space-size=${Math.min(OLD_SPACE_MB_FIRST, heapMbMax >> 1)}`,
    `--min-semi-space-size=${SEMI_SPACE_MB_FIRST}`,
    `--max-semi-space-size=${SEMI_SPACE_MB}`,
    // JIT flags depend on Node's version, which is unknown for another binary.
    ...(execPath === undefined ? tierFlags(process.versions.node, isLongLived) : []),
    // The garbage collector's helper threads would take processor time from the other workers.
    "--single-threaded-gc",
  ];
}

/**
 * Delays JIT optimization in a process that executes only one run. On Node 20 the optimizer would take a quarter of its
 * processor time.
 */
export function optimizeLate(): void {
  if (!process.versions.node.startsWith("20.")) return;
  // Load the large module behind `Response` first, since the guards need it. After a change of V8 flags, Node compiles
  // its own modules without their code cache.
  void globalThis.Response;
  setFlagsFromString("--interrupt-budget=600000");
}

/**
 * Returns the arguments with which Node runs one of Seedbed's files, whether from TypeScript or compiled. `name` has no
 * extension, and is relative to `from`, the caller's import.meta.url. `isBundled` says that the published bundle has the
 * file as an entry (loader/build.mjs).
 */
export function ownProgram(name: string, from: string, { isBundled }: { isBundled?: boolean } = {}): readonly string[] {
  const entry = new URL(`${name}.${from.endsWith(".ts") ? "ts" : "js"}`, from);
  if (!from.endsWith(".ts") && !isBundled) return [fileURLToPath(entry)];
  return [fileURLToPath(new URL("../boot.mjs", import.meta.url)), entry.href];
}

/**
 * Flags that enable V8's short builtin calls: V8 calls its builtins directly, not through a table, only if the heap may
 * reach 2 GiB. The second flag makes that heap grow as slowly as a small one.
 */
const SHORT_CALL_FLAGS: readonly string[] = ["--max-old-space-size=2048", "--heap-growing-percent=30"];

const FEEDBACK_FLAGS: readonly string[] = [
  // Collect type feedback from the first call, so that paths taken only once in a run do not cause deoptimization.
  "--no-lazy-feedback-allocation",
  // Do not allocate directly in the old space: objects that survive one collection still die when their run ends.
  "--no-allocation-site-pretenuring",
];

/**
 * V8 tuning for Node 20. A run spreads its time over hundreds of functions, whereas V8's defaults assume a few hot
 * ones.
 */
const NODE_20_FLAGS: readonly string[] = [
  // Optimize later: by default, compiling takes half of the processor time of the first hundred runs.
  "--interrupt-budget=150000",
  "--no-turbo-loop-peeling",
  ...FEEDBACK_FLAGS,
  // Always use the baseline compiler. With the flags above, functions would otherwise stay in the interpreter for long.
  "--always-sparkplug",
  // Optimize WebAssembly late. Postgres has thousands of functions that each run briefly, and optimizing them costs
  // more than it saves.
  "--wasm-tiering-budget=200000000",
  // Collect the old space only at its limit. Incremental marking starts a whole semi-space before that, which in a
  // small heap more than doubles the number of full collections. No worker needs short pauses.
  "--no-incremental-marking",
];

/**
 * Two settings for V8's inlining. An event passes through dozens of small functions. Inlining much makes warm runs a
 * quarter faster, but `npm start` a fifth slower.
 */
const INLINING = {
  little: ["--max-inlined-bytecode-size=120", "--max-inlined-bytecode-size-cumulative=400"],
  much: ["--max-inlined-bytecode-size=800", "--max-inlined-bytecode-size-cumulative=2500"],
} as const;

/** V8 tuning for Node 24, whose mid-tier compiler, Maglev, is enough for all but the hottest functions. */
const NODE_24_FLAGS: readonly string[] = [...FEEDBACK_FLAGS, "--invocation-count-for-turbofan=30000"];

/**
 * Returns the JIT flags for a version of Node. Node refuses to start with an unknown flag, so only the major versions
 * that were measured get any.
 */
export function tierFlags(node: string, isLongLived: boolean = false): readonly string[] {
  if (node.startsWith("24.")) return NODE_24_FLAGS;
  return node.startsWith("20.") ? [...NODE_20_FLAGS, ...INLINING[isLongLived ? "much" : "little"]] : [];
}

/**
 * Maximum size of V8's young generation (one semi-space). It is about what a run allocates, so most objects die before
 * they are copied.
 */
const SEMI_SPACE_MB = 64;
/**
 * Initial size of V8's semi-space. With a larger one, a process with few runs would lose more to page faults than it
 * saves.
 */
const SEMI_SPACE_MB_FIRST = 16;
/**
 * Initial size of V8's old space. Little outlives a run, so V8 would otherwise keep that space small, and start a full
 * collection every few runs.
 */
const OLD_SPACE_MB_FIRST = 160;

/** Returns the resident memory of a process in bytes, from /proc. Null if that is not available. */
export function residentBytes(pid: number): number | null {
  try {
    // VmRSS is in kB, so it does not depend on the machine's page size.
    const found = /^VmRSS:\s+(\d+) kB$/m.exec(fs.readFileSync(`/proc/${pid}/status`, "utf8"));
    return found === null ? null : Number(found[1]) * 1024;
  } catch {
    return null;
  }
}

/** The unit of processor time in /proc. Linux uses hundredths of a second, regardless of the kernel's tick rate. */
const TICK_MS = 10;

/** Returns the processor time that a process has used in milliseconds, from /proc. Null if that is not available. */
export function processorMs(pid: number): number | null {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, "utf8");
    const [user, system] = stat
      .slice(stat.lastIndexOf(")") + 2)
      .split(" ")
      .slice(11, 13);
    return (Number(user) + Number(system)) * TICK_MS;
  } catch {
    return null;
  }
}
