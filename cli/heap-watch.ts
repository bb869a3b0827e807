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
/** Part of `heap_size_limit`, but not available to objects that live long. */
const YOUNG_GENERATION_BYTES = 48 * MIB;
/** V8 may give up from 80% on, when collections free too little. */
const USED_SHARE_MAX = 0.78;
const POLL_MS_MIN = 20;
/** No heap grows faster, so the watcher can sleep for as long as the free memory would last at this rate. */
const GROWTH_BYTES_PER_MS = 4 * MIB;
const CHECK = "seedbed.checkHeap";

/** The resident size is cheap to read and is never below the used heap, so the main thread is rarely interrupted. */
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
  // The check may run inside a simulated host, where these functions are guarded: take the originals now.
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
    // Node would add a line about the debugger. The reopened descriptor is the lowest free one, 2.
    real.closeSync(2);
    real.openSync(devNull, "w");
    real.exit(EXIT.unknown);
  };
  Object.defineProperty(process, Symbol.for(CHECK), { value: check });
  const workerData = { bytesMax, expression: `process[Symbol.for("${CHECK}")]()` };
  // Without threads or an inspector (Node's permission model, some builds) the command still works, unwatched.
  try {
    new Worker(WATCHER, { eval: true, execArgv: [], env: {}, workerData }).on("error", () => {}).unref();
  } catch {}
}
