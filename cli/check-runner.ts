/**
 * Checks history files in a child process, so that the command can react to a signal during a long search and survives
 * a full heap. A worker thread would not do: V8 aborts the whole process when one large allocation fails in a thread.
 */
import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import * as fs from "node:fs";
import { getHeapStatistics } from "node:v8";
import { ownProgram } from "../runtime/processes/spawn.ts";
import { MIB } from "../runtime/files/text-file.ts";
import type { CheckRequest, FileResult } from "./check-file.ts";
// This type import also makes the compiler emit check-process.ts, the entry point of the child process.
import type { CheckJob, CheckReply, JobResult } from "./check-process.ts";

type Outcome = CheckReply | { readonly isInterrupted: true };

const OUT_OF_MEMORY = /out of memory|allocation failed|invalid size error|bad_alloc/i;
const HEAP_FLAG = /^--max[-_](old[-_]space|semi[-_]space|heap)[-_]size/;
const STDERR_LENGTH_MAX = 20_000;

/**
 * Checks the files in a child process, and returns their results in order. After an abort, returns only the finished
 * results.
 */
export async function checkInChild(
  files: readonly string[],
  request: Omit<CheckJob, "file">,
  signal: AbortSignal,
): Promise<JobResult[]> {
  const results: JobResult[] = [];
  let child: ChildProcess | undefined;
  const stop = (): void => void child?.kill("SIGKILL");
  signal.addEventListener("abort", stop);
  process.once("exit", stop);
  try {
    for (const file of files) {
      child ??= startChild(files);
      const startMs = performance.now();
      const outcome = await sendJob(child, { ...request, file });
      if (signal.aborted || "isInterrupted" in outcome) break;
      results.push("result" in outcome ? outcome.result : outOfMemory(file, request, performance.now() - startMs));
      if ("result" in outcome) continue;
      stop();
      child = undefined;
    }
    return results;
  } finally {
    stop();
    signal.removeEventListener("abort", stop);
    process.off("exit", stop);
  }
}

function startChild(files: readonly string[]): ChildProcess {
  const flags = process.execArgv.filter((flag) => HEAP_FLAG.test(flag));
  const program = ownProgram("check-process", import.meta.url, { isBundled: true });
  // The child opens no connection, and Node 20 would take longer to parse extra certificates than to start.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
  // The garbage collector's helper threads would cost more processor time than they save.
  return spawn(process.execPath, [...flags, "--single-threaded-gc", ...program], { env, stdio: stdioFor(files) });
}

/**
 * Returns the child's stdio. The child inherits stdin and the file descriptors that a shell passes for `<(command)`,
 * under the same numbers.
 */
function stdioFor(files: readonly string[]): StdioOptions {
  const stdio: (number | "inherit" | "ignore" | "pipe")[] = ["inherit", "ignore", "pipe"];
  for (const file of files) {
    const descriptor = Number(/^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(file)?.[1] ?? 0);
    if (descriptor > 2 && fs.existsSync(file)) stdio[descriptor] = descriptor;
  }
  return [...Array.from(stdio, (each) => each ?? "ignore"), "ipc"];
}

/**
 * Sends one job to the child process and waits for the outcome. Rejects if the child exits for a reason other than lack
 * of memory, SIGINT or SIGTERM.
 */
function sendJob(child: ChildProcess, job: CheckJob): Promise<Outcome> {
  let stderr = "";
  return new Promise<Outcome>((resolve, reject) => {
    child.stderr?.on("data", (chunk: Buffer) => {
      if (stderr.length < STDERR_LENGTH_MAX) stderr += chunk.toString();
    });
    child.on("message", (reply: CheckReply) => resolve(reply)).on("error", reject);
    child.on("close", (code, signal) => {
      if (signal === "SIGINT" || signal === "SIGTERM") resolve({ isInterrupted: true });
      // The kernel sends SIGKILL when the machine or the container has no memory left.
      else if (signal === "SIGKILL" || OUT_OF_MEMORY.test(stderr)) resolve({ isOutOfMemory: true });
      else reject(new Error(`the check of ${job.file} ended with ${signal ?? `exit code ${code}`}:\n${stderr}`));
    });
    // Ignore a failed send: it means that the child process has exited, which the "close" event reports with the cause.
    child.send(job, () => {});
  }).finally(() => {
    child.stderr?.removeAllListeners("data");
    child.removeAllListeners("message").removeAllListeners("close").removeAllListeners("error");
  });
}

function outOfMemory(file: string, { format = "", model = "" }: CheckRequest, wallMs: number): FileResult {
  const heapMib = Math.round(getHeapStatistics().heap_size_limit / MIB);
  const reason = [
    `out of memory while reading or checking the history (the heap limit is ${heapMib} MiB)`,
    `If the machine has more memory, raise the limit: NODE_OPTIONS=--max-old-space-size=${2 * heapMib}`,
  ].join("\n");
  return { file, format, model, verdict: "unknown", operations: 0, wallMs: Math.round(wallMs), reason };
}
