/**
 * Reduces a register history to an ordering problem: the versions that each transaction reads and writes.
 *
 * A transaction with an unknown outcome is included only if a committed one read from it; otherwise it is treated as
 * aborted. In a fragment of a history, each value that no transaction wrote gets a virtual writer.
 */
import { READ, READ_PREDICATE, WRITE } from "./records.ts";
import { codeOf, keyOfVersion, type RegisterIndex } from "./register-index.ts";
import type { InitialValues } from "./register-findings.ts";
import { FAIL, OK } from "./types.ts";

/** A key with the version that was read or written. Version 0 is the key's initial value. */
export type Access = { readonly key: number; readonly version: number };

export type SerialTransaction = {
  /**
   * The transaction's number in TransactionRecords, or -1 for the virtual writer of a value from before the history.
   */
  readonly row: number;
  readonly reads: readonly Access[];
  readonly writes: readonly Access[];
  /**
   * The position of the invocation among the events, or -1 if there is none. `completedAt` is Infinity unless the
   * outcome was `ok`.
   */
  readonly invokedAt: number;
  readonly completedAt: number;
  /** The number of the previous committed transaction of the same process, or -1 if there is none. */
  readonly previous: number;
};

export type SerialProblem = {
  readonly transactions: readonly SerialTransaction[];
  readonly keys: number;
  readonly versions: number;
  /** For each version, the transaction that wrote it; -1 for the initial version. */
  readonly writerOf: Int32Array;
  /** Given constraints: in each pair of transactions, the first must commit before the second. */
  readonly pairs: readonly (readonly [number, number])[];
  /**
   * The reason why no order can exist, if a transaction contradicts itself or read a value that was never committed.
   * Otherwise undefined.
   */
  readonly impossible: string | undefined;
};

export type Pairs = readonly (readonly [number, number])[];

/**
 * Builds the ordering problem of a register history. In each of `pairs`, the first transaction (a row of the records)
 * must precede the second. Predicate reads are ignored if `hasPredicates` is false.
 */
export function buildSerialProblem(
  given: RegisterIndex,
  initialValues: InitialValues,
  pairs: Pairs,
  hasPredicates = true,
): SerialProblem {
  const index = hasPredicates ? given : { ...given, predicateVersions: new Map<number, Int32Array>() };
  const builder = new Builder(index, initialValues);
  builder.addRows();
  return builder.finish(pairs);
}

class Builder {
  readonly #index: RegisterIndex;
  readonly #initialValues: InitialValues;
  readonly #transactions: SerialTransaction[] = [];
  readonly #numberOf: Int32Array;
  /** Maps version numbers of the RegisterIndex to the consecutive version numbers of the problem. */
  readonly #versions = new Map<number, number>();
  readonly #writers: number[] = [-1];
  /** Maps each key to the code of the value that is assumed to be its initial one. */
  readonly #initial = new Map<number, number>();
  #impossible: string | undefined;

  constructor(index: RegisterIndex, initialValues: InitialValues) {
    this.#index = index;
    this.#initialValues = initialValues;
    this.#numberOf = new Int32Array(index.records.count).fill(-1);
  }

