/** Runs the TLA+ engine in a worker thread, so that limits and signals can stop it even inside one long evaluation. */
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";
import { EXIT, exitOfVerdict, UsageError } from "../../runtime/command/errors.ts";
import { MIB } from "../../runtime/files/text-file.ts";
import { isStackOverflow } from "../errors.ts";
import type { Progress } from "../index.ts";
import {
  backlogOf,
  type FromEngine,
  INTERRUPTED,
  type Job,
  OUT_OF_MEMORY,
  type Scope,
  type EngineReport,
} from "./protocol.ts";
import { readScope } from "./scope.ts";
import { createWatchdog, type Watchdog } from "./watchdog.ts";

export type EngineRun = { readonly report: EngineReport; readonly wallMs: number };
/** A progress display. `clear` erases it before other output is printed. */
export type ProgressLine = { draw(progress: Progress): void; clear(): void };
export type EngineOptions = {
  readonly progress: ProgressLine;
  /** Receives the output of TLA+'s Print and PrintT. */
  readonly onPrint: (text: string) => void;
};

/**
 * Runs a check or a simulation in a worker thread. Throws UsageError if the specification or configuration cannot be
 * read, parsed or resolved.
 */
export async function runEngine(job: Omit<Job, "stop" | "printBacklog">, options: EngineOptions): Promise<EngineRun> {
  const { progress: line } = options;
  const scope = readScope(job.config, job.configName);
  const stop = sharedCell();
  const printBacklog = sharedCell();
  const startMs = performance.now();
  const worker = startThread({ ...job, stop, printBacklog });
  let last: Progress = { distinct: 0, total: 0, depth: 0, queued: 0 };
  let watchdog: Watchdog | undefined;
  const report = await new Promise<EngineReport>((resolve, reject) => {
    const onAbandon = (reason: string): void => resolve(abandoned(last, reason, scope));
    watchdog = createWatchdog({ ...job, stop, onAbandon });
    worker.on("message", (message: FromEngine) => {
      if (message.type === "started") watchdog?.start();
      else if (message.type === "progress") line.draw((last = message.progress));
      else if (message.type === "print") {
        line.clear();
        options.onPrint(message.text);
        Atomics.sub(printBacklog, 0, backlogOf(message.text));
        Atomics.notify(printBacklog, 0);
      } else if (message.type === "done") resolve({ ...message.report, scope });
      else reject(new UsageError(message.message));
    });
    worker.on("error", (error: NodeJS.ErrnoException) => {
      if (isStackOverflow(error)) reject(new UsageError(`${job.spec}: an expression in it is nested too deep.`));
      // Any other RangeError means that an array, a string or a table reached its maximum size, which counts as out of
      // memory.
      else if (error.code === "ERR_WORKER_OUT_OF_MEMORY" || error instanceof RangeError) onAbandon(OUT_OF_MEMORY);
      else reject(error);
    });
  }).finally(() => {
    watchdog?.dispose();
    line.clear();
    worker.removeAllListeners("message");
    void worker.terminate();
  });
  return { report, wallMs: Math.round(performance.now() - startMs) };
}

/**
 * Returns the exit code for a result: 0 if it held, 1 for a violation, 2 if a budget stopped it or something was not
 * checked, and 130 if interrupted.
 */
export function exitCodeOf(report: EngineReport): number {
  if (report.stopped === INTERRUPTED) return EXIT.interrupted;
  return exitOfVerdict(report.verdict);
}

function sharedCell(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
}

function startThread(job: Job): Worker {
  const memoryMib = job.memoryBytesMax / MIB;
  const entry = new URL(import.meta.url.endsWith(".ts") ? "./worker.ts" : "./worker.js", import.meta.url);
  const isTypeScript = entry.pathname.endsWith(".ts");
  const boot = new URL("../../runtime/boot.mjs", import.meta.url);
  return new Worker(isTypeScript ? boot : entry, {
    argv: isTypeScript ? [fileURLToPath(entry)] : [],
    workerData: job,
    // Give the heap headroom, so that the watchdog acts before it is full. V8 aborts the whole process if a large
    // allocation does not fit.
    resourceLimits: {
      maxOldGenerationSizeMb: Math.ceil(memoryMib * 1.5) + 1_024,
      maxYoungGenerationSizeMb: Math.min(96, Math.ceil(memoryMib / 8)),
      stackSizeMb: 4,
    },
  });
}

function abandoned({ distinct, total, depth }: Progress, reason: string, scope: Scope): EngineReport {
  return {
    verdict: "unknown",
    distinct,
    total,
    depth,
    walks: undefined,
    notChecked: [`states beyond the budget: ${reason}`],
    warnings: [],
    stopped: reason,
    violations: [],
    coverage: [],
    scope,
  };
}
