/**
 * Stores a history of transactions in typed arrays, one per column.
 *
 * As JSON, a million transactions with lists of up to 64 elements are about 26 million objects, which every garbage
 * collection must traverse. Here they are a few arrays: keys are numbered, values are encoded as integers, and all
 * lists share one pool. A "row" is the number of a transaction, in order of first events. A "position" is the number of
 * an event.
 */
import { type Operation, type PlainJson, show } from "../history.ts";
import { FAIL, OK, type Scalar } from "./types.ts";

/** The kinds of micro-operation. READ_UNKNOWN is a read whose transaction did not complete with `ok`. */
export const APPEND = 0;
export const WRITE = 1;
export const READ = 2;
export const READ_UNKNOWN = 3;
/** The kind of a predicate read. Its result is stored in the pool as pairs of a key number and a value code. */
export const READ_PREDICATE = 4;

/** The value code of nil, the initial state of a register. */
export const NIL = -0x8000_0000;

export type TransactionRecords = {
  readonly count: number;
  readonly okCount: number;
  /** The outcome of each transaction: OK, INFO or FAIL. */
  readonly status: Uint8Array;
  readonly process: Int32Array;
  /** For each transaction, the position of its invocation among the events, or -1 if the history has none. */
  readonly invokedAt: Int32Array;
  /** For each transaction, the position of its completion among the events, or -1 if it never completed. */
  readonly completedAt: Int32Array;
  /** The micro-operations of transaction r have the indexes opsStart[r] to opsEnd[r] - 1 in the `op…` arrays. */
  readonly opsStart: Int32Array;
  readonly opsEnd: Int32Array;
  /** The total number of micro-operations. */
  readonly opCount: number;
  readonly opRow: Int32Array;
  readonly opKind: Uint8Array;
  readonly opKey: Int32Array;
  /**
   * For each micro-operation, the code of its value. For a read of a list or predicate, the offset of its result in
   * `pool`.
   */
  readonly opValue: Int32Array;
  /**
   * For each micro-operation, the number of `pool` entries in its result: -1 for a read of a register, and 0 for a
   * write.
   */
  readonly opLength: Int32Array;
  readonly pool: Int32Array;
  readonly keys: readonly Scalar[];
  readonly values: ValueCodes;
  /** For each event, by position, its transaction. `indexAt` and `timeUsAt` hold the event's index and time. */
  readonly rowAt: Int32Array;
  readonly indexAt: Float64Array;
  readonly timeUsAt: Float64Array;
};

/** Integers strictly between -SMALL and SMALL are their own codes. */
export const SMALL = 0x4000_0000;

/**
 * Encodes values as 32-bit integers. A small integer is its own code, and other values are numbered from SMALL upwards.
 */
export class ValueCodes {
  readonly #numbers = new Map<Scalar, number>();
  readonly #values: Scalar[] = [];

  encode(value: Scalar): number {
    if (typeof value === "number" && (value | 0) === value && value > -SMALL && value < SMALL) return value;
    let number = this.#numbers.get(value);
    if (number === undefined) {
      number = this.#values.length;
      this.#numbers.set(value, number);
      this.#values.push(value);
    }
    return SMALL + number;
  }

  decode(code: number): Scalar | null {
    if (code === NIL) return null;
    return code < SMALL ? code : this.#values[code - SMALL]!;
  }
}

/** Decodes a micro-operation to its form in a history, [f, key, value]. */
export function microOp(records: TransactionRecords, op: number): PlainJson {
  const kind = records.opKind[op]!;
  const key = records.keys[records.opKey[op]!]!;
  if (kind === READ_PREDICATE) return ["rp", key, predicateVersions(records, op)];
  if (kind === READ_UNKNOWN) return ["r", key, null];
  const name = kind === APPEND ? "append" : kind === WRITE ? "w" : "r";
  return [name, key, kind === READ && records.opLength[op]! >= 0 ? listOf(records, op) : scalarOf(records, op)];
}

function predicateVersions(records: TransactionRecords, op: number): PlainJson {
  const pairs: PlainJson[] = [];
  const start = records.opValue[op]!;
  for (let at = start; at < start + records.opLength[op]!; at += 2) {
    pairs.push([records.keys[records.pool[at]!]!, records.values.decode(records.pool[at + 1]!)]);
  }
  return pairs;
}

export function scalarOf(records: TransactionRecords, op: number): Scalar | null {
  return records.values.decode(records.opValue[op]!);
}

export function listOf(records: TransactionRecords, op: number): readonly Scalar[] {
  const start = records.opValue[op]!;
  const list: Scalar[] = [];
  for (let at = start; at < start + records.opLength[op]!; at += 1)
    list.push(records.values.decode(records.pool[at]!)!);
  return list;
}

export function keyName(records: TransactionRecords, op: number): Scalar {
  return records.keys[records.opKey[op]!]!;
}

/** Returns the history index of a transaction's completion, or of its invocation if it never completed. */
export function eventIndex(records: TransactionRecords, row: number): number {
  const completed = records.completedAt[row]!;
  return records.indexAt[completed >= 0 ? completed : records.invokedAt[row]!]!;
}

/** Returns the name of a transaction for messages, such as "transaction 12". The number is its event's index. */
export function title(records: TransactionRecords, row: number): string {
  return `transaction ${eventIndex(records, row)}`;
}

export function operationsOf(records: TransactionRecords, row: number): PlainJson[] {
  const list: PlainJson[] = [];
  for (let op = records.opsStart[row]!; op < records.opsEnd[row]!; op += 1) list.push(microOp(records, op));
  return list;
}

/** Converts a transaction to an Operation, for the evidence of a verdict. */
export function operationOf(records: TransactionRecords, row: number): Operation {
  const isOk = records.status[row] === OK;
  const call = records.invokedAt[row]! >= 0 ? records.invokedAt[row]! : records.completedAt[row]!;
  const done = records.completedAt[row]!;
  const operations = operationsOf(records, row);
  return {
    id: row,
    process: records.process[row]!,
    f: "txn",
    key: undefined,
    input: operations.map((operation) => {
      const [f, key, value] = operation as readonly [string, PlainJson, PlainJson];
      return f === "r" || f === "rp" ? [f, key, null] : [f, key, value];
    }),
    output: isOk ? operations : null,
    isPending: !isOk,
    call: records.indexAt[call]!,
    return: isOk ? records.indexAt[done]! : Number.POSITIVE_INFINITY,
    callUs: records.timeUsAt[call]!,
    returnUs: isOk ? records.timeUsAt[done]! : -1,
    ...(isAborted(records, row) && { failedUs: records.timeUsAt[done]! }),
  };
}

/** True if the transaction completed with `fail`, and so certainly had no effect. */
export function isAborted(records: TransactionRecords, row: number): boolean {
  return records.status[row] === FAIL;
}

export function describeKey(records: TransactionRecords, op: number): string {
  return `key ${show(keyName(records, op))}`;
}
