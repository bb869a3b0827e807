/**
 * What belongs to each record of a run, as text in slices: the page shows the run before it has read them all, and
 * keeps none of them as objects.
 *
 * A slice begins with what every host had shown of itself before it, so that the state at any record is found in its
 * slice alone. Texts are ASCII: engines keep and search those at half the price.
 */
import { HostStates } from "./host-states.ts";

/** Records in a slice. */
export const SLICE = 8_192;

export type SlicedRecord = {
  /** Index in the page's hosts; -1: the nemesis. */
  readonly host: number;
  readonly action: string;
  readonly timeUs: number;
  /** JSON; empty when there is nothing. */
  readonly data: string;
};

/** Each slice: a line of states, then a line for each record. `states`: those before the first record. */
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

/** JSON stays the same JSON. */
export function toAscii(text: string): string {
  return text.replace(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** The slices as the page reads them: they may come in any order. */
export class RecordTexts {
  /** The slice that the reader looks at. */
  wanted: number = 0;
  readonly #slices: (string | undefined)[];
  /** In lower case, for searches. */
  readonly #searched: (string | undefined)[];
  /** Where each line of a slice begins, and after the last its end. */
  readonly #starts: (Int32Array | undefined)[];

  constructor(count: number) {
    const slices = Math.ceil(count / SLICE);
    this.#slices = new Array<string | undefined>(slices).fill(undefined);
    this.#searched = new Array(slices);
    this.#starts = new Array(slices);
  }

  /** The slice to read next; null when all are there. */
  get next(): number | null {
    const { wanted } = this;
    if (wanted < this.#slices.length && this.#slices[wanted] === undefined) return wanted;
    const missing = this.#slices.indexOf(undefined);
    return missing < 0 ? null : missing;
  }

  /** The slice of this record is read before others. */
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

  /** The data of a record; nothing while its slice has not been read. */
  dataOf(i: number): { readonly [key: string]: unknown } {
    const text = this.#line(Math.floor(i / SLICE), 1 + (i % SLICE));
    return text === "" ? {} : (JSON.parse(text) as { readonly [key: string]: unknown });
  }

  textOf(i: number): string {
    return this.#line(Math.floor(i / SLICE), 1 + (i % SLICE));
  }

  /** What all hosts had shown before the slice of the record. */
  statesBefore(i: number): HostStates {
    return HostStates.fromText(this.#line(Math.floor(i / SLICE), 0));
  }

  /** Calls `found` for each record whose data holds the text, in any case, in order. */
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
