/**
 * Tracks the configurations in a node's log. A node uses the latest configuration entry, whether or not it is committed
 * (Raft thesis, section 4.1). If that entry is truncated, the previous configuration applies again. Compacting the
 * entry does not change the configuration.
 */
import { crc32 } from "../kit/checksum.ts";
import { decode, encode } from "../kit/shape.ts";
import { CONFIGURATION, type Configuration } from "./configuration.ts";
import type { Entry } from "./message.ts";

/** Creates the log entry for a configuration. */
export function configurationEntry(index: number, term: number, configuration: Configuration): Entry {
  const data = encode(CONFIGURATION, configuration);
  return { index, term, data, checksum: crc32(data), isConfiguration: true };
}

/** Decodes the configuration in a log entry. Throws DecodeError if the entry does not contain one. */
export function configurationIn(entry: Entry): Configuration {
  return decode(CONFIGURATION, entry.data);
}

type Known = { readonly index: number; readonly configuration: Configuration };

export class ConfigurationLog {
  // The configurations with their log indexes. Invariant: never empty, and sorted by index. The first is the
  // configuration in effect at the log's base.
  #known: Known[];

  /** `index` is the log's base index, and `configuration` is the configuration in effect there. */
  constructor(index: number, configuration: Configuration) {
    this.#known = [{ index, configuration }];
  }

  get current(): Configuration {
    return this.#last.configuration;
  }

  /**
   * The log index of the current configuration's entry. It is at or below the log's base if that entry was compacted.
   */
  get index(): number {
    return this.#last.index;
  }

  get #last(): Known {
    return this.#known[this.#known.length - 1]!;
  }

  /** Returns the configuration in effect at a log index, which must not be below the log's base. */
  at(index: number): Configuration {
    const later = this.#known.findIndex((known) => known.index > index);
    return this.#known[later === -1 ? this.#known.length - 1 : Math.max(0, later - 1)]!.configuration;
  }

  /** Called for each entry that is appended to the log. Returns true if the entry changes the current configuration. */
  append(entry: Entry): boolean {
    if (entry.isConfiguration !== true) return false;
    this.#known.push({ index: entry.index, configuration: configurationIn(entry) });
    return true;
  }

  /**
   * Called when the entries from index `from` on are removed from the log. Returns true if that changes the current
   * configuration.
   */
  truncateFrom(from: number): boolean {
    const { length } = this.#known;
    while (this.#known.length > 1 && this.#last.index >= from) this.#known.pop();
    return this.#known.length !== length;
  }

  /** Called when the log is compacted up to `index`. Discards the configurations that were superseded by then. */
  compactTo(index: number): void {
    while (this.#known.length > 1 && this.#known[1]!.index <= index) this.#known.shift();
  }

  /** Called when a snapshot at `index`, with this configuration, replaces the whole log. */
  reset(index: number, configuration: Configuration): void {
    this.#known = [{ index, configuration }];
  }
}
