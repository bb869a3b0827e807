/** The engine of `seedbed serve ranges` and `seedbed serve sql`. */
import { setFlagsFromString } from "node:v8";
import { crc32 } from "node:zlib";
import type { EngineOptions } from "../options.ts";

export const SERVED_ENGINE: EngineOptions = {
  checksum: (bytes, start, end, before) => crc32(bytes.subarray(start, end), before),
};

/** Rows that leave the cache are garbage in the old generation, which V8 would let grow to four times its live size. */
export function limitHeapGrowth(): void {
  setFlagsFromString("--heap-growing-percent=50");
}
