/**
 * Learns which values of an application's data are generated, such as keys, tokens and salts, from two executions of
 * the same requests. A place is a collection and a path in its rows: "users.settings.devices[].id".
 */
import type { PlainJson } from "../history.ts";
import { type Change, changeOf, updatesOf } from "./change.ts";
import type { Row } from "./state.ts";
import { agree, isDuring, type Span, timeOf } from "./times.ts";

/** A row of one execution, and the places where the other differs. Null if the other has no such row. */
type Sample = { readonly row: Row; readonly places: ReadonlySet<string> | null };
/** What the samples say about the rows that are equal in all fields without noise. */
type Kind = { readonly places: Set<string>; isUneven: boolean };

/** Pairing more rows by likeness would take too long, so they are paired in order. */
const PAIRED_MAX = 200;
/** The characters around the only item of a list. */
const BRACKETS = 2;

export class Noise {
  readonly values: Set<string> = new Set();
  /** The places of objects whose keys are generated. Their values have the place "….*". */
  readonly keys: Set<string> = new Set();
  /** The collections in which equal requests change different numbers of rows. */
  readonly collections: Set<string> = new Set();
  /** The places of times that follow the clock. */
  readonly clocks: Set<string> = new Set();
  /** Those among them that were seen to differ by more, as with jitter or a timer. Any time is right there. */
  readonly irregular: Set<string> = new Set();
  /** The places of texts in which only some words differ. Each word has the place "…#0", "…#1" and so on. */
  readonly texts: Set<string> = new Set();
  /** The columns that have any such place. */
  readonly columns: Map<string, "generated" | "clock"> = new Map();
  /** The length of the generated values that were one word. */
  readonly #lengths: Map<string, number> = new Map();
  readonly #counted: Set<string> = new Set();
  readonly #samples: Map<string, Sample[]> = new Map();
  readonly #kinds: Map<string, Map<string, Kind>> = new Map();

  learn(one: Change, other: Change): void {
    this.#kinds.clear();
    this.#learnCounters(one);
    const spans = [one.span, other.span] as const;
    // If the earlier requests were replayed in between, the rows that a foreign key names have noise of their own.
    for (const { collection, added, removed } of changeOf(one.before, other.before).changed)
      for (const pair of paired(removed, added)) this.#sample(collection.name, pair, spans);
    for (const name of new Set([...one.changed, ...other.changed].map(({ collection }) => collection.name))) {
      const [left, right] = [one, other].map(({ changed }) => changed.find((each) => each.collection.name === name));
      const growthOf = (each: typeof left): number => (each?.added.length ?? 0) - (each?.removed.length ?? 0);
      if (growthOf(left) !== growthOf(right) && (left ?? right)!.collection.isExpiring !== true)
        this.collections.add(name);
      const pairs = (["added", "removed"] as const).flatMap((side) => paired(left?.[side] ?? [], right?.[side] ?? []));
      for (const pair of pairs) this.#sample(name, pair, spans);
      const matched = new Set(pairs.flat());
      for (const [i, each] of [left, right].entries()) {
        if (each === undefined) continue;
        for (const row of [...each.added, ...each.removed])
          if (!matched.has(row)) this.#add(name, { row, places: null });
        // The other execution has left these rows as they were.
        for (const update of updatesOf(each))
          if (!update.some((row) => matched.has(row))) this.#sample(name, update, [undefined, spans[i]]);
      }
    }
  }

  /** A value that is the time of its own execution differs in every other one, which saves executing that. */
  observe({ changed, span }: Change): void {
    for (const { collection, added } of changed)
      for (const [field, value] of added.flatMap((row) => Object.entries(row))) {
        const place = `${collection.name}.${field}`;
        const ms = timeOf(value, span);
        if (ms !== undefined && !this.clocks.has(place) && isDuring(ms, span!)) this.#addClock(place, place);
      }
  }

  /** The generated places of a row. A token in one row of a column does not hide a count in another. */
  generatedIn(name: string, row: Row): (place: string) => boolean {
    const kind = this.#kindOf(name, row);
    return (place) =>
      this.#counted.has(place) || (kind === undefined || kind.isUneven ? this.values : kind.places).has(place);
  }

  /** How many generated values a text lists. A list with one item looks like a single value while its noise is learned. */
  countIn(place: string, value: PlainJson): number {
    const length = this.#lengths.get(place);
    if (length === undefined) return 1;
    return Math.max(1, wordsOf(value).filter((word) => word.length >= length - BRACKETS).length);
  }

  /** In `collections`, only those rows count that equal executions were seen to have equally often. */
  isUneven(name: string, row: Row): boolean {
    return this.collections.has(name) && this.#kindOf(name, row)?.isUneven !== false;
  }

