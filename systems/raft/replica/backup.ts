/**
 * The format of a replica's backup. It is `MAGIC`, the format's version, a snapshot of the state machine without the
 * group's membership, and the CRC-32 of all that.
 */
import { ByteReader, concatenate } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32 } from "../../kit/checksum.ts";
import { demand } from "../../kit/demands.ts";
import { U32 } from "../../kit/fixed-shapes.ts";
import { encode } from "../../kit/shape.ts";
import { FROM_UPGRADE } from "../group-id.ts";

/** A backup of a group's state, and the position in the group's log at which it was taken. */
export type ReplicaBackup = {
  /** The backup itself, with a checksum. Store it, and pass it as the option `restore` to found a new group. */
  readonly bytes: Uint8Array;
  /** The identity of the group, as in `status().group`. */
  readonly group: string | null;
  /** The term of the last log entry in the backup. Of two backups of one group, that with the higher term is newer. */
  readonly term: number;
  /** The index of the last log entry in the backup. If the terms are equal, the higher index is newer. */
  readonly index: number;
};

/**
 * The contents of a valid backup. `origin` is derived from its checksum, and becomes a part of the restored group's
 * identity. `state` is that group's first snapshot.
 */
export type Restore = { readonly origin: number; readonly state: Uint8Array };

const MAGIC = Uint8Array.from("seedbed/raft backup\0", (character) => character.charCodeAt(0));
const VERSION = 1;

export function encodeBackup(state: Iterable<Uint8Array>): Uint8Array {
  return concatenate([...backupPieces(state)]);
}

/** Yields the bytes of a backup. It reads each piece of `state` only when that piece is due. */
export function* backupPieces(state: Iterable<Uint8Array>): Generator<Uint8Array> {
  let checksum = 0;
  for (const pieces of [[MAGIC, Uint8Array.of(VERSION)], state])
    for (const piece of pieces) {
      checksum = crc32(piece, checksum);
      yield piece;
    }
  yield encode(U32, checksum);
}

/** Validates the option `restore`, and returns a copy of its contents. Throws RangeError unless it is a whole backup. */
export function decodeBackup(bytes: Uint8Array): Restore {
  demand(ArrayBuffer.isView(bytes) && bytes.BYTES_PER_ELEMENT === 1, "options.restore", "a Uint8Array", bytes);
  const end = bytes.length - CHECKSUM_BYTES;
  if (end <= MAGIC.length || MAGIC.some((byte, i) => bytes[i] !== byte))
    throw new RangeError("options.restore is not a backup. Pass the bytes of a backup unchanged.");
  const checksum = crc32(bytes.subarray(0, end));
  if (new ByteReader(bytes.subarray(end)).u32() !== checksum)
    throw new RangeError("options.restore is damaged or incomplete: the backup does not match its checksum.");
  if (bytes[MAGIC.length] !== VERSION) throw new RangeError("options.restore needs a newer version of Seedbed.");
  return { origin: Math.max(checksum, FROM_UPGRADE + 1), state: new Uint8Array(bytes.subarray(MAGIC.length + 1, end)) };
}
