/**
 * The timestamp cache records, for each key, the highest timestamp at which it was read. A write must get a higher
 * timestamp. Evicting an entry raises the cache's floor, which applies to all keys.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span } from "../ranges/keys.ts";

/**
 * A cached read. `txn` is null if several transactions read at this timestamp. `order` is a counter for evicting the
 * oldest reads. The Map's own order is not used, because deleting and reinserting a hot key would lengthen its hash
 * chain each time.
 */
type Read = { readonly span: Span; readonly timestamp: Timestamp; readonly txn: Bytes | null; readonly order: number };

/** Maximum number of cached reads of multi-key spans. It is small, because every write checks all of them. */
const SPANS_MAX = 128;
const NODE_ENTRIES_MAX = 131_072;

export class TimestampCache {
  readonly #entriesMax: number;
  readonly #points = new Map<string, Read>();
  readonly #spans = new Map<string, Read>();
  #floor: Timestamp;
  #count = 0;

  /** `floor` must be at or above every read served before this cache was created. */
  constructor(floor: Timestamp, entriesMax: number) {
    this.#floor = floor;
    this.#entriesMax = entriesMax;
  }

  /**
   * Evicts entries if this cache exceeds its equal share of the node's budget. `caches` holds all timestamp caches of
   * the node.
   */
  shareWith(caches: ReadonlySet<TimestampCache>): void {
    const share = Math.max(this.#entriesMax, NODE_ENTRIES_MAX) / caches.size;
    while (this.#points.size > share) this.#forgetOlderHalf(this.#points);
  }

  add(span: Span, timestamp: Timestamp, txn: Bytes): void {
    const { start, end } = span;
    const read = { span, timestamp, txn, order: this.#count++ };
    if (end === `${start}\0`) this.#enter(this.#points, start, read, this.#entriesMax);
    // U+0100 is a safe separator, because it cannot occur in a byte string.
    else this.#enter(this.#spans, `${start}\u0100${end ?? ""}`, read, SPANS_MAX);
  }

  /**
   * Returns a timestamp at or above every read of the key by other transactions. A cached read by `txn` itself counts
   * as one tick lower rather than not at all: it may have replaced others' lower reads, and a delayed request may try
   * to write below it.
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

/**
 * Returns the timestamp that a write by `txn` must exceed, given a cached read. A transaction may write at the
 * timestamp of a read that only it made.
 */
function boundFor(txn: Bytes, read: Read): Timestamp {
  return read.txn === txn ? read.timestamp - 1 : read.timestamp;
}
