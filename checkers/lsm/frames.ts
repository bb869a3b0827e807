/** Reads the sequence numbers in a log of the LSM tree. */
import { crc32OfRange } from "../../systems/kit/checksum.ts";
import { FRAME_HEADER, firstSequenceOf, frameAt, valueEndOf } from "../../systems/lsm/log/batch.ts";

/** Returns the last sequence number in the intact frames from `start` on, or 0 if there is none. */
export function lastSequenceIn(bytes: Uint8Array, start: number, log: number): number {
  let last = 0;
  for (let at = start; ; ) {
    const frame = frameAt(bytes, at, log, crc32OfRange);
    if (frame === null) return last;
    last = firstSequenceOf(frame) - 1;
    for (let change = FRAME_HEADER; change < frame.length; change = valueEndOf(frame, change)) last += 1;
    at += frame.length;
  }
}
