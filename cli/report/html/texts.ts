/**
 * Stores the data of a run's trace records as slices of text. The page renders before it has unpacked all slices, and
 * never keeps the data as objects.
 *
 * Each slice begins with the state of every host before it, so that the state at any record can be computed from one
 * slice. The text is ASCII, which JavaScript engines store and search at half the cost.
 */
import { HostStates } from "./host-states.ts";

/** Number of trace records in one slice of text. */
export const SLICE = 8_192;

export type SlicedRecord = {
  /** The index of the record's host in the page's hosts, or -1 if it has no host, as with the nemesis's records. */
  readonly host: number;
  readonly action: string;
  readonly timeUs: number;
  /** The record's data as JSON text, or an empty string if it has none. */
  readonly data: string;
};

/**
 * Returns the slices, each with one line of host states followed by one line per record. `states` must be the states
 * before the first record, and is updated in place.
 */
export function sliceTexts(records: readonly SlicedRecord[], states: HostStates): readonly string[] {
  const slices: string[] = [];
  for (let from = 0; from < records.length; from += SLICE) {
    const slice = records.slice(from, from + SLICE);
    const lines = [states.toText(), ...slice.map(({ data }) => data)];
    slices.push(toAscii(lines.join("\n")));
    for (const { host, action, timeUs, data } of slice) if (host >= 0) states.add(host, action, timeUs, data);
  }
  return slices;
}

/** Replaces non-ASCII characters by \u escapes, which leaves the meaning of JSON text unchanged. */
export function toAscii(text: string): string {
  return text.replace(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Holds the slices of record data in the browser. They may be added in any order. */
export class RecordTexts {
  /** The index of the slice with the selected record, which is unpacked first. */
  wanted: number = 0;
  readonly #slices: (string | undefined)[];
  /** The slices in lower case, for case-insensitive search. */
  readonly #searched: (string | undefined)[];
  /** For each slice, the offset at which each line begins, followed by the end offset of the last line. */
  readonly #starts: (Int32Array | undefined)[];

  constructor(count: number) {
    const slices = Math.ceil(count / SLICE);
    this.#slices = new Array<string | undefined>(slices).fill(undefined);
    this.#searched = new Array(slices);
    this.#starts = new Array(slices);
  }

  /** The index of the slice to unpack next, or null if all are unpacked. */
  get next(): number | null {
    const { wanted } = this;
    if (wanted < this.#slices.length && this.#slices[wanted] === undefined) return wanted;
    const missing = this.#slices.indexOf(undefined);
    return missing < 0 ? null : missing;
  }

  /** Requests that the slice of record `i` be unpacked before the others. */
  want(i: number): void {
    this.wanted = Math.floor(i / SLICE);
  }

  has(i: number): boolean {
    return this.#slices[Math.floor(i / SLICE)] !== undefined;
  }

  add(slice: number, text: string): void {
    const starts = new Int32Array(SLICE + 2);
    let line = 0;
    for (let at = 0; at > 0 || line === 0; at = text.indexOf("\n", at) + 1) starts[line++] = at;
    starts[line] = text.length + 1;
    this.#slices[slice] = text;
    this.#searched[slice] = text.toLowerCase();
    this.#starts[slice] = starts;
  }

  /** Returns the parsed data of record `i`, or an empty object if its slice has not been unpacked yet. */
  dataOf(i: number): { readonly [key: string]: unknown } {
    const text = this.#line(Math.floor(i / SLICE), 1 + (i % SLICE));
    return text === "" ? {} : (JSON.parse(text) as { readonly [key: string]: unknown });
  }

  textOf(i: number): string {
    return this.#line(Math.floor(i / SLICE), 1 + (i % SLICE));
  }

  /** Returns the state of all hosts at the start of the slice that contains record `i`. */
  statesBefore(i: number): HostStates {
    return HostStates.fromText(this.#line(Math.floor(i / SLICE), 0));
  }

  /** Calls `found`, in order, for each record whose data contains the text, ignoring case. */
  search(wanted: string, found: (i: number) => void): void {
    const text = toAscii(wanted).toLowerCase();
    for (let slice = 0; slice < this.#slices.length; slice++) {
      const searched = this.#searched[slice];
      const starts = this.#starts[slice];
      if (searched === undefined || starts === undefined) continue;
      let line = 1;
      for (let at = searched.indexOf(text, starts[1]); at >= 0; at = searched.indexOf(text, starts[line])) {
        while (starts[line]! <= at) line++;
        found(slice * SLICE + line - 2);
      }
    }
  }

  #line(slice: number, line: number): string {
    const starts = this.#starts[slice];
    return starts === undefined ? "" : this.#slices[slice]!.slice(starts[line], starts[line + 1]! - 1);
  }
}
