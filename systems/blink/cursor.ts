/** Reads a range, one leaf at a time. Each leaf is found by its key, so splits and merges in between do not matter. */
import { checkRange } from "../storage/arguments.ts";
import { type Cursor, type Data, type Entry, type KeyRange, StorageError } from "../storage/store.ts";
import type { Gate } from "./gate.ts";
import { checkInteger } from "./options.ts";
import { bytesOf } from "./arguments.ts";
import type { Engine } from "./engine.ts";
import { NO_BYTES } from "./page-builder.ts";
import { compareKeys } from "./page.ts";

/** Returns a copy of a range bound, or its immediate successor (with a zero byte appended) if `isAfter` is true. */
function boundOf(data: Data | undefined, isAfter: boolean): Uint8Array | undefined {
  if (data === undefined) return undefined;
  const key = bytesOf(data, "A bound");
  const bound = new Uint8Array(key.length + (isAfter ? 1 : 0));
  bound.set(key);
  return bound;
}

function later(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareKeys(a, b) > 0 ? a : b;
}

/** Returns the smaller of two keys. A null `b` is above all keys. */
function earlier(a: Uint8Array, b: Uint8Array | null): Uint8Array {
  return b === null || compareKeys(a, b) < 0 ? a : b;
}

/** The keys from `from` (inclusive) to `to` (exclusive). A null `to` means no upper bound. */
type Interval = { readonly from: Uint8Array; readonly to: Uint8Array | null };

export class TreeCursor implements Cursor {
  readonly #engine: Engine;
  readonly #gate: Gate;
  readonly #tree: number;
  readonly #isReverse: boolean;
  readonly #range: Interval;
  /** The part of the range that has not been read into `#entries` yet. Null after the last leaf. */
  #rest: Interval | null;
  /** Entries that were read but not returned yet, in reverse order, so that `pop` yields the next. */
  #entries: Entry[] = [];
  /** The page id of the right sibling of the leaf last read, where the next search starts. 0 means no hint. */
  #hint = 0;
  #isClosed = false;

  constructor(engine: Engine, gate: Gate, tree: number, range: KeyRange) {
    checkRange(range);
    this.#engine = engine;
    this.#gate = gate;
    this.#tree = tree;
    this.#isReverse = range.reverse === true;
    const from = boundOf(range.gte, false) ?? boundOf(range.gt, true) ?? NO_BYTES;
    this.#range = { from, to: boundOf(range.lte, true) ?? boundOf(range.lt, false) ?? null };
    this.#rest = this.#range;
  }

  async nextMany(count: number): Promise<Entry[]> {
    if (count !== Number.POSITIVE_INFINITY) checkInteger("The count", count, 1, Number.MAX_SAFE_INTEGER);
    this.#checkOpen();
    this.#gate.enter();
    try {
      while (this.#entries.length === 0 && this.#rest !== null) await this.#readLeaf(this.#rest);
      const entries: Entry[] = [];
      while (entries.length < count && (this.#entries.length > 0 || this.#rest !== null)) {
        if (this.#entries.length > 0) entries.push(this.#entries.pop()!);
        else if (!(await this.#readAhead(this.#rest!))) break;
      }
      return entries;
    } finally {
      this.#gate.leave();
    }
  }

  seek(key: Data): void {
    this.#checkOpen();
    const { from, to } = this.#range;
    const bound = boundOf(bytesOf(key, "A key"), this.#isReverse)!;
    this.#rest = this.#isReverse ? { from, to: earlier(bound, to) } : { from: later(bound, from), to };
    this.#entries = [];
    this.#hint = 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#rest = null;
    this.#entries = [];
  }

  async *[Symbol.asyncIterator](): AsyncIterator<Entry> {
    try {
      while (!this.#isClosed) {
        const entry = this.#entries.pop() ?? (await this.nextMany(1))[0];
        if (entry === undefined) return;
        yield entry;
      }
    } finally {
      this.close();
    }
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new StorageError("CLOSED", "The cursor is closed.");
  }

  /**
   * Reads the next leaf, and returns false instead of throwing, so that the caller can still return the entries that it
   * has collected. The next call to `nextMany` hits the error again.
   */
  #readAhead(rest: Interval): Promise<boolean> {
    return this.#readLeaf(rest).then(
      () => true,
      () => false,
    );
  }

  async #readLeaf(rest: Interval): Promise<void> {
    const { from, to } = rest;
    const place = this.#isReverse ? ({ key: to, isBelow: true } as const) : ({ key: from, isBelow: false } as const);
    const leaf = await this.#engine.readLeaf(this.#tree, place, this.#hint);
    // Discard the leaf if a seek or a concurrent call moved the cursor during the read.
    if (this.#rest !== rest) return;
    this.#entries = leaf.copyEntries(leaf.rank(from), to === null ? leaf.count : leaf.rank(to));
    if (this.#isReverse) {
      this.#rest = compareKeys(leaf.low, from) > 0 ? { from, to: leaf.low } : null;
      return;
    }
    this.#entries.reverse();
    this.#rest = leaf.right !== 0 && (to === null || compareKeys(leaf.high, to) < 0) ? { from: leaf.high, to } : null;
    this.#hint = leaf.right;
  }
}
