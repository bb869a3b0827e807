/** The storage engine options of `seedbed serve ranges` and `seedbed serve sql`. */
import { crc32 } from "node:zlib";
import type { EngineOptions } from "../options.ts";

export const SERVED_ENGINE: EngineOptions = {
  checksum: (bytes, start, end, before) => crc32(bytes.subarray(start, end), before),
};
