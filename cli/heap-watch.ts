/**
 * Ends the command with a message and exit code 2 shortly before V8 would abort it for lack of heap. The main thread may
 * be busy in one long call, so a second thread watches the resident size and interrupts it through the inspector.
 */
import { closeSync, openSync, writeSync } from "node:fs";
import { devNull } from "node:os";
import { getHeapStatistics } from "node:v8";
import { Worker } from "node:worker_threads";
import { EXIT } from "../runtime/command/errors.ts";

const MIB = 1 << 20;
/** Size of V8's young generation. It is included in `heap_size_limit`, but is not available to long-lived objects. */
const YOUNG_GENERATION_BYTES = 48 * MIB;
/**
 * The share of the heap at which the command exits. V8 may abort from 80% on, if garbage collection frees too little.
 */
const USED_SHARE_MAX = 0.78;
const POLL_MS_MIN = 20;
/**
 * An upper bound on how fast a heap grows. The watcher thread sleeps for as long as the free memory would last at this
 * rate.
 */
const GROWTH_BYTES_PER_MS = 4 * MIB;
const CHECK = "seedbed.checkHeap";

/**
 * Source code of the watcher thread. It polls the resident set size, which is cheap to read and never below the used
 * heap, and interrupts the main thread only when that exceeds the limit.
 */
const WATCHER = `
const { workerData: { bytesMax, expression } } = process.getBuiltinModule("node:worker_threads");
(function poll() {
  const freeBytes = bytesMax - process.memoryUsage.rss();
  setTimeout(poll, Math.max(${POLL_MS_MIN}, freeBytes / ${GROWTH_BYTES_PER_MS}));
  if (freeBytes > 0) return;
  const session = new (process.getBuiltinModule("node:inspector").Session)();
  session.connectToMainThread();
  session.post("Runtime.evaluate", { expression });
  session.disconnect();
})();`;

export function watchHeap(): void {
  const limitBytes = getHeapStatistics().heap_size_limit;
  const bytesMax = Math.max(limitBytes / 2, USED_SHARE_MAX * (limitBytes - YOUNG_GENERATION_BYTES));
  // Capture the original functions now, because the heap check may run inside a simulated host, where they are guarded.
  const { reallyExit } = process as unknown as { reallyExit: (code: number) => never };
  const real = { getHeapStatistics, writeSync, closeSync, openSync, exit: reallyExit.bind(process) };
  const check = (): void => {
    if (real.getHeapStatistics().used_heap_size < bytesMax) return;
    const limitMib = Math.round(limitBytes / MIB);
    real.writeSync(
      2,
      `seedbed: out of memory: the heap of ${limitMib} MiB is nearly full, so the verdict is unknown. ` +
        `Raise the limit with NODE_OPTIONS=--max-old-space-size=${2 * limitMib}, or use a smaller input.\n`,
    );
    // Redirect stderr to the null device, or Node would print a line about the debugger on exit. The open reuses the
    // lowest free descriptor, 2.
    real.closeSync(2);
    real.openSync(devNull, "w");
    real.exit(EXIT.unknown);
  };
  Object.defineProperty(process, Symbol.for(CHECK), { value: check });
  const workerData = { bytesMax, expression: `process[Symbol.for("${CHECK}")]()` };
  // Without worker threads or an inspector (Node's permission model, some builds), the command runs without the heap
  // watcher.
  try {
    new Worker(WATCHER, { eval: true, execArgv: [], env: {}, workerData }).on("error", () => {}).unref();
  } catch {}
}
