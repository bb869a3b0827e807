/**
 * Forces garbage collection when a worker grows large. Finished boots of a large application, and the WebAssembly
 * memory of Postgres, hold hundreds of megabytes. V8 collects them late, so a worker would otherwise be killed at its
 * memory limit for what is mostly garbage.
 */
import * as v8 from "node:v8";
import * as vm from "node:vm";
import { runAs } from "../guards/guards.ts";

/**
 * Resident size from which a collection is forced. It is well below a worker's limit, so that the next boot still fits.
 */
const RESIDENT_BYTES_MIN = 550_000_000;
/**
 * Minimum growth between two forced collections. The allocator retains some freed memory, and a collection takes 0.1 s.
 */
const GROWTH_BYTES_MIN = 80_000_000;

let collect: (() => void) | undefined;
let leastBytes = 0;

/**
 * Forces garbage collection if the process is large and has grown. Called before each boot, and before other work that
 * leaves much garbage. A run cannot observe a collection.
 */
export function collectIfLarge(): void {
  runAs(null, () => {
    const bytes = process.memoryUsage.rss();
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes < Math.max(RESIDENT_BYTES_MIN, leastBytes + GROWTH_BYTES_MIN)) return;
    collectGarbage();
    leastBytes = process.memoryUsage.rss();
  });
}

export function collectGarbage(): void {
  collect ??= exposeCollector();
  collect();
}

/**
 * Obtains V8's `gc` function. The flag is turned off again, or the VM contexts that guests create would have `gc` too.
 */
function exposeCollector(): () => void {
  // By default, V8 retains hidden classes, and through their prototypes a whole boot, for two more collections.
  v8.setFlagsFromString("--retain-maps-for-n-gc=0");
  v8.setFlagsFromString("--expose-gc");
  const found = vm.runInNewContext("gc") as () => void;
  v8.setFlagsFromString("--no-expose-gc");
  return found;
}
