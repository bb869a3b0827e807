/** Tunes V8's heap for a server that keeps its data on disk. */
import { setFlagsFromString } from "node:v8";

/**
 * Limits the heap's growth between collections to 50%. Data evicted from a cache is garbage in the old generation,
 * which V8 would otherwise let grow to four times its live size.
 */
export function limitHeapGrowth(): void {
  setFlagsFromString("--heap-growing-percent=50");
}
