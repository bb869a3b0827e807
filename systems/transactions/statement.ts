/**
 * The reads of one statement. They see a snapshot, overlaid with the writes that the transaction had made when the
 * statement began.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { spanOf } from "../ranges/keys.ts";
import type { Cancellation } from "./cancellation.ts";
import { type Coordinator, WaitDeadline } from "./coordinator.ts";
import { decodeText, type Encoding, encodeKey, type ScanOptions, spanOfScan } from "./encoding.ts";
import { TransactionUsageError } from "./errors.ts";
import type { KeyValue, Reader } from "./locking.ts";
import type { Entry } from "./protocol.ts";
import { type Page, type Reading, restOf, type Snapshot } from "./snapshot.ts";
import { overlaid, type WriteBuffer } from "./write-buffer.ts";

/** The parts of a transaction that its statements use. */
export type Reads = {
  readonly coordinator: Coordinator;
  readonly encoding: Encoding;
  readonly writes: WriteBuffer;
  requireOpen(): void;
  /** Called when a read has failed. Returns the error to throw to the caller. */
  fail(error: unknown): unknown;
};

const FIRST_PAGE_SIZE = 256;
/**
 * Maximum number of entries per page. The rows of larger pages would survive V8's young-generation garbage collection.
 */
const PAGE_SIZE_MAX = 1_024;
/** Maximum number of concurrent requests of one `getMany` call. */
const REQUESTS_MAX = 64;

export class Statement implements Reader {
  readonly snapshot: Snapshot;
  /** The write buffer's epoch when the statement began. The statement sees only the writes of earlier epochs. */
  readonly epoch: number;
  readonly #reads: Reads;
  readonly #signal: Cancellation | undefined;

  constructor(reads: Reads, snapshot: Snapshot, signal?: Cancellation) {
    this.snapshot = snapshot;
    this.epoch = reads.writes.mark();
    this.#reads = reads;
    this.#signal = signal;
  }

  async get(text: string): Promise<string | null> {
    const { encoding, writes } = this.#reads;
    this.#reads.requireOpen();
    const key = encodeKey(text, encoding);
    const reading = { span: spanOf(key), entriesMax: 1, isBackward: false };
    const value = (writes.get(key, this.epoch) ?? (await this.#read(reading)).entries[0])?.value ?? null;
    return value === null ? null : decodeText(value, encoding);
  }

  async getMany(keys: readonly string[]): Promise<(string | null)[]> {
    if (keys.length === 1) return [await this.get(keys[0]!)];
    const values: (string | null)[] = [];
    while (values.length < keys.length) {
      const batch = keys.slice(values.length, values.length + REQUESTS_MAX);
      values.push(...(await Promise.all(batch.map((key) => this.get(key)))));
    }
    return values;
  }

  async *pages(options: ScanOptions & { readonly firstPageSize?: number } = {}): AsyncGenerator<KeyValue[], void> {
    const { firstPageSize = FIRST_PAGE_SIZE, ...scan } = options;
    if (!Number.isInteger(firstPageSize) || firstPageSize < 1)
      throw new TransactionUsageError(`firstPageSize is ${firstPageSize}: it has to be an integer from 1.`);
    const span = spanOfScan(scan, this.#reads.encoding);
    const isBackward = Boolean(scan.isBackward);
    let left = scan.limit ?? Infinity;
    let size = Math.min(firstPageSize, left, PAGE_SIZE_MAX);
    let rest = span.end !== null && span.end <= span.start ? null : span;
    for (; rest !== null && left > 0; size = Math.min(4 * size, PAGE_SIZE_MAX)) {
      this.#reads.requireOpen();
      const page = await this.#read({ span: rest, entriesMax: size, isBackward });
      const entries = this.#overlay(page, isBackward);
      for (let at = 0; at < entries.length && left > 0; at += PAGE_SIZE_MAX) {
        const batch = entries.slice(at, at + Math.min(left, PAGE_SIZE_MAX));
        left -= batch.length;
        yield this.#reads.encoding === "latin1" ? batch : batch.map(decoded);
      }
      rest = restOf(rest, page.span, isBackward);
    }
  }

  #overlay({ entries, span }: Page, isBackward: boolean): readonly Entry[] {
    const writes = this.#reads.writes.within(span, this.epoch);
    if (writes.length === 0) return entries;
    const ascending = overlaid(entries, writes);
    return isBackward ? ascending.reverse() : ascending;
  }

  async #read(reading: Reading): Promise<Page> {
    try {
      return await this.snapshot.readPage(reading, new WaitDeadline(this.#reads.coordinator), this.#signal);
    } catch (error) {
      throw error === this.#signal?.reason ? error : this.#reads.fail(error);
    }
  }
}

function decoded({ key, value }: { readonly key: Bytes; readonly value: Bytes }): KeyValue {
  return { key: decodeText(key, "utf8"), value: decodeText(value, "utf8") };
}
