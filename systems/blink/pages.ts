/**
 * The page store. A page is a base record and a chain of deltas in the log. Readers get immutable versions and take no
 * latch. A writer checks that the versions it has read are current, and commits in the same synchronous step: that is
 * the compare-and-swap of this tree.
 *
 * A page is consolidated when its chain is full, when a read needs three records from the disk, and by the cleaner.
 */
import type { Step, StepRecord } from "../../checkers/blink/record.ts";
import type { Channel } from "../../sim/host.ts";
import { Cache } from "./cache.ts";
import type { Context } from "./context.ts";
import { corruption, storageErrorOf } from "./files.ts";
import type { Log } from "./log.ts";
import { describeRecord } from "./observation.ts";
import { applyDeltas } from "./page-builder.ts";
import { LEVEL_AT, Page } from "./page.ts";
import { BASE, FREE, isDelta, kindOf, pageOf, previousAddressOf, previousLengthOf, setPrevious } from "./record.ts";
import type { Table } from "./table.ts";

export class Pages {
  readonly context: Context;
  readonly log: Log;
  /**
   * The page table. Invariants: each page's delta chain ends in a base record, whose keys ascend within the page's
   * range. The first record written to a free page is a base record.
   */
  readonly table: Table;
  /** The number of commits since the database was opened. */
  changes = 0;
  readonly #cache: Cache;
  /** Page ids that can be reused. Invariant: the page table has no record for any of them. */
  readonly #free: number[] = [];
  readonly #steps: Channel<StepRecord>;

  constructor(context: Context, log: Log, table: Table) {
    this.context = context;
    this.log = log;
    this.table = table;
    this.#cache = new Cache(context.settings.cacheBytes);
    this.#steps = context.host.channel("blink-step");
    for (let id = table.size - 1; id > 0; id--) if (table.head[id] === 0) this.#free.push(id);
    if (table.isUnlinked.includes(1)) context.reached("recovered-split");
  }

  get cacheBuffer(): ArrayBuffer {
    return this.#cache.buffer;
  }

  isCurrent(page: Page): boolean {
    return this.table.head[page.id] === page.stamp;
  }

  /** True if the page's key range has not changed since the version `stamp`. */
  hasSameRange(id: number, stamp: number): boolean {
    return this.table.reshaped[id]! <= stamp;
  }

  isUnlinked(id: number): boolean {
    return this.table.isUnlinked[id] === 1;
  }

  /**
   * Returns an unused page id, which the caller must commit in the same synchronous step. A freed id is reused at once,
   * so a traversal that still holds it will find a different page.
   */
  allocate(): number {
    const id = this.#free.pop();
    this.log.assert(id === undefined || this.table.head[id] === 0, "a page that is allocated is free");
    if (id !== undefined) this.context.reached("page-reused");
    else this.table.extend(this.table.size + 1);
    return id ?? this.table.size - 1;
  }

  /**
   * Returns the page's current version if it is fully cached. The result is valid only until the next call on this
   * store.
   */
  peek(id: number): Page | undefined {
    const cache = this.#cache;
    const { head, cached } = this.table;
    const position = cached[id] ?? 0;
    if (!cache.has(position) || this.context.shouldYield()) return undefined;
    const newest = cache.get(position);
    if (!isDelta(newest)) {
      if (!cache.isOld(position)) return new Page(id, head[id]!, newest);
      cached[id] = cache.add(newest, 0);
      return new Page(id, head[id]!, cache.get(cached[id]));
    }
    const chain = this.#cachedChain(id);
    return isDelta(chain.at(-1)!) ? undefined : this.#assemble(id, head[id]!, chain, 0, true);
  }

