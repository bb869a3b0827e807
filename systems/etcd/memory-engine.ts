/** A storage engine in memory: a map, plus its keys in sorted order. */
import type { Bytes } from "./bytes.ts";
import { chunksOf, entriesOf } from "./checkpoint.ts";
import type { Engine, EngineEntry, EngineRange, EngineWrite, InstantEngine } from "../storage/engine.ts";
import { SortedKeys } from "./sorted-keys.ts";

export class MemoryEngine implements InstantEngine {
  readonly #values: Map<Bytes, Uint8Array> = new Map();
  // Invariant: contains exactly the keys of #values, in sorted order.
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
    return keys.map((key) => ({ key, value: this.#values.get(key)! })); // every key in #keys is in #values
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
    const entries = this.#keys.all.map((key) => ({ key, value: this.#values.get(key)! }));
    // Estimate the encoded size: a short key and a short value each need one more byte for their length.
    return chunksOf(entries, this.#bytes + 2 * this.#values.size);
  }

  restore(chunks: readonly Uint8Array[]): void {
    this.#values.clear();
    this.#keys.clear();
    this.#bytes = 0;
    for (const chunk of chunks) this.write(entriesOf(chunk));
  }
}

/** Makes a synchronous engine asynchronous. Each call first awaits `pause`. */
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
