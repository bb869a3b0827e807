/**
 * The LSM tree's cursor over a key range. It reads one fixed view of the database, and keeps that view's tables on disk
 * until it is closed.
 */
import { invalid } from "../../storage/arguments.ts";
import { type Cursor, type Data, type Entry, type KeyRange, StorageError } from "../../storage/store.ts";
import { compareKeys } from "../bytes.ts";
import { publicError } from "../files.ts";
import { storedKey, successorOf } from "../keys.ts";
import type { Tree } from "../tree.ts";
import type { View } from "../view.ts";
import { Mutex } from "../waiting.ts";
import type { Span } from "./run.ts";
import { Scan } from "./scan.ts";

/** `for await` reads ahead by twice as many entries each time, up to this many. */
const READ_AHEAD_MAX = 256;

/** A cursor's scan state. A seek creates a new Position; reads that were requested earlier keep using the old one. */
type Position = {
  readonly scan: Scan;
  /** Entries that were read ahead, in reverse order, so that `pop` yields the next. */
  ahead: Entry[];
  /** The error that ended this scan, or null. Every later read throws it again. */
  failure: { readonly error: unknown } | null;
};

export class LsmCursor implements Cursor {
  readonly #tree: Tree;
  readonly #view: View;
  readonly #sequence: number;
  readonly #family: number;
  readonly #bounds: Span;
  readonly #reads = new Mutex();
  #position: Position;
  #isClosed = false;

  constructor(tree: Tree, view: View, sequence: number, family: number, range: KeyRange) {
    this.#tree = tree;
    this.#view = view;
    this.#sequence = sequence;
    this.#family = family;
    this.#bounds = spanOf(family, range);
    this.#position = this.#positionAt(this.#bounds);
    view.retain();
  }

  async nextMany(count: number): Promise<Entry[]> {
    if (!(count >= 1) || (!Number.isInteger(count) && count !== Number.POSITIVE_INFINITY))
      throw invalid("The number of entries must be a positive integer.");
    this.#checkOpen();
    const position = this.#position;
    return this.#reads.run(() =>
      position.ahead.length > 0 ? position.ahead.splice(-count).reverse() : this.#read(position, count),
    );
  }

  seek(key: Data): void {
    this.#checkOpen();
    const { start, end, isReverse } = this.#bounds;
    const target = isReverse ? successorOf(storedKey(this.#family, key)) : storedKey(this.#family, key);
    this.#position = this.#positionAt(
      isReverse
        ? { start, end: compareKeys(target, end) < 0 ? target : end, isReverse }
        : { start: compareKeys(target, start) > 0 ? target : start, end, isReverse },
    );
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    void this.#reads.run(() => this.#view.release());
  }

  [Symbol.asyncIterator](): AsyncIterator<Entry> {
    let count = 1;
    const finish = (): IteratorResult<Entry> => {
      this.close();
      return { done: true, value: undefined };
    };
    const next = async (): Promise<IteratorResult<Entry>> => {
      try {
        for (;;) {
          this.#checkOpen();
          const position = this.#position;
          const value = position.ahead.pop();
          if (value !== undefined) return { done: false, value };
          count = Math.min(READ_AHEAD_MAX, 2 * count);
          const hasMore = await this.#reads.run(async () => {
            if (position.ahead.length === 0) position.ahead = (await this.#read(position, count)).reverse();
            return position.ahead.length > 0;
          });
          if (!hasMore && position === this.#position) return finish();
        }
      } catch (error) {
        this.close();
        throw error;
      }
    };
    return { next, return: async () => finish() };
  }

  async #read(position: Position, count: number): Promise<Entry[]> {
    if (position.failure !== null) throw position.failure.error;
    try {
      return await position.scan.read(count);
    } catch (error) {
      position.failure = { error: publicError(error) };
      throw position.failure.error;
    }
  }

  #positionAt(span: Span): Position {
    return { scan: new Scan(this.#tree, this.#view, this.#sequence, span), ahead: [], failure: null };
  }

  #checkOpen(): void {
    this.#tree.checkOpen();
    if (this.#isClosed) throw new StorageError("CLOSED", "The cursor is closed.");
  }
}

function spanOf(family: number, range: KeyRange): Span {
  const { gt, gte, lt, lte, reverse = false } = range;
  let start: Uint8Array = Uint8Array.of(family);
  if (gte !== undefined) start = storedKey(family, gte);
  else if (gt !== undefined) start = successorOf(storedKey(family, gt));
  let end: Uint8Array = Uint8Array.of(family + 1);
  if (lte !== undefined) end = successorOf(storedKey(family, lte));
  else if (lt !== undefined) end = storedKey(family, lt);
  return { start, end, isReverse: reverse };
}
