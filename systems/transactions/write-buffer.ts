/**
 * Buffers a transaction's writes in the client until the commit. Each statement and each savepoint starts a new epoch,
 * by which writes can be hidden or undone.
 */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { SortedMap } from "../kit/sorted-map.ts";
import type { Span } from "../ranges/keys.ts";
import { TransactionLimitError } from "./errors.ts";
import { type Entry, type GuardedWrite, TRANSACTION_LIMITS, type Write } from "./protocol.ts";

/** The last write of a key in one epoch. `older` is the key's last write in an earlier epoch. */
export type Buffered = GuardedWrite & { readonly epoch: number; readonly older: Buffered | undefined };

export const ALL_KEYS: Span = { start: "", end: null };
/** An upper bound on the bytes that encoding adds to the key and value of one write. */
const BYTES_PER_WRITE = 16;

export class WriteBuffer {
  readonly #writes = new SortedMap<Buffered>();
  /** The key of each buffered write, oldest first, for rolling back to a savepoint. */
  readonly #log: Bytes[] = [];
  #epoch = 0;
  #bytes = 0;

  /** Starts a new epoch of writes, and returns its number. */
  mark(): number {
    return ++this.#epoch;
  }

  /** Returns the key's last write before the given epoch, by default its latest write. */
  get(key: Bytes, epoch: number = Infinity): Buffered | undefined {
    return lastBefore(this.#writes.get(key), epoch);
  }

  /**
   * Buffers a write. A key keeps the precondition (`since`) of its first write. Throws TransactionLimitError if the
   * transaction would become too large.
   */
  set(key: Bytes, value: Bytes | null, since: Timestamp | null): void {
    const before = this.#writes.get(key);
    const replaced = before?.epoch === this.#epoch ? before : undefined;
    const older = replaced === undefined ? before : replaced.older;
    const write = { key, value, since: before === undefined ? since : before.since, epoch: this.#epoch, older };
    const bytes = this.#bytes + sizeOfWrite(write) - (replaced === undefined ? 0 : sizeOfWrite(replaced));
    if (bytes > TRANSACTION_LIMITS.transactionBytes)
      throw new TransactionLimitError(`A transaction can write at most ${TRANSACTION_LIMITS.transactionBytes} bytes.`);
    this.#writes.set(key, write);
    this.#bytes = bytes;
    if (replaced === undefined) this.#log.push(key);
  }

  /** Undoes the writes of the given epoch and all later epochs. */
  rollBack(epoch: number): void {
    for (let key = this.#log.at(-1); key !== undefined; key = this.#log.at(-1)) {
      const write = this.#writes.get(key)!;
      if (write.epoch < epoch) break;
      this.#log.pop();
      this.#bytes -= sizeOfWrite(write);
      if (write.older !== undefined) this.#writes.set(key, write.older);
      else this.#writes.delete(key);
    }
  }

  /** Returns, for each key in the span in ascending order, its last write before the given epoch. */
  within(span: Span, epoch: number = Infinity): Buffered[] {
    const writes: Buffered[] = [];
    this.#writes.scan(span.start, span.end, (newest) => {
      const write = lastBefore(newest, epoch);
      if (write !== undefined) writes.push(write);
    });
    return writes;
  }
}

function lastBefore(newest: Buffered | undefined, epoch: number): Buffered | undefined {
  let write = newest;
  while (write !== undefined && write.epoch >= epoch) write = write.older;
  return write;
}

/** Applies buffered writes to a list of stored entries, and returns the result in ascending key order. */
export function overlaid(entries: readonly Entry[], writes: readonly Write[]): Entry[] {
  const written = new Set(writes.map(({ key }) => key));
  const added = writes.flatMap(({ key, value }) => (value === null ? [] : [{ key, value }]));
  return [...entries.filter(({ key }) => !written.has(key)), ...added].sort(byKey);
}

function byKey(a: Write, b: Write): number {
  return compareBytes(a.key, b.key);
}

export function sizeOfWrite({ key, value }: Write): number {
  return key.length + (value?.length ?? 0) + BYTES_PER_WRITE;
}
