/**
 * The upper bound on the tables in level 0. Writes do not wait for a compaction that did not fit on the disk, so there is
 * no bound from such a failure until level 0 is compacted again.
 */

/** Two frozen memtables may still be flushed after level 0 stalls writes, and a third when the store closes. */
const LATE_FLUSHES = 3;

export class Level0Bound {
  readonly #stallTables: number;
  #tablesMax: number;
  #tables: number;
  #fullDiskErrors: number;

  constructor(stallTables: number, tables: number, fullDiskErrors: number) {
    this.#stallTables = stallTables;
    this.#tablesMax = this.#boundFrom(tables);
    this.#tables = tables;
    this.#fullDiskErrors = fullDiskErrors;
  }

  /** Takes the current number of tables, and of all disk operations that have failed for lack of space. */
  admits(tables: number, fullDiskErrors: number): boolean {
    // Any such failure outside a compaction stops all writes, so the failures need not be told apart.
    if (fullDiskErrors > this.#fullDiskErrors) this.#tablesMax = Infinity;
    else if (this.#tablesMax === Infinity && tables < this.#tables) this.#tablesMax = this.#boundFrom(tables);
    this.#tables = tables;
    this.#fullDiskErrors = fullDiskErrors;
    return tables <= this.#tablesMax;
  }

  #boundFrom(tables: number): number {
    return Math.max(tables, this.#stallTables) + LATE_FLUSHES;
  }
}
