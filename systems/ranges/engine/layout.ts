/**
 * The layout of keys in the storage engine. Each range has two storage areas, called sides. Its rows are on one side,
 * and an incoming snapshot is written to the other. Numbers in parentheses are lengths in bytes.
 *
 *     "h", range (4)                       the head: the replica's state without its rows, and its Raft position
 *     "r", range (4), side (1), whole key  a row
 *     "p", range (4), side (1), whole key  an empty value that marks the row as pending (`Service.isPending`)
 */
import { arrayOfBytes, type Bytes } from "../../kit/byte-string.ts";
import { byteStringOf, getU32 } from "../../kit/bytes.ts";
import { BLOB, decode, encode, type Shape, struct, UINT } from "../../kit/shape.ts";
import type { Run } from "../../lsm/read/run.ts";
import type { LsmWrite, Snapshot } from "../../lsm/types.ts";
import type { Holding } from "../registry.ts";
import { versioned } from "../version.ts";
import type { Engine } from "./engine.ts";

export const ROWS = "r";
export const PENDING = "p";
export const HEADS = "h";
/** Length of a stored key's prefix: kind (1 byte), range (4), side (1). */
export const SPACE_BYTES = 6;
export const NO_VALUE: Uint8Array = new Uint8Array(0);

/**
 * The stored header of a replica. `side` is the storage area that holds its rows, `bytes` their total size, and `front`
 * the rest of its state, encoded as in a snapshot.
 */
export type StoredHead = {
  readonly member: number;
  readonly side: number;
  readonly bytes: number;
  readonly position: Uint8Array;
  readonly front: Uint8Array;
};

export type Space = { readonly range: number; readonly side: number };

export const HEAD: Shape<StoredHead> = versioned(
  struct<StoredHead>({ member: UINT, side: UINT, bytes: UINT, position: BLOB, front: BLOB }),
);

function nameOf(range: number): Bytes {
  return String.fromCharCode(range >>> 24, (range >>> 16) & 255, (range >>> 8) & 255, range & 255);
}

/**
 * Returns the prefix of the stored keys of one kind, for one range and side. The keys of the next side sort directly
 * after these keys.
 */
export function prefixOf(kind: typeof ROWS | typeof PENDING, { range, side }: Space): Bytes {
  return kind + nameOf(range) + String.fromCharCode(side);
}

export function endOf(kind: typeof ROWS | typeof PENDING, { range, side }: Space): Bytes {
  return prefixOf(kind, { range, side: side + 1 });
}

export function readHead(engine: Engine, range: number, snapshot?: Snapshot): StoredHead | null {
  const bytes = engine.get(HEADS + nameOf(range), snapshot);
  return bytes === undefined ? null : decode(HEAD, bytes);
}

export function headWrite(range: number, head: StoredHead | null): LsmWrite {
  return { key: arrayOfBytes(HEADS + nameOf(range)), value: head === null ? null : encode(HEAD, head) };
}

/**
 * Returns the writes that delete all rows in one storage area of a range. Empty spans are skipped, because each range
 * deletion slows reads for a while.
 */
export function spaceDeletes(engine: Engine, space: Space): LsmWrite[] {
  return ([ROWS, PENDING] as const).flatMap((kind): LsmWrite[] => {
    const start = prefixOf(kind, space);
    const end = endOf(kind, space);
    if (engine.scan({ start, end })() === undefined) return [];
    return [{ type: "delete-range", key: arrayOfBytes(start), end: arrayOfBytes(end) }];
  });
}

/**
 * Deletes all data of a stopped replica from the engine. The deletion is ordered after any writes that the replica had
 * started.
 */
export function removeRange(engine: Engine, range: number): Promise<void> {
  return engine.guard(async () => {
    await engine.write([headWrite(range, null)], { sync: true });
    await engine.write(
      [0, 1].flatMap((side) => spaceDeletes(engine, { range, side })),
      { sync: false },
    );
  });
}

/** Deletes engine data left behind by a crash while a replica was being created, destroyed or sent a snapshot. */
export function removeOrphans(engine: Engine, holdings: ReadonlyMap<number, Holding>): Promise<void> {
  return engine.guard(async () => {
    const sides = new Map<number, number>();
    const orphans: LsmWrite[] = [];
    const next = engine.scan({ start: HEADS, end: `${HEADS}\xff\xff\xff\xff\0` });
    for (let entry = next(); entry !== undefined; entry = next()) {
      const range = getU32(entry[0], 1);
      const { member, side } = decode(HEAD, entry[1]);
      if (holdings.get(range)?.member === member) sides.set(range, side);
      else orphans.push(headWrite(range, null));
    }
    if (orphans.length > 0) await engine.write(orphans, { sync: true });
    for (let start: Bytes = ROWS; ; ) {
      const [key] = engine.scan({ start, end: `${ROWS}\xff\xff\xff\xff\xff` })() ?? [];
      if (key === undefined) return;
      const space = { range: getU32(key, 1), side: key[SPACE_BYTES - 1]! };
      if (sides.get(space.range) !== space.side) await engine.write(spaceDeletes(engine, space), { sync: false });
      start = endOf(ROWS, space);
    }
  });
}

/**
 * Returns the range store's key for the current entry of an engine scan. It strips the LSM tree's column family byte
 * and the storage prefix.
 */
export function wholeKeyOf({ keys, keyStart, keyEnd }: Run): Bytes {
  return byteStringOf(keys, keyStart + 1 + SPACE_BYTES, keyEnd);
}
