/**
 * A cursor over the keys of a span, which merges the rows in the storage engine with the unsaved changes that override
 * them.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import type { Run } from "../../lsm/read/run.ts";
import type { SyncScan } from "../../lsm/read/sync-reader.ts";
import type { Span } from "../keys.ts";
import type { Item, SortedRows } from "../sorted-rows.ts";
import type { Engine } from "./engine.ts";
import { wholeKeyOf } from "./layout.ts";

/**
 * Maximum number of unsaved changes that the cursor reads ahead. The count doubles with each read, up to this limit.
 */
const READ_AHEAD_MAX = 256;

export class RowCursor {
  /** The cursor's current key, or null at the end of the span. */
  key: Bytes | null = null;
  /** The unsaved change of the current key. If it is null, the value is the current entry of the engine scan `run`. */
  change: Item | null = null;
  run: Run | null = null;
  readonly #engine: Engine;
  readonly #scan: SyncScan;
  readonly #changes: SortedRows;
  readonly #span: Span;
  readonly #isBackward: boolean;
  #stored: Bytes | null = null;
  #ahead: Item[] = [];
  #at = 0;

  constructor(engine: Engine, scan: SyncScan, changes: SortedRows, span: Span, isBackward: boolean) {
    this.#engine = engine;
    this.#scan = scan;
    this.#changes = changes;
    this.#span = span;
    this.#isBackward = isBackward;
    this.advance(true);
  }

  /** Moves to the next key. Pass `isStale` if rows changed since the last step, so that the read-ahead is discarded. */
  advance(isStale: boolean): void {
    if (isStale) this.#readChanges(1);
    else if (this.change !== null && ++this.#at === this.#ahead.length)
      this.#readChanges(Math.min(2 * this.#at, READ_AHEAD_MAX));
    if (this.key === this.#stored) {
      this.run = this.#engine.next(this.#scan);
      this.#stored = this.run && wholeKeyOf(this.run);
    }
    const stored = this.#stored;
    const change = this.#at < this.#ahead.length ? this.#ahead[this.#at]! : null;
    const isChange =
      change !== null && (stored === null || (this.#isBackward ? change.key >= stored : change.key <= stored));
    this.change = isChange ? change : null;
    this.key = isChange ? change.key : stored;
  }

  #readChanges(count: number): void {
    const { key } = this;
    const { start, end } = this.#span;
    const rest = key === null ? this.#span : this.#isBackward ? { start, end: key } : { start: `${key}\0`, end };
    [this.#ahead, this.#at] = [[], 0];
    this.#changes.scan(rest, (item) => this.#ahead.push(item) < count, this.#isBackward);
  }
}
