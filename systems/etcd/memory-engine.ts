/** An engine in memory: a map, and its keys in order. */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { type Bytes, bytesOfArray } from "./bytes.ts";
import type { Engine, EngineEntry, EngineRange, EngineWrite, InstantEngine } from "../storage/engine.ts";
import { SortedKeys } from "./sorted-keys.ts";

/** Of a checkpoint, about. */
const CHUNK_BYTES = 65_536;

export class MemoryEngine implements InstantEngine {
  readonly #values: Map<Bytes, Uint8Array> = new Map();
  // Invariant: the keys of #values.
  readonly #keys: SortedKeys = new SortedKeys();
  #bytes = 0;

  size(): number {
    return this.#bytes;
  }

  get(key: Bytes): Uint8Array | null {
    return this.#values.get(key) ?? null;
  }

  range({ from, to, limit }: EngineRange): readonly EngineEntry[] {
    const keys = this.#keys.between(from, to, limit);
    return keys.map((key) => ({ key, value: this.#values.get(key)! })); // #keys has no others
  }

  write(batch: readonly EngineWrite[]): void {
    for (const { key, value } of batch) {
      const before = this.#values.get(key);
      if (before !== undefined) this.#bytes -= key.length + before.length;
      if (value !== null) {
        this.#bytes += key.length + value.length;
        this.#values.set(key, value);
        this.#keys.add(key);
      } else if (this.#values.delete(key)) this.#keys.delete(key);
    }
  }

  checkpoint(): readonly Uint8Array[] {
    const chunks: Uint8Array[] = [];
    // A short key and value take a byte each for their lengths.
    let writer = new ByteWriter(Math.min(CHUNK_BYTES, this.#bytes + 2 * this.#values.size));
    for (const key of this.#keys.all) {
      writer.uint(key.length);
      for (let i = 0; i < key.length; i++) writer.byte(key.charCodeAt(i));
      writer.blob(this.#values.get(key)!); // #keys has no others
      if (writer.length < CHUNK_BYTES) continue;
      chunks.push(writer.finish());
      writer = new ByteWriter();
    }
    return writer.length === 0 ? chunks : [...chunks, writer.finish()];
  }

  restore(chunks: readonly Uint8Array[]): void {
    this.#values.clear();
    this.#keys.clear();
    this.#bytes = 0;
    for (const chunk of chunks) {
      const reader = new ByteReader(chunk);
      while (reader.remaining > 0) {
        const key = bytesOfArray(reader.blob("a key"));
        this.write([{ key, value: reader.blob("a value") }]);
      }
    }
  }
}

/** The same engine for callers that wait; `pause` comes before each answer. */
export function pausing(engine: InstantEngine, pause: () => Promise<void>): Engine {
  const paused = async <T>(answer: () => T): Promise<T> => {
    await pause();
    return answer();
  };
  return {
    get: (key) => paused(() => engine.get(key)),
    range: (range) => paused(() => engine.range(range)),
    write: (batch) => paused(() => engine.write(batch)),
    size: () => paused(() => engine.size()),
    checkpoint: () => paused(() => engine.checkpoint()),
    restore: (chunks) => paused(() => engine.restore(chunks)),
  };
}
