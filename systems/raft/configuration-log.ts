/**
 * Which configuration counts at a node: that of the latest configuration entry in its log, committed or not (thesis,
 * section 4.1). When the entry is cut off, the one before it counts again; when it is compacted away, it still counts.
 */
import { crc32 } from "../kit/checksum.ts";
import { decode, encode } from "../kit/shape.ts";
import { CONFIGURATION, type Configuration } from "./configuration.ts";
import type { Entry } from "./message.ts";

/** The entry that puts a configuration into the log. */
export function configurationEntry(index: number, term: number, configuration: Configuration): Entry {
  const data = encode(CONFIGURATION, configuration);
  return { index, term, data, checksum: crc32(data), isConfiguration: true };
}

/** Throws DecodeError for an entry that configurationEntry did not make. */
export function configurationIn(entry: Entry): Configuration {
  return decode(CONFIGURATION, entry.data);
}

type Known = { readonly index: number; readonly configuration: Configuration };

export class ConfigurationLog {
  // Invariant: never empty, indexes ascend. The first one is that of the log's base, or was there before the log.
  #known: Known[];

  /** `configuration` is the one at `index`, behind which the log begins. */
  constructor(index: number, configuration: Configuration) {
    this.#known = [{ index, configuration }];
  }

  get current(): Configuration {
    return this.#last.configuration;
  }

  /** The entry that it stands in; at or below the base of the log if it was compacted away. */
  get index(): number {
    return this.#last.index;
  }

  get #last(): Known {
    return this.#known[this.#known.length - 1]!;
  }

  /** The one that counted when `index` was the end of the log; `index` is not below the base. */
  at(index: number): Configuration {
    const later = this.#known.findIndex((known) => known.index > index);
    return this.#known[later === -1 ? this.#known.length - 1 : Math.max(0, later - 1)]!.configuration;
  }

  /** True when another configuration counts from here on. */
  append(entry: Entry): boolean {
    if (entry.isConfiguration !== true) return false;
    this.#known.push({ index: entry.index, configuration: configurationIn(entry) });
    return true;
  }

  /** The log lost `from` and everything behind it. True when another configuration counts from here on. */
  truncateFrom(from: number): boolean {
    const { length } = this.#known;
    while (this.#known.length > 1 && this.#last.index >= from) this.#known.pop();
    return this.#known.length !== length;
  }

  /** The log forgot everything up to `index`. */
  compactTo(index: number): void {
    while (this.#known.length > 1 && this.#known[1]!.index <= index) this.#known.shift();
  }

  /** The log was replaced by a snapshot at `index`. */
  reset(index: number, configuration: Configuration): void {
    this.#known = [{ index, configuration }];
  }
}
