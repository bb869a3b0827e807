/** A range of a LevelDB snapshot, read in either direction. */
import type { Internal } from "../internals.ts";
import { type Entry, rankOf } from "./level-store.ts";

const HIGH_WATER_BYTES = 16 * 1024;

/** The bytes of a string, which stands for its UTF-8, or of a view. The add-ons read any other value as empty. */
export function bytesOf(data: unknown): string {
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString("latin1");
  return typeof data === "string" ? Buffer.from(data).toString("latin1") : "";
}

export class LevelCursor {
  readonly options: Internal;
  /** Whether no entry has been read since the start or the last seek. */
  isFirst = true;
  readonly #entries: readonly Entry[];
  /** The range includes `#low` and excludes `#high`. */
  readonly #low: string;
  readonly #high: string;
  #at: number;
  #remaining: number;

  /** leveldown ignores empty bounds, and up to version 5 has `start` and `end`. */
  constructor(entries: readonly Entry[], options: Internal, isLeveldown: boolean) {
    const bound = (name: string, suffix = ""): string | undefined => {
      const bytes = bytesOf(options[name]);
      return (isLeveldown ? bytes === "" : !(name in options)) ? undefined : bytes + suffix;
    };
    const [first, last] = options["reverse"] ? ["end", "start"] : ["start", "end"];
    // A zero byte gives the next key, and U+0100 is above all keys.
    this.#low = bound("gte") ?? bound("gt", "\0") ?? (isLeveldown ? bound(first) : undefined) ?? "";
    this.#high = bound("lte", "\0") ?? bound("lt") ?? (isLeveldown ? bound(last, "\0") : undefined) ?? "\u0100";
    this.options = options;
    this.#entries = entries;
    this.#at = options["reverse"] ? rankOf(entries, this.#high) - 1 : rankOf(entries, this.#low);
    this.#remaining = options["limit"] >= 0 ? options["limit"] : Number.POSITIVE_INFINITY;
  }

  /** A target outside of the range ends the iteration. */
  seek(key: string): void {
    this.isFirst = true;
    if (!this.#includes(key)) this.#at = -1;
    else this.#at = this.options["reverse"] ? rankOf(this.#entries, `${key}\0`) - 1 : rankOf(this.#entries, key);
  }

  /** At most `count` entries, and fewer once they exceed `bytesMax`. A part that is not wanted is empty. */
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
