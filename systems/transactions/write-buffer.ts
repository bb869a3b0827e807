/** A transaction's writes, which stay in its client until the commit. */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span } from "../ranges/keys.ts";
import { TransactionLimitError } from "./errors.ts";
import { type Entry, type GuardedWrite, TRANSACTION_LIMITS, type Write } from "./protocol.ts";

const BYTES_PER_WRITE = 16;

export class WriteBuffer {
  readonly #writes = new Map<Bytes, GuardedWrite>();
  #bytes = 0;

  get(key: Bytes): Write | undefined {
    return this.#writes.get(key);
  }

  /** The `since` of a key's first write stays. Throws TransactionLimitError if the transaction would be too large. */
  set(key: Bytes, value: Bytes | null, since: Timestamp | null): void {
    const before = this.#writes.get(key);
    const write = { key, value, since: before === undefined ? since : before.since };
    const bytes = this.#bytes + sizeOf(write) - (before === undefined ? 0 : sizeOf(before));
    if (bytes > TRANSACTION_LIMITS.writtenBytes)
      throw new TransactionLimitError(`A transaction can write at most ${TRANSACTION_LIMITS.writtenBytes} bytes.`);
    this.#writes.set(key, write);
    this.#bytes = bytes;
  }

  /** In ascending order. */
  within(span: Span): GuardedWrite[] {
    return [...this.#writes.values()].filter(({ key }) => contains(span, key)).sort(byKey);
  }
}

/** Stored entries as they are after some writes, in ascending order. */
export function overlaid(entries: readonly Entry[], writes: readonly Write[]): Entry[] {
  const written = new Set(writes.map(({ key }) => key));
  const added = writes.flatMap(({ key, value }) => (value === null ? [] : [{ key, value }]));
  return [...entries.filter(({ key }) => !written.has(key)), ...added].sort(byKey);
}

function byKey(a: Write, b: Write): number {
  return compareBytes(a.key, b.key);
}

function sizeOf({ key, value }: Write): number {
  return key.length + (value?.length ?? 0) + BYTES_PER_WRITE;
}
