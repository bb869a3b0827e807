/**
 * Indexes a list-append history by key: the writer of each element, the version that each read saw, and the version
 * order.
 *
 * The version order of a key is its longest read (Kingsbury and Alvaro, "Elle", VLDB 2020, section 4.2), and every
 * other read must be a prefix of it. Reads are compared with the longest read, so their elements need not be looked up
 * one by one. A version is identified by its position in the longest read; -1 is the empty list.
 */
import { READ, type TransactionRecords } from "./records.ts";
import { FAIL } from "./types.ts";
import { WriteIndex } from "./write-index.ts";

export type ListIndex = {
  readonly records: TransactionRecords;
  readonly appends: WriteIndex;
  /** Indexed by micro-operation: 1 for a read whose list is a prefix of the longest read of its key. */
  readonly isPrefix: Uint8Array;
  /** For each key, the micro-operation that read the longest list, or -1 if the key was never read. */
  readonly longest: Int32Array;
  readonly lengths: Int32Array;
  /** For each key, the offset of its versions in `appendAt`. An extra last entry holds the total number of versions. */
  readonly base: Int32Array;
  /** For each version, the micro-operation that appended it; -1 if the element was never appended or is a duplicate. */
  readonly appendAt: Int32Array;
  /**
   * Indexed by micro-operation: the position of an append in its key's version order, or -1 if the longest read lacks
   * it.
   */
  readonly positionOf: Int32Array;
};

/** Builds the index of a list-append history. Throws HistoryError if an element is appended twice to a key. */
export function indexLists(records: TransactionRecords): ListIndex {
  const { opCount, opKind, opKey, opValue, opLength, pool } = records;
  const keys = records.keys.length;
  const appends = new WriteIndex(records);
  const longest = new Int32Array(keys).fill(-1);
  const lengths = new Int32Array(keys);
  for (let op = 0; op < opCount; op += 1) {
    if (opKind[op] !== READ) continue;
    const key = opKey[op]!;
    if (longest[key]! >= 0 && opLength[op]! <= lengths[key]!) continue;
    longest[key] = op;
    lengths[key] = opLength[op]!;
  }
  const base = new Int32Array(keys + 1);
  for (let key = 0; key < keys; key += 1) base[key + 1] = base[key]! + lengths[key]!;
  const appendAt = new Int32Array(base[keys]!).fill(-1);
  const positionOf = new Int32Array(opCount).fill(-1);
  for (let key = 0; key < keys; key += 1) {
    const start = longest[key]! < 0 ? 0 : opValue[longest[key]!]!;
    for (let position = 0; position < lengths[key]!; position += 1) {
      const append = appends.find(key, pool[start + position]!);
      if (append < 0 || positionOf[append]! >= 0) continue; // a duplicate keeps its first position
      appendAt[base[key]! + position] = append;
      positionOf[append] = position;
    }
  }
  const isPrefix = new Uint8Array(opCount);
  for (let op = 0; op < opCount; op += 1) {
    if (opKind[op] !== READ) continue;
    isPrefix[op] = equalRange(pool, opValue[longest[opKey[op]!]!]!, opValue[op]!, opLength[op]!) ? 1 : 0;
  }
  return { records, appends, isPrefix, longest, lengths, base, appendAt, positionOf };
}

function equalRange(pool: Int32Array, left: number, right: number, length: number): boolean {
  if (left === right) return true;
  for (let i = 0; i < length; i += 1) {
    if (pool[left + i] !== pool[right + i]) return false;
  }
  return true;
}

/**
 * Returns the version that a read saw, as the position of its last element in the key's version order. Returns -1 for
 * the empty list, and -2 if the element is not in that order.
 */
export function versionRead(index: ListIndex, read: number): number {
  const { opKey, opValue, opLength, pool } = index.records;
  const length = opLength[read]!;
  if (index.isPrefix[read] === 1 || length === 0) return length - 1;
  const append = index.appends.find(opKey[read]!, pool[opValue[read]! + length - 1]!);
  return append < 0 || index.positionOf[append]! < 0 ? -2 : index.positionOf[append]!;
}

/**
 * Returns the transaction that appended the element at this position of a key's list, or -1 if it is unknown or
 * aborted.
 */
export function writerAt(index: ListIndex, key: number, position: number): number {
  const append = index.appendAt[index.base[key]! + position]!;
  if (append < 0) return -1;
  const row = index.records.opRow[append]!;
  return index.records.status[row] === FAIL ? -1 : row;
}

/** Returns the value code of the element at this position in the longest read of a key. */
export function elementAt(index: ListIndex, key: number, position: number): number {
  return index.records.pool[index.records.opValue[index.longest[key]!]! + position]!;
}
