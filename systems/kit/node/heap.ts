/** The heap of a server that keeps its data on disk. */
import { setFlagsFromString } from "node:v8";

/** Data that leaves a cache is garbage in the old generation, which V8 would let grow to four times its live size. */
export function limitHeapGrowth(): void {
  setFlagsFromString("--heap-growing-percent=50");
}
