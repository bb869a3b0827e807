/**
 * State shared by the sessions of one SQL front end: a cache of decoded definitions, reserved blocks of sequence
 * values, and the generator of row ids.
 */
import type { Host } from "../../../sim/host.ts";
import type { Bytes } from "../../kit/byte-string.ts";
import { AmbiguousCommitError, type TransactionClient, TransactionRetryError } from "../../transactions/index.ts";
import { SqlError } from "../errors.ts";
import { bytesOfId, counterKey } from "../storage/keys.ts";
import { enumTypeOf, type SqlType } from "../types/index.ts";
import { counterOf, type Definition, decodeDefinition, type Sequence } from "./definition.ts";
import { type Table, tableOf } from "./table.ts";

export type Relation = {
  readonly stored: Bytes;
  readonly definition: Definition;
  /** The enum type that the definition describes, or null if the relation is not an enum. */
  readonly type: SqlType | null;
  /** The table that the definition describes, or null if the relation is not a table. */
  readonly table: Table | null;
  /**
   * A variant of `table` in which only the clustered index is readable. It is for transactions whose snapshot may be
   * older than the other indexes.
   */
  readonly staleTable: Table | null;
};

/**
 * A range of counter values reserved by this front end: from `next` up to, but excluding, `end`. `reserved` is the
 * total size of the ranges reserved so far.
 */
type Block = { next: number; end: number; reserved: number; refill: Promise<void> | null };

const CACHED_MAX = 4_096;
const BLOCK_MAX = 4_096;
/** The first id of a user-defined object. It equals Postgres's first OID for such objects. */
export const FIRST_ID = 16_384;
const TWO_TO_32 = 0x1_0000_0000;

export class Database {
  readonly #host: Host;
  readonly #db: TransactionClient;
  readonly #sequenceBlock: number;
  readonly #relations = new Map<Bytes, Relation>();
  readonly #blocks = new Map<number, Block>();
  readonly #frontEnd: Bytes;
  #lastRowUs = 0;

  /**
   * `db` must use the encoding "latin1". `sequenceBlock` is the minimum number of sequence values that are reserved at
   * a time.
   */
  constructor(host: Host, db: TransactionClient, { sequenceBlock = 32 }: { readonly sequenceBlock?: number } = {}) {
    this.#host = host;
    this.#db = db;
    this.#sequenceBlock = sequenceBlock;
    this.#frontEnd = bytesOfId(host.random.uint32());
  }

  /**
   * Decodes the definition `stored` under `key`, with a cache. Returns the same object until the stored value changes
   * or the cache overflows.
   */
  relationOf(key: Bytes, stored: Bytes): Relation {
    const cached = this.#relations.get(key);
    if (cached?.stored === stored) return cached;
    const definition = decodeDefinition(stored);
    const table = definition.kind === "table" ? tableOf(definition) : null;
    const staleTable = table && { ...table, readableIndexes: table.indexes.filter((index) => index.isClustered) };
    const type = definition.kind === "enum" ? enumTypeOf(definition) : null;
    const relation = { stored, definition, type, table, staleTable };
    if (this.#relations.size === CACHED_MAX) this.#relations.clear();
    this.#relations.set(key, relation);
    return relation;
  }

  /**
   * Returns a new 12-byte row id: a timestamp that strictly increases within this front end, followed by the front
   * end's random number.
   */
  newRowId(): Bytes {
    const us = (this.#lastRowUs = Math.max(this.#lastRowUs + 1, this.#host.clock.wallUs()));
    return bytesOfId(Math.floor(us / TWO_TO_32)) + bytesOfId(us % TWO_TO_32) + this.#frontEnd;
  }

  /** Allocates a unique id (OID) for a table, an index, a sequence or a type. */
  async newId(): Promise<number> {
    return FIRST_ID + (await this.#count(0));
  }

  async nextValue(sequence: Sequence): Promise<bigint> {
    const { name, min, max } = sequence;
    const value = valueAt(sequence, await this.#count(counterOf(sequence)));
    if (value >= BigInt(min) && value <= BigInt(max)) return value;
    const [which, bound] = value > BigInt(max) ? ["maximum", max] : ["minimum", min];
    throw new SqlError("2200H", `nextval: reached ${which} value of sequence "${name}" (${bound})`);
  }

  /**
   * Returns a sequence's `last_value` and `is_called`, given the value `reserved` of its stored counter. The result is
   * exact if this front end reserved the latest block of values.
   */
  stateOf(sequence: Sequence, reserved: number): { value: bigint; isCalled: boolean } {
    const { start, min, max, restart } = sequence;
    if (reserved === 0) return { value: BigInt(restart?.value ?? start), isCalled: restart?.isCalled ?? false };
    const block = this.#blocks.get(counterOf(sequence));
    const value = valueAt(sequence, (block?.end === reserved ? block.next : reserved) - 1);
    return { value: value > BigInt(max) ? BigInt(max) : value < BigInt(min) ? BigInt(min) : value, isCalled: true };
  }

  /**
   * Returns the next number of the counter `id`, which starts at 0. No two calls return the same number, even on
   * different front ends.
   */
  async #count(id: number): Promise<number> {
    let block = this.#blocks.get(id);
    if (block === undefined) {
      if (this.#blocks.size === CACHED_MAX) this.#blocks.clear();
      this.#blocks.set(id, (block = { next: 0, end: 0, reserved: 0, refill: null }));
    }
    while (block.next === block.end) await (block.refill ??= this.#refill(id, block));
    return block.next++;
  }

  /**
   * Reserves the next block of values of a counter, in a transaction of its own. Blocks grow with use, so that a bulk
   * load needs few commits.
   */
  async #refill(id: number, block: Block): Promise<void> {
    const size = Math.max(this.#sequenceBlock, Math.min(Math.floor(block.reserved / 8), BLOCK_MAX));
    try {
      const end = await this.#db.run((txn) => txn.update(counterKey(id), (used) => `${Number(used ?? 0) + size}`));
      block.end = Number(end);
      block.next = block.end - size;
      block.reserved += size;
    } catch (error) {
      // Report an ambiguous commit as retryable: at worst a block of values is lost, and the outcome of the statement's
      // own transaction is not in doubt.
      throw error instanceof AmbiguousCommitError ? new TransactionRetryError("unavailable") : error;
    } finally {
      block.refill = null;
    }
  }
}

function valueAt({ start, increment, restart }: Sequence, count: number): bigint {
  return BigInt(restart?.value ?? start) + BigInt(restart?.isCalled ? count + 1 : count) * BigInt(increment);
}
