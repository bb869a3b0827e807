/**
 * The ended boots of a large application, and the WebAssembly memory of Postgres, hold hundreds of megabytes. V8 sees no
 * hurry to collect them, so a worker would be killed at its limit of resident memory for what is mostly garbage.
 */
import * as v8 from "node:v8";
import * as vm from "node:vm";
import { runAs } from "../guards/guards.ts";

/** Well below the limit of a worker, so that the next boot still fits. */
const RESIDENT_BYTES_MIN = 550_000_000;
/** The allocator keeps some of what is freed, and a collection takes a tenth of a second. */
const GROWTH_BYTES_MIN = 80_000_000;
/** V8 keeps hidden classes, and through their prototypes a whole boot, for two collections. */
const COLLECTIONS = 3;

let collect: (() => void) | undefined;
let leastBytes = 0;

/** Called before each boot, and before other work that leaves much garbage. No run can observe a collection. */
export function collectIfLarge(): void {
  runAs(null, () => {
    const bytes = process.memoryUsage.rss();
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes < Math.max(RESIDENT_BYTES_MIN, leastBytes + GROWTH_BYTES_MIN)) return;
    for (let i = 0; i < COLLECTIONS; i++) collectGarbage();
    leastBytes = process.memoryUsage.rss();
  });
}

export function collectGarbage(): void {
  collect ??= exposeCollector();
  collect();
}

/** The flag is turned off again, or the contexts that guests create would have `gc` from then on. */
function exposeCollector(): () => void {
  v8.setFlagsFromString("--expose-gc");
  const found = vm.runInNewContext("gc") as () => void;
  v8.setFlagsFromString("--no-expose-gc");
  return found;
}