  addRows(): void {
    const { records } = this.#index;
    const isRead = this.#readRows();
    const latest = new Map<number, number>(); // process -> its last committed transaction
    for (let row = 0; row < records.count; row += 1) {
      const isOk = records.status[row] === OK;
      if (records.status[row] === FAIL || (!isOk && isRead[row] === 0)) continue;
      const process = records.process[row]!;
      const number = this.#transactions.length;
      this.#numberOf[row] = number;
      this.#transactions.push({
        row,
        reads: isOk ? this.#readsOf(row) : [],
        writes: this.#writesOf(row, number),
        invokedAt: records.invokedAt[row]!,
        completedAt: isOk ? records.completedAt[row]! : Number.POSITIVE_INFINITY,
        previous: process < 0 ? -1 : (latest.get(process) ?? -1),
      });
      if (isOk && process >= 0) latest.set(process, number);
    }
  }

  finish(pairs: Pairs): SerialProblem {
    const { records } = this.#index;
    // Resolve versions that were read but have no writer yet. An uncommitted write makes the problem impossible, and a
    // value from before the history gets a virtual writer.
    for (const [version, dense] of this.#versions) {
      if (this.#writers[dense] !== -1) continue;
      if (version < records.opCount) {
        this.#impossible ??= `key ${String(records.keys[keyOfVersion(this.#index, version)])} was read with a value that no transaction committed`;
        continue;
      }
      const number = this.#transactions.length;
      const writes = [{ key: keyOfVersion(this.#index, version), version: dense }];
      this.#transactions.push({ row: -1, reads: [], writes, invokedAt: -1, completedAt: Infinity, previous: -1 });
      this.#writers[dense] = number;
    }
    return {
      transactions: this.#transactions,
      keys: records.keys.length,
      versions: this.#writers.length,
      writerOf: Int32Array.from(this.#writers),
      pairs: this.#numbered(pairs),
      impossible: this.#impossible,
    };
  }

  /**
   * Renumbers pairs from rows of the records to transactions of the problem, and drops pairs with an excluded
   * transaction.
   */
  #numbered(pairs: Pairs): Pairs {
    return pairs
      .map(([before, after]) => [this.#numberOf[before]!, this.#numberOf[after]!] as const)
      .filter(([before, after]) => before >= 0 && after >= 0 && before !== after);
  }

  /** Returns a flag for each transaction: 1 if a committed transaction read one of its writes. */
  #readRows(): Uint8Array {
    const { records, seen, predicateVersions } = this.#index;
    const isRead = new Uint8Array(records.count);
    const note = (version: number): void => {
      if (version >= 0 && version < records.opCount) isRead[records.opRow[version]!] = 1;
    };
    for (let op = 0; op < records.opCount; op += 1) if (records.opKind[op] === READ) note(seen[op]!);
    for (const versions of predicateVersions.values()) for (const version of versions) note(version);
    return isRead;
  }

  #readsOf(row: number): Access[] {
    const { records, seen, predicateVersions } = this.#index;
    const own = new Map<number, number>(); // key -> version of the transaction's own last write
    const external = new Map<number, number>();
    const read = (key: number, version: number): void => {
      const expected = own.get(key) ?? external.get(key);
      const dense = own.has(key) ? version : this.#denseOf(key, version);
      if (expected === undefined) external.set(key, dense);
      else if (expected !== dense)
        this.#impossible ??= `a transaction read two values of key ${String(records.keys[key])}`;
    };
    for (let op = records.opsStart[row]!; op < records.opsEnd[row]!; op += 1) {
      const kind = records.opKind[op]!;
      if (kind === WRITE) own.set(records.opKey[op]!, op);
      else if (kind === READ) read(records.opKey[op]!, seen[op]!);
      else if (kind === READ_PREDICATE) {
        for (const version of predicateVersions.get(op) ?? []) read(keyOfVersion(this.#index, version), version);
      }
    }
    return [...external].map(([key, version]) => ({ key, version }));
  }

  #writesOf(row: number, number: number): Access[] {
    const { records, version } = this.#index;
    const writes: Access[] = [];
    for (let op = records.opsStart[row]!; op < records.opsEnd[row]!; op += 1) {
      if (records.opKind[op] !== WRITE || version[op]! < 0) continue; // only the last write of a key is visible
      const dense = this.#number(op);
      this.#writers[dense] = number;
      writes.push({ key: records.opKey[op]!, version: dense });
    }
    return writes;
  }

  #denseOf(key: number, version: number): number {
    const { records } = this.#index;
    if (version < records.opCount) return this.#number(version);
    const code = codeOf(this.#index, version);
    const isNil = version < records.opCount + records.keys.length;
    if (this.#initialValues === "fragment") return isNil ? 0 : this.#number(version);
    const initial = this.#initial.get(key);
    if (initial === undefined) this.#initial.set(key, code);
    if ((initial ?? code) === code && (isNil || this.#initialValues === "any")) return 0;
    this.#impossible ??= `key ${String(records.keys[key])} was read with a value that no transaction wrote`;
    return 0;
  }

  #number(version: number): number {
    let dense = this.#versions.get(version);
    if (dense === undefined) {
      dense = this.#writers.length;
      this.#versions.set(version, dense);
      this.#writers.push(-1);
    }
    return dense;
  }
}
