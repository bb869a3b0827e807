/**
 * Indexes a register history: the version that each external read saw, and that each external write created.
 *
 * A version is a number that identifies the micro-operation that wrote it, the initial state of a key, or a value that
 * no transaction wrote. A read is external if it is its transaction's first access to the key. A write is external if
 * it is its transaction's last write to the key (Adya 1999, section 4.1).
 */
import { NIL, READ, READ_PREDICATE, type TransactionRecords, WRITE } from "./records.ts";
import { FAIL, OK } from "./types.ts";
import { WriteIndex } from "./write-index.ts";

export type RegisterIndex = {
  readonly records: TransactionRecords;
  readonly writes: WriteIndex;
  /**
   * For each micro-operation, the version that it read or wrote, if it is an external read of an `ok` transaction or an
   * external write that did not abort. Otherwise -1.
   */
  readonly version: Int32Array;
  /** For each micro-operation, the version that it read, if it is any read of an `ok` transaction. Otherwise -1. */
  readonly seen: Int32Array;
  /**
   * The size of the range of version numbers: one per micro-operation, one per key for its initial state, and one per
   * value that was read but never written.
   */
  readonly versionCount: number;
  /** The values that were read but never written, by version number. */
  readonly unwritten: ReadonlyMap<number, { readonly key: number; readonly code: number; readonly firstRead: number }>;
  /** Maps each predicate read to the versions that it saw, one for each [key, value] pair of its result. */
  readonly predicateVersions: ReadonlyMap<number, Int32Array>;
};

/** Builds the index of a register history. Throws HistoryError if two writes give a key the same value. */
export function indexRegisters(records: TransactionRecords): RegisterIndex {
  const { opCount, opKind, opKey, opValue, opRow } = records;
  const writes = new WriteIndex(records);
  const version = new Int32Array(opCount).fill(-1);
  const seen = new Int32Array(opCount).fill(-1);
  const unwritten = new Map<number, { key: number; code: number; firstRead: number }>();
  const unwrittenNumbers = new Map<string, number>();
  const base = opCount + records.keys.length;
  const versionOf = (key: number, code: number, read: number): number => {
    if (code === NIL) return opCount + key;
    const write = writes.find(key, code);
    if (write >= 0) return write;
    const name = `${key}:${code}`;
    let number = unwrittenNumbers.get(name);
    if (number === undefined) {
      number = base + unwrittenNumbers.size;
      unwrittenNumbers.set(name, number);
      unwritten.set(number, { key, code, firstRead: read });
    }
    return number;
  };
  const touched = new Int32Array(records.keys.length).fill(-1); // by key: its last transaction
  const predicateVersions = new Map<number, Int32Array>();
  for (let op = 0; op < opCount; op += 1) {
    const row = opRow[op]!;
    const kind = opKind[op]!;
    const key = opKey[op]!;
    if (kind === WRITE) {
      touched[key] = row;
      if (records.status[row] !== FAIL && writes.isIntermediate[op] === 0) version[op] = op;
    } else if (kind === READ) {
      // Every read records the version that it saw, but only a transaction's first access to a key is an external read.
      seen[op] = versionOf(key, opValue[op]!, op);
      if (touched[key] !== row) version[op] = seen[op]!;
      touched[key] = row;
    } else if (kind === READ_PREDICATE && records.status[row] === OK) {
      predicateVersions.set(op, pairsOf(records, op, versionOf));
    }
  }
  return { records, writes, version, seen, versionCount: base + unwrittenNumbers.size, unwritten, predicateVersions };
}

function pairsOf(
  { pool, opValue, opLength }: TransactionRecords,
  op: number,
  versionOf: (key: number, code: number, read: number) => number,
): Int32Array {
  const start = opValue[op]!;
  const versions = new Int32Array(opLength[op]! / 2);
  for (let i = 0; i < versions.length; i += 1)
    versions[i] = versionOf(pool[start + 2 * i]!, pool[start + 2 * i + 1]!, op);
  return versions;
}

/** Returns the value code of a version, or NIL for the initial state. */
export function codeOf(index: RegisterIndex, version: number): number {
  if (version < index.records.opCount) return index.records.opValue[version]!;
  return index.unwritten.get(version)?.code ?? NIL;
}

export function keyOfVersion(index: RegisterIndex, version: number): number {
  const { opCount, opKey, keys } = index.records;
  if (version < opCount) return opKey[version]!;
  return version < opCount + keys.length ? version - opCount : index.unwritten.get(version)!.key;
}

/**
 * Returns the transaction that wrote a version, or -1 for the initial state, a never-written value or an aborted write.
 */
export function writerOfVersion({ records }: RegisterIndex, version: number): number {
  if (version >= records.opCount) return -1;
  const row = records.opRow[version]!;
  return records.status[row] === FAIL ? -1 : row;
}
