/**
 * The timestamp cache: for each key, the highest timestamp at which it was read. A write must go above it. What the
 * cache forgets raises its floor, which holds for all keys.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span } from "../ranges/keys.ts";

/**
 * `txn` is null if several transactions have read at this timestamp. `order` says which reads are the oldest: to keep
 * the Map in that order, a hot key would be deleted and set again, which lengthens its hash chain each time.
 */
type Read = { readonly span: Span; readonly timestamp: Timestamp; readonly txn: Bytes | null; readonly order: number };

/** Every write looks through all spans that are wider than one key. */
const SPANS_MAX = 128;
const NODE_ENTRIES_MAX = 131_072;

export class TimestampCache {
  readonly #entriesMax: number;
  readonly #points = new Map<string, Read>();
  readonly #spans = new Map<string, Read>();
  #floor: Timestamp;
  #count = 0;

  /** `floor` covers the reads that were served before this cache existed. */
  constructor(floor: Timestamp, entriesMax: number) {
    this.#floor = floor;
    this.#entriesMax = entriesMax;
  }

  /** Forgets entries if this cache has more than its share of those of a node. */
  shareWith(caches: ReadonlySet<TimestampCache>): void {
    const share = Math.max(this.#entriesMax, NODE_ENTRIES_MAX) / caches.size;
    while (this.#points.size > share) this.#forgetOlderHalf(this.#points);
  }

  add(span: Span, timestamp: Timestamp, txn: Bytes): void {
    const { start, end } = span;
    const read = { span, timestamp, txn, order: this.#count++ };
    if (end === `${start}\0`) this.#enter(this.#points, start, read, this.#entriesMax);
    // U+0100 is in no byte string.
    else this.#enter(this.#spans, `${start}\u0100${end ?? ""}`, read, SPANS_MAX);
  }

  /**
   * At or above every read of the key by another transaction. A read of `txn` itself stands for the lower ones that it
   * has replaced: a late copy of a request can ask to write below it.
   */
  highestRead(key: Bytes, txn: Bytes): Timestamp {
    let highest = this.#floor;
    const point = this.#points.get(key);
    if (point !== undefined) highest = Math.max(highest, boundFor(txn, point));
    for (const read of this.#spans.values())
      if (contains(read.span, key)) highest = Math.max(highest, boundFor(txn, read));
    return highest;
  }

  #enter(reads: Map<string, Read>, name: string, read: Read, sizeMax: number): void {
    const known = reads.get(name);
    if (known !== undefined && known.timestamp > read.timestamp) return;
    const isShared = known?.timestamp === read.timestamp && known.txn !== read.txn;
    reads.set(name, isShared ? { ...read, txn: null } : read);
    if (reads.size > Math.min(sizeMax, this.#entriesMax)) this.#forgetOlderHalf(reads);
  }

  #forgetOlderHalf(reads: Map<string, Read>): void {
    const kept = reads.size >> 1;
    for (const [name, { timestamp }] of [...reads].sort((a, b) => a[1].order - b[1].order)) {
      if (reads.size === kept) return;
      reads.delete(name);
      this.#floor = Math.max(this.#floor, timestamp);
    }
  }
}

/** A transaction may write at the timestamp of a read that only it has made. */
function boundFor(txn: Bytes, read: Read): Timestamp {
  return read.txn === txn ? read.timestamp - 1 : read.timestamp;
}
