/**
 * The header of a log: two slots, which are overwritten in turn after each sync, so a power loss tears at most one.
 *
 *     slot  CRC-32 of the rest (4), format version (1), 1 if paranoid (1), last sequence number that is synced (6)
 *
 * Recovery uses them to distinguish damage to synced frames from a torn tail.
 */
import { getU48, setU48 } from "../../storage/u48.ts";
import { getU32 } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32OfRange, sealChecksum } from "../../kit/checksum.ts";
import { checkVersion, FORMAT_VERSION } from "../files.ts";

export const SLOT_BYTES = 12;
/** The size of a log's header: a whole sector, so that a torn write of the header cannot damage a frame. */
export const LOG_HEADER = 512;

export type Slot = { readonly syncedSequence: number; readonly isParanoid: boolean };

export function encodeSlot({ syncedSequence, isParanoid }: Slot): Uint8Array {
  const bytes = new Uint8Array(SLOT_BYTES);
  bytes[4] = FORMAT_VERSION;
  bytes[5] = isParanoid ? 1 : 0;
  setU48(bytes, 6, syncedSequence);
  return sealChecksum(bytes);
}

/** Returns those of the two slots in a log's header that pass their checksum. */
export function readSlots(path: string, log: Uint8Array): Slot[] {
  return [0, SLOT_BYTES].flatMap((at) => {
    const end = at + SLOT_BYTES;
    if (end > log.length || getU32(log, at) !== crc32OfRange(log, at + CHECKSUM_BYTES, end)) return [];
    checkVersion(path, log[at + 4]!);
    return [{ syncedSequence: getU48(log, at + 6), isParanoid: log[at + 5] === 1 }];
  });
}
