/**
 * Starts a runner: a child process that executes one of our files, from TypeScript in the repository or compiled in the
 * package.
 */
import { type ChildProcess, fork } from "node:child_process";
import * as fs from "node:fs";
import type { Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { setFlagsFromString } from "node:v8";
import { keepLastWords } from "./last-words.ts";
import { WATCHDOG_DESCRIPTOR, WATCHDOG_VARIABLE } from "./watchdog.ts";

export type SpawnOptions = {
  /** URL of the file to run. */
  readonly entry: URL;
  /** Old-space limit of the child's heap, in MiB; reaching it aborts the child. */
  readonly heapMbMax: number;
  /** The caller limits the child's `residentBytes`, so the heap may get a higher limit where that is faster. */
  readonly isMemoryWatched?: boolean;
  /** Another node binary, to compare majors. */
  readonly execPath?: string;
  /** It will run the same code for long: see `isLongLived`. Default false. */
  readonly isLongLived?: boolean;
  /** It gets the pipe of watchdog.ts. */
  readonly hasWatchdog?: boolean;
  /** Added to the environment of this process. */
  readonly env?: { readonly [name: string]: string };
};

/** From here on, what the engine spends on optimizing harder comes back. */
const LONG_RUNS_MIN = 100;
export const LONG_MS_MIN = 120_000;

export type RunnerLoad = {
  /** Of all runners together. */
  readonly runs: number;
  readonly scenarios: number;
  readonly runners: number;
  /** Absent: they have as long as they need. */
  readonly timeLimitMs?: number | undefined;
};

/** Whether runners with this much to do gain from a slower start. It changes no digest. */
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
    // What a system prints must not mix with results. Its standard error only explains its death.
    stdio: ["ignore", "ignore", "pipe", "ipc", ...(hasWatchdog ? ["pipe" as const] : [])],
    // A Ctrl-C in the terminal reaches the parent alone, which then ends its runners itself.
    detached: process.platform !== "win32",
  });
  (child.stdio?.[WATCHDOG_DESCRIPTOR] as Socket | undefined)?.on("error", () => {}).unref();
  keepLastWords(child);
  return child;
}

/** For a process that simulates, next to others on all cores. */
export function engineFlags(options: Omit<SpawnOptions, "entry">): readonly string[] {
  const { heapMbMax, execPath, isLongLived = false, isMemoryWatched = false } = options;
  const isLinuxNode20 = execPath === undefined && process.platform === "linux" && process.version.startsWith("v20.");
  return [
    ...(isMemoryWatched && isLinuxNode20 ? SHORT_CALL_FLAGS : [`--max-old-space-size=${heapMbMax}`]),
    `--initial-old-space-size=${Math.min(OLD_SPACE_MB_FIRST, heapMbMax >> 1)}`,
    `--min-semi-space-size=${SEMI_SPACE_MB_FIRST}`,
    `--max-semi-space-size=${SEMI_SPACE_MB}`,
    // The version of another binary is not known.
    ...(execPath === undefined ? tierFlags(process.versions.node, isLongLived) : []),
    // Helpers of the collector would take time from the other processes.
    "--single-threaded-gc",
  ];
}

/** For a process that executes one run. On Node 20 the optimizer would take a quarter of its processor time. */
export function optimizeLate(): void {
  if (!process.versions.node.startsWith("20.")) return;
  // After a change of flags, Node compiles its own modules without their cache. The guards need this large one.
  void globalThis.Response;
  setFlagsFromString("--interrupt-budget=600000");
}

/**
 * What Node is to be started with to run one of our files, from TypeScript or compiled: `name` has no extension and lies
 * next to the file `from` (its import.meta.url).
 */
export function ownProgram(name: string, from: string): readonly string[] {
  if (!from.endsWith(".ts")) return [fileURLToPath(new URL(`${name}.js`, from))];
  return [fileURLToPath(new URL("../boot.mjs", import.meta.url)), new URL(`${name}.ts`, from).href];
}

/**
 * V8 calls its builtins directly only if the heap may reach 2 GiB, and otherwise through a table. The second flag makes
 * that heap grow as slowly as a small one.
 */
const SHORT_CALL_FLAGS: readonly string[] = ["--max-old-space-size=2048", "--heap-growing-percent=30"];

const FEEDBACK_FLAGS: readonly string[] = [
  // Learn from the first call, so that what happens once in a run does not throw optimized code away.
  "--no-lazy-feedback-allocation",
  // What survives a collection still dies with its run.
  "--no-allocation-site-pretenuring",
];

/** A run spreads its time over hundreds of functions, and V8's defaults are made for a few hot ones. */
const NODE_20_FLAGS: readonly string[] = [
  // Optimize later: half of the processor time of the first hundred runs went into compiling.
  "--interrupt-budget=150000",
  "--no-turbo-loop-peeling",
  ...FEEDBACK_FLAGS,
  // With these flags, functions would otherwise stay in the interpreter until their budget is spent.
  "--always-sparkplug",
  // Postgres has thousands of functions in WebAssembly that each run briefly. To optimize them costs more than it saves.
  "--wasm-tiering-budget=200000000",
];

/** An event passes through dozens of small functions. To inline them makes warm runs a quarter faster, `npm start` a fifth slower. */
const INLINING = {
  little: ["--max-inlined-bytecode-size=120", "--max-inlined-bytecode-size-cumulative=400"],
  much: ["--max-inlined-bytecode-size=800", "--max-inlined-bytecode-size-cumulative=2500"],
} as const;

/** Its middle tier, Maglev, is enough for all but the hottest functions. */
const NODE_24_FLAGS: readonly string[] = [...FEEDBACK_FLAGS, "--invocation-count-for-turbofan=30000"];

/** Node refuses to start with a flag of another V8, so a major gets only flags that were measured on it. */
export function tierFlags(node: string, isLongLived: boolean = false): readonly string[] {
  if (node.startsWith("24.")) return NODE_24_FLAGS;
  return node.startsWith("20.") ? [...NODE_20_FLAGS, ...INLINING[isLongLived ? "much" : "little"]] : [];
}

/** About what a run allocates: most of it is dead before it is copied. */
const SEMI_SPACE_MB = 64;
/** A process with few runs would spend more on the page faults of a larger one than it saves. */
const SEMI_SPACE_MB_FIRST = 16;
/** Little outlives a run, so V8 would keep the old space small, and mark all code and data every few runs. */
const OLD_SPACE_MB_FIRST = 160;

/** Resident memory of a process in bytes; null where the platform does not tell cheaply. */
export function residentBytes(pid: number): number | null {
  try {
    // In kB, whatever the size of a page is on this machine.
    const found = /^VmRSS:\s+(\d+) kB$/m.exec(fs.readFileSync(`/proc/${pid}/status`, "utf8"));
    return found === null ? null : Number(found[1]) * 1024;
  } catch {
    return null;
  }
}

/** Linux reports processor time in hundredths of a second, whatever the tick of its kernel is. */
const TICK_MS = 10;

/** Processor time that a process has used, in milliseconds; null where the platform does not tell cheaply. */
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
