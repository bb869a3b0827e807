/** A cursor over a key range of a LevelDB snapshot, which reads forwards or backwards. */
import type { Internal } from "../internals.ts";
import { type Entry, rankOf } from "./level-store.ts";

const HIGH_WATER_BYTES = 16 * 1024;

/**
 * Converts a string (as UTF-8) or a buffer to a string with one character per byte. Like the add-ons, it treats other
 * values as empty.
 */
export function bytesOf(data: unknown): string {
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString("latin1");
  return typeof data === "string" ? Buffer.from(data).toString("latin1") : "";
}

export class LevelCursor {
  readonly options: Internal;
  /** Whether no entry has been read since the start or the last seek. */
  isFirst = true;
  readonly #entries: readonly Entry[];
  /** The cursor's key range, which includes `#low` and excludes `#high`. */
  readonly #low: string;
  readonly #high: string;
  #at: number;
  #remaining: number;

  /**
   * Creates a cursor from iterator options. leveldown ignores empty bounds, and up to version 5 also accepts `start`
   * and `end`.
   */
  constructor(entries: readonly Entry[], options: Internal, isLeveldown: boolean) {
    const bound = (name: string, suffix = ""): string | undefined => {
      const bytes = bytesOf(options[name]);
      return (isLeveldown ? bytes === "" : !(name in options)) ? undefined : bytes + suffix;
    };
    const [first, last] = options["reverse"] ? ["end", "start"] : ["start", "end"];
    // Appending "\0" to a key gives the smallest greater key, and "\u0100" sorts after every key.
    this.#low = bound("gte") ?? bound("gt", "\0") ?? (isLeveldown ? bound(first) : undefined) ?? "";
    this.#high = bound("lte", "\0") ?? bound("lt") ?? (isLeveldown ? bound(last, "\0") : undefined) ?? "\u0100";
    this.options = options;
    this.#entries = entries;
    this.#at = options["reverse"] ? rankOf(entries, this.#high) - 1 : rankOf(entries, this.#low);
    this.#remaining = options["limit"] >= 0 ? options["limit"] : Number.POSITIVE_INFINITY;
  }

  /**
   * Moves the cursor to `key`, or to the next entry in its direction. A key outside the cursor's range ends the
   * iteration.
   */
  seek(key: string): void {
    this.isFirst = true;
    if (!this.#includes(key)) this.#at = -1;
    else this.#at = this.options["reverse"] ? rankOf(this.#entries, `${key}\0`) - 1 : rankOf(this.#entries, key);
  }

  /**
   * Reads up to `count` entries, stopping once their size exceeds `bytesMax`. Keys or values that were not requested
   * are empty.
   */
  read(count: number, bytesMax: number = HIGH_WATER_BYTES): { entries: Entry[]; isEnded: boolean } {
    const { reverse, keys, values } = this.options;
    const entries: Entry[] = [];
    this.isFirst = false;
    for (let bytes = 0; bytes <= bytesMax && entries.length < count; this.#at += reverse ? -1 : 1) {
      const entry = this.#entries[this.#at];
      if (entry === undefined || !this.#includes(entry[0]) || this.#remaining-- <= 0) return { entries, isEnded: true };
      const key = keys === false ? "" : entry[0];
      const value = values === false ? "" : entry[1];
      entries.push([key, value]);
      bytes += key.length + value.length;
    }
    return { entries, isEnded: false };
  }

  #includes(key: string): boolean {
    return key >= this.#low && key < this.#high;
  }
}
