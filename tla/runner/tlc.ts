/**
 * Runs TLC, if the user has it (TLA2TOOLS_JAR), on the same model with one worker, and parses its verdict and counts.
 *
 * The exit codes come from tlc2.output.EC.ExitStatus (10 assumption, 11 deadlock, 12 safety, 13 liveness, 14
 * assertion).
 */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { ModelFiles } from "./model-files.ts";

export type TlcResult = {
  readonly verdict: "held" | "failed" | "unknown";
  /** The kind of violation that TLC's exit code indicates, such as "safety". Undefined if there is none. */
  readonly violation: string | undefined;
  readonly distinct: number | null;
  readonly total: number | null;
  readonly depth: number | null;
  /** Number of states in the counterexample, not counting a final stuttering or loop line. Null if TLC printed none. */
  readonly states: number | null;
  readonly wallMs: number;
  /** The last lines of TLC's output, which are shown if it gave no verdict. */
  readonly said: string;
};

export type TlcLimits = { readonly timeLimitMs: number | undefined; readonly heapBytesMax: number | undefined };

const VIOLATIONS: { readonly [exitCode: number]: string } = {
  10: "assumption",
  11: "deadlock",
  12: "safety",
  13: "liveness",
  14: "evaluation",
};
const SAID_LINES = 8;
/** The longest delay that Node's timers support. A timer with a longer delay fires at once. */
const TIMER_MS_MAX = 0x7fffffff;

/**
 * Runs TLC on a model. `onStop` receives a function that kills TLC. Throws the system's error if java cannot be
 * started.
 */
export async function runTlc(
  files: ModelFiles,
  jar: string,
  limits: TlcLimits,
  onStop: (stop: () => void) => void,
): Promise<TlcResult> {
  const scratch = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-tlc-"));
  const [folder, ...libraries] = files.folders.map((name) => path.resolve(name));
  const startMs = performance.now();
  try {
    const words = [
      "-XX:+UseParallelGC",
      ...(limits.heapBytesMax === undefined ? [] : [`-Xmx${limits.heapBytesMax}`]),
      ...(libraries.length === 0 ? [] : [`-DTLA-Library=${libraries.join(path.delimiter)}`]),
      ...["-cp", path.resolve(jar), "tlc2.TLC", "-workers", "1", "-noGenerateSpecTE", "-metadir", scratch],
      ...["-config", path.resolve(files.configFile), path.join(folder!, `${files.spec}.tla`)],
    ];
    const { code, output } = await runJava(words, folder!, limits.timeLimitMs, onStop);
    return { ...readTlc(output, code), wallMs: Math.round(performance.now() - startMs) };
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

function runJava(
  words: readonly string[],
  cwd: string,
  timeLimitMs: number | undefined,
  onStop: (stop: () => void) => void,
): Promise<{ code: number; output: string }> {
  const child = spawn("java", words, { cwd, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString("utf8")));
  child.stderr.on("data", (chunk: Buffer) => (output += chunk.toString("utf8")));
  // SIGKILL is safe: TLC's working folder is deleted anyway, so a clean shutdown would gain nothing.
  onStop(() => void child.kill("SIGKILL"));
  const onTimeout = (): void => {
    output += "\nstopped by --time-limit";
    child.kill("SIGKILL");
  };
  const timer =
    timeLimitMs === undefined ? undefined : setTimeout(onTimeout, Math.min(Math.max(0, timeLimitMs), TIMER_MS_MAX));
  return new Promise<{ code: number; output: string }>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => resolve({ code: code ?? -1, output }));
  }).finally(() => clearTimeout(timer));
}

/** Parses TLC's human-readable output and its exit code. */
export function readTlc(output: string, exitCode: number): Omit<TlcResult, "wallMs"> {
  const counts = [...output.matchAll(/^([\d,]+) states generated, ([\d,]+) distinct states found/gm)].at(-1);
  const depth = /The depth of the complete state graph search is (\d+)/.exec(output);
  const states = [...output.matchAll(/^State (\d+): (?!Stuttering)/gm)].map(([, number]) => Number(number));
  const violation = VIOLATIONS[exitCode];
  return {
    verdict: exitCode === 0 ? "held" : violation === undefined ? "unknown" : "failed",
    violation,
    total: counts === undefined ? null : wholeOf(counts[1]!),
    distinct: counts === undefined ? null : wholeOf(counts[2]!),
    depth: depth === null ? null : Number(depth[1]),
    states: states.length === 0 ? null : Math.max(...states),
    said: output.trimEnd().split("\n").slice(-SAID_LINES).join("\n"),
  };
}

function wholeOf(text: string): number {
  return Number(text.replace(/,/g, ""));
}
