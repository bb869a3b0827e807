/** An abstract-level iterator over a cursor of a store. */
import type { Cursor, Entry, KeyRange } from "../store.ts";
import { AbstractIterator } from "./library.ts";

/** How abstract-level passes keys and values: a string for the format "utf8", otherwise bytes. */
export type Encoded = string | Uint8Array;

export type IteratorOptions = KeyRange & {
  readonly keys: boolean;
  readonly values: boolean;
  readonly keyEncoding: string;
  readonly valueEncoding: string;
};

type Source = Pick<Cursor, "nextMany" | "seek" | "close">;
type Pair = [Encoded | undefined, Encoded | undefined];

/** Number of entries that `next` reads at once. The first call after creation or a seek reads only one. */
const AHEAD_MAX = 64;

export function encodedAs(format: string, bytes: Uint8Array): Encoded {
  if (format === "view") return bytes;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return format === "utf8" ? buffer.toString() : buffer;
}

function isInside({ gt, gte, lt, lte }: KeyRange, key: Encoded): boolean {
  const order = (bound: Encoded): number => Buffer.compare(Buffer.from(key), Buffer.from(bound));
  const isAbove = gte === undefined ? gt === undefined || order(gt) > 0 : order(gte) >= 0;
  return isAbove && (lte === undefined ? lt === undefined || order(lt) < 0 : order(lte) <= 0);
}

export class StoreIterator extends AbstractIterator<unknown, Encoded, Encoded> {
  readonly #cursor: Source;
  readonly #options: IteratorOptions;
  /** Entries that were read ahead, in reverse order, so that `pop` yields the next. */
  #ahead: Entry[] = [];
  #isFirst = true;
  /** True after a seek outside the range, which in abstract-level ends the iterator until the next seek. */
  #isOutside = false;

  constructor(database: unknown, options: IteratorOptions, cursor: Source) {
    super(database, options as never);
    this.#cursor = cursor;
    this.#options = options;
  }

  async _next(): Promise<Pair | undefined> {
    if (this.#ahead.length === 0) this.#ahead = (await this.#read(this.#isFirst ? 1 : AHEAD_MAX)).reverse();
    const entry = this.#ahead.pop();
    return entry === undefined ? undefined : this.#pairOf(entry);
  }

  async _nextv(size: number): Promise<Pair[]> {
    const entries = this.#ahead.length > 0 ? this.#ahead.splice(-size).reverse() : await this.#read(size);
    return entries.map((entry) => this.#pairOf(entry));
  }

  _seek(target: Encoded): void {
    this.#ahead = [];
    this.#isFirst = true;
    this.#isOutside = !isInside(this.#options, target);
    if (!this.#isOutside) this.#cursor.seek(target);
  }

  async _close(): Promise<void> {
    this.#cursor.close();
  }

  async #read(count: number): Promise<Entry[]> {
    this.#isFirst = false;
    return this.#isOutside ? [] : await this.#cursor.nextMany(count);
  }

  #pairOf([key, value]: Entry): Pair {
    const { keys, values, keyEncoding, valueEncoding } = this.#options;
    return [keys ? encodedAs(keyEncoding, key) : undefined, values ? encodedAs(valueEncoding, value) : undefined];
  }
}