  /**
   * Loads a version of the page that was current at some time during the call, or undefined if the page is free. Unlike
   * the result of `peek`, it stays valid.
   */
  async load(id: number, shouldCache: boolean = true): Promise<Page | undefined> {
    const { context, table } = this;
    for (;;) {
      if (context.shouldYield()) await context.sleep();
      const stamp = table.head[id] ?? 0;
      if (stamp === 0) return undefined;
      const base = table.base[id];
      const chain = this.#cachedChain(id).map((record) => context.scratch.copy(record));
      const cachedCount = chain.length;
      try {
        if (cachedCount === 0) chain.push(await this.log.read(stamp, table.headBytes[id]!));
        for (let last = chain.at(-1)!; isDelta(last); chain.push(last)) {
          if (context.shouldYield()) await context.sleep();
          last = await this.log.read(previousAddressOf(last), previousLengthOf(last));
        }
      } catch (error) {
        if (table.base[id] === base) throw storageErrorOf(error);
        // The page was rewritten during the read, so its old segments may have been deleted. Read it again.
        context.reached("read-overtaken");
        continue;
      }
      if (kindOf(chain.at(-1)!) !== BASE || chain.some((record) => pageOf(record) !== id))
        throw corruption(`The log in ${context.directory} has a foreign record in the chain of page ${id}.`);
      const isNew = chain.length > 1 || cachedCount === 0;
      const isWanted = shouldCache && isNew && (chain.at(-1)![LEVEL_AT]! > 0 || this.#cache.admitsLeaf());
      const page = this.#assemble(id, stamp, chain, chain.length - cachedCount, isWanted);
      if (context.shouldYield()) await context.sleep();
      return page;
    }
  }

  /**
   * Appends an atomic group of records to the log, and applies it to the page table and cache. A new base record counts
   * as a change of the page's key range, except in a `consolidate` step.
   */
  commit(step: Step, records: readonly Uint8Array[], shouldCache: boolean = true): void {
    const { log, table } = this;
    const keepsRanges = step === "consolidate";
    for (const record of records) this.#check(record);
    log.beginGroup();
    this.changes++;
    for (let i = 0; i < records.length; i++) {
      const record = records[i]!;
      const id = pageOf(record);
      const kind = kindOf(record);
      if (isDelta(record)) setPrevious(record, table.head[id]!, table.headBytes[id]!);
      const address = log.append(record, i === records.length - 1);
      table.apply(record, address);
      if (isDelta(record)) table.cached[id] = this.#cache.add(record, table.cached[id]!);
      if (kind !== BASE && kind !== FREE) continue;
      table.cached[id] = kind === BASE && (shouldCache || record[LEVEL_AT]! > 0) ? this.#cache.add(record, 0) : 0;
      if (!keepsRanges) table.reshaped[id] = address;
      if (kind === FREE) this.#free.push(id);
    }
    if (this.#steps.hasSubscribers) this.#steps.publish({ step, end: log.end, changes: records.map(describeRecord) });
  }

  /** Checks the invariants for one record. Called for the whole group before any of its records is appended. */
  #check(record: Uint8Array): void {
    const { log, table, context } = this;
    const id = pageOf(record);
    const kind = kindOf(record);
    if (kind === FREE || isDelta(record))
      log.assert(table.head[id]! > 0, "only a page that exists is changed or freed");
    // The keys were read from disk, so report corruption: this may be damage that the checksums missed.
    else if (kind === BASE && !new Page(id, 0, record).hasOrderedKeys())
      throw log.fail(corruption(`Page ${id} in ${context.directory} has keys out of order or outside its range.`));
  }

  /**
   * Returns views of the page's cached records, newest first, up to its base or the first record that is not cached.
   */
  #cachedChain(id: number): Uint8Array[] {
    const cache = this.#cache;
    const chain: Uint8Array[] = [];
    for (let position = this.table.cached[id]!; cache.has(position); position = cache.previous(position))
      chain.push(cache.get(position));
    return chain;
  }

  #assemble(id: number, stamp: number, chain: Uint8Array[], reads: number, shouldCache: boolean): Page {
    let page = new Page(id, stamp, chain.pop()!, reads);
    if (chain.length > 0) page = new Page(id, stamp, applyDeltas(this.context, page, chain), reads);
    if (shouldCache && this.isCurrent(page)) this.table.cached[id] = this.#cache.add(page.bytes, 0);
    return page;
  }
}
