/** Addresses and sequence numbers: integers of 48 bits, big-endian. */
import { getU32, setU32 } from "../kit/bytes.ts";

const U32_RADIX = 0x1_0000_0000;

export function getU48(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 8) | bytes[at + 1]!) * U32_RADIX + getU32(bytes, at + 2);
}

export function setU48(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / U32_RADIX);
  bytes[at] = high >>> 8;
  bytes[at + 1] = high;
  setU32(bytes, at + 2, value >>> 0);
}
