/**
 * The B-link tree's log: one sequence of records, split into segment files at the boundaries of atomic groups. An
 * address is an offset in that sequence, and a segment is named after its first address. Appending is synchronous and
 * only buffers the record, which is written to disk in the background.
 */
import type { File } from "../../sim/host.ts";
import { assertInvariant } from "../storage/invariant.ts";
import type { Context } from "./context.ts";
import { corruption, readRange, storageErrorOf } from "./files.ts";
import { finish, isIntact, newRecord, SEAL } from "./record.ts";
import type { Watermark } from "./watermark.ts";

/** The address of the first record in a log. Address 0 is reserved to mean "no record". */
export const FIRST_ADDRESS = 1;
/** Segments grow to the log's size divided by this number, which bounds the number of open files. */
const SEGMENTS_PER_LOG = 64;
const SPARES_MAX = 4;

/** A log segment that begins at address `start`. `file` is null until the first write creates it. */
export type Segment = { readonly start: number; file: File | null };

/** Consecutive records of one segment that have not been written yet. */
type Chunk = { readonly segment: Segment; readonly start: number; readonly buffer: Uint8Array; length: number };

export function segmentName(start: number): string {
  return `${start.toString(16).padStart(12, "0")}.log`;
}

export class Log {
  /** The end of the log: the address that the next record will get. */
  end: number;
  /**
   * The log is durable below this address. Invariant: durable <= #written <= end. No stored snapshot is ahead of this
   * address, and only segments below it are deleted.
   */
  durable = 0;
  /** The error that has stopped all writing, or null. */
  failure: unknown = null;
  readonly #context: Context;
  readonly #watermark: Watermark;
  readonly #segments: Segment[];
  /** The write buffers. Invariant: they hold exactly the addresses from `#written` up to `end`, in order. */
  readonly #chunks: Chunk[] = [];
  /** The last chunk while it still accepts records; otherwise null. */
  #open: Chunk | null = null;
  /** Buffers of written chunks, kept for reuse. They live too long to be garbage-collected cheaply. */
  readonly #spares: Uint8Array[] = [];
  #written: number;
  readonly #unsynced: Set<File> = new Set();
  #hasNewNames = false;
  #writing: Promise<void> | null = null;
  #syncing: Promise<void> | null = null;

  constructor(context: Context, watermark: Watermark, segments: Segment[], end: number) {
    this.#context = context;
    this.#watermark = watermark;
    this.#segments = segments;
    this.end = end;
    this.#written = end;
  }