  #kindOf(name: string, row: Row): Kind | undefined {
    const textOf = (each: Row): string =>
      JSON.stringify(Object.entries(each).filter(([field]) => !this.columns.has(`${name}.${field}`)));
    if (!this.#kinds.has(name)) {
      const kinds = new Map<string, Kind>();
      for (const { row: each, places } of this.#samples.get(name) ?? []) {
        const kind = kinds.get(textOf(each)) ?? { places: new Set(), isUneven: false };
        for (const place of places ?? []) kind.places.add(place);
        kind.isUneven ||= places === null;
        kinds.set(textOf(each), kind);
      }
      this.#kinds.set(name, kinds);
    }
    return this.#kinds.get(name)!.get(textOf(row));
  }

  /** The new values of counters are generated, also where a reference, or a field named like one, holds them. */
  #learnCounters({ changed }: Change): void {
    for (const { collection, added, removed } of changed) {
      const { name, counter } = collection;
      if (counter === undefined) continue;
      const fresh = new Set(added.map((row) => String(row[counter])));
      for (const row of removed) fresh.delete(String(row[counter]));
      if (fresh.size > 0) this.#counted.add(`${name}.${counter}`);
      for (const other of changed)
        for (const [field, value] of other.added.flatMap((row) => Object.entries(row))) {
          const target = other.collection.references?.[field]?.[0];
          const refers = target === undefined ? /(?:_id|Id)\]?$/.test(field) : target === name;
          if (refers && fresh.has(String(value))) this.#counted.add(`${other.collection.name}.${field}`);
        }
    }
    for (const column of this.#counted) this.columns.set(column, "generated");
  }

  #sample(name: string, [row, twin]: readonly [Row, Row], [one, other]: readonly (Span | undefined)[]): void {
    const places = new Set<string>();
    const compare = (x: PlainJson | undefined, y: PlainJson | undefined, place: string, column: string): void => {
      if (x === y) return;
      const xMs = timeOf(x, other);
      const yMs = timeOf(y, other);
      if (xMs !== undefined && yMs !== undefined) {
        this.#addClock(place, column);
        if (one === undefined || agree([xMs, one], [yMs, other!]) || agree([yMs, other!], [xMs, one])) return;
        this.irregular.add(place);
        this.columns.set(column, "generated");
      } else if (Array.isArray(x) && Array.isArray(y) && x.length === y.length) {
        for (const [i, each] of x.entries()) compare(each, y[i], `${place}[]`, column);
      } else if (isObject(x) && isObject(y) && Object.keys(x).length === Object.keys(y).length) {
        const own = Object.keys(x);
        const others = Object.keys(y);
        if (own.some((key) => !Object.hasOwn(y, key))) this.keys.add(place);
        if (this.keys.has(place)) this.columns.set(column, "generated");
        for (const [i, key] of own.entries())
          if (this.keys.has(place)) compare(x[key], y[others[i]!], `${place}.*`, column);
          else compare(x[key], y[key], `${place}.${key}`, column);
      } else if (wordsOf(x).length > 1 && wordsOf(x).length === wordsOf(y).length) {
        this.texts.add(place);
        const others = wordsOf(y);
        for (const [i, word] of wordsOf(x).entries()) compare(word, others[i], `${place}#${i}`, column);
      } else {
        if (wordsOf(x).length === 1 && wordsOf(y).length === 1 && String(x).length === String(y).length)
          this.#lengths.set(place, String(x).length);
        for (const set of [this.values, places]) set.add(place);
        this.columns.set(column, "generated");
      }
    };
    for (const field of Object.keys({ ...row, ...twin }))
      compare(row[field], twin[field], `${name}.${field}`, `${name}.${field}`);
    this.#add(name, { row, places });
  }

  #add(name: string, sample: Sample): void {
    if (!this.#samples.has(name)) this.#samples.set(name, []);
    this.#samples.get(name)!.push(sample);
  }

  #addClock(place: string, column: string): void {
    this.clocks.add(place);
    if (!this.columns.has(column)) this.columns.set(column, "clock");
    this.#kinds.clear();
  }
}

/** Hexadecimal and Base64 have none of these separators. Binary data is one word, and so is a date with its time. */
export function wordsOf(value: PlainJson | undefined): string[] {
  return typeof value !== "string" ? [] : value.includes("\uFFFD") ? [value] : value.split(/[\s,;|]+(?!\d\d:\d\d)/);
}

export function isObject(value: PlainJson | undefined): value is Row {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Each row with the one that has the most fields in common with it. */
function paired(left: readonly Row[], right: readonly Row[]): [Row, Row][] {
  if (left.length > right.length) return paired(right, left).map(([x, y]) => [y, x]);
  const rest = [...right];
  return left.map((row) => {
    const likeness = (other: Row): number =>
      Object.keys(row).filter((field) => JSON.stringify(row[field]) === JSON.stringify(other[field])).length;
    const scores = right.length > PAIRED_MAX ? [0] : rest.map(likeness);
    return [row, rest.splice(scores.indexOf(Math.max(...scores)), 1)[0]!];
  });
}