  /** The total size in bytes of all segments, including records that are still buffered. */
  get size(): number {
    return this.end - (this.#segments[0]?.start ?? this.end);
  }

  get isBackedUp(): boolean {
    return this.#chunks.length > 2;
  }

  /**
   * Stops all writing for good, and returns the first error. Retrying is unsafe: after a failed sync, a later sync
   * could succeed without having written the data.
   */
  fail(error: unknown): unknown {
    this.failure ??= storageErrorOf(error);
    return this.failure;
  }

  check(): void {
    if (this.failure !== null) throw this.failure;
  }

  /** Checks an invariant. If it is violated, stops all writing and throws. */
  assert(holds: boolean, claim: string): void {
    try {
      assertInvariant(this.#context.host, holds, claim);
    } catch (error) {
      throw this.fail(error);
    }
  }

  /** Must be called before each atomic group of records. Starts a new segment if the current one is full. */
  beginGroup(): void {
    this.check();
    const last = this.#segments.at(-1);
    const limit = Math.max(this.#context.settings.segmentBytes, this.size / SEGMENTS_PER_LOG);
    if (last !== undefined && this.end - last.start < limit) return;
    this.#segments.push({ start: this.end, file: null });
    this.#open = null;
  }

  /** Buffers a record and returns its address. `isLast` marks the last record of an atomic group. */
  append(record: Uint8Array, isLast: boolean): number {
    const address = this.end;
    finish(this.#context, record, address, isLast);
    let chunk = this.#open;
    if (chunk === null || chunk.length + record.length > chunk.buffer.length) chunk = this.#newChunk(record.length);
    chunk.buffer.set(record, chunk.length);
    chunk.length += record.length;
    this.end += record.length;
    // Write the full chunks in the background. An error is kept in `failure`, and reported by the next write.
    if (isLast && this.#chunks.length > 1 && this.#writing === null) this.writeUpTo(chunk.start).catch(() => undefined);
    return address;
  }

  /** Reads and verifies a record. The bytes belong to the caller. */
  async read(address: number, length: number): Promise<Uint8Array> {
    if (address >= this.#written) {
      const { start, buffer } = this.#chunks.findLast((chunk) => chunk.start <= address)!;
      return this.#context.scratch.copy(buffer.subarray(address - start, address - start + length));
    }
    const segment = this.#segmentAt(address);
    if (segment === undefined) throw corruption(`${this.#context.directory} has no segment for address ${address}.`);
    const record = await readRange(segment.file!, address - segment.start, length);
    if (isIntact(this.#context, record, address)) return record;
    throw corruption(`${segment.file!.path} is damaged at offset ${address - segment.start}.`);
  }

  async writeUpTo(address: number): Promise<void> {
    while (this.#written < address) {
      this.check();
      this.#writing ??= this.#writeChunk().finally(() => {
        this.#writing = null;
      });
      await this.#writing;
    }
  }

  /** Makes all records so far durable. Concurrent calls share their syncs. */
  async sync(): Promise<void> {
    this.check();
    for (const goal = this.end; this.durable < goal; ) {
      this.#syncing ??= this.#syncOnce().finally(() => {
        this.#syncing = null;
      });
      await this.#syncing;
    }
  }

  /** Deletes the segments that end at or before `address`, which must be durable. The last segment is always kept. */
  async deleteBefore(address: number): Promise<void> {
    this.assert(address <= this.durable, "only segments below the durable address are deleted");
    while (this.#segments.length > 1 && this.#segments[1]!.start <= address) {
      const { start, file } = this.#segments.shift()!;
      await file!.close();
      await this.#context.host.disk.unlink(this.#context.pathOf(segmentName(start)));
      this.#context.reached("segment-deleted");
    }
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#syncing, this.#writing]);
    await Promise.allSettled([this.#watermark.close(), ...this.#segments.map(({ file }) => file?.close())]);
  }

  #segmentAt(address: number): Segment | undefined {
    let from = 0;
    for (let to = this.#segments.length; from < to; ) {
      const middle = (from + to) >>> 1;
      if (this.#segments[middle]!.start <= address) from = middle + 1;
      else to = middle;
    }
    return this.#segments[from - 1];
  }

  #newChunk(lengthMin: number): Chunk {
    const { bufferBytes } = this.#context.settings;
    const buffer =
      lengthMin > bufferBytes ? new Uint8Array(lengthMin) : (this.#spares.pop() ?? new Uint8Array(bufferBytes));
    this.#open = { segment: this.#segments.at(-1)!, start: this.end, buffer, length: 0 };
    this.#chunks.push(this.#open);
    return this.#open;
  }

  async #writeChunk(): Promise<void> {
    const context = this.#context;
    const chunk = this.#chunks[0]!;
    if (chunk === this.#open) this.#open = null;
    const { segment, start, buffer, length } = chunk;
    this.assert(start === this.#written && start + length <= this.end, "the log is written in order, without a gap");
    try {
      if (segment.file === null) {
        segment.file = await context.host.disk.open(context.pathOf(segmentName(segment.start)), { create: true });
        this.#hasNewNames = true;
      }
      await segment.file.write(start - segment.start, buffer.subarray(0, length));
    } catch (error) {
      throw this.fail(error);
    }
    this.#unsynced.add(segment.file);
    this.#chunks.shift();
    this.#written = start + length;
    if (buffer.length === context.settings.bufferBytes && this.#spares.length < SPARES_MAX) this.#spares.push(buffer);
  }

  async #syncOnce(): Promise<void> {
    this.beginGroup();
    this.append(newRecord(this.#context, SEAL, 0), true);
    const goal = this.end;
    try {
      await this.writeUpTo(goal);
      this.assert(
        this.durable < goal && goal <= this.#written,
        "the watermark advances, to an address that is written",
      );
      const files = [...this.#unsynced];
      const hasNewNames = this.#hasNewNames;
      this.#unsynced.clear();
      this.#hasNewNames = false;
      for (const file of files) await file.sync();
      if (hasNewNames) await this.#context.host.disk.syncDir(this.#context.directory);
      await this.#watermark.advance(goal);
    } catch (error) {
      throw this.fail(error);
    }
    this.durable = goal;
  }
}
