/**
 * Learns which values in an application's data are nondeterministic ("noise"), such as keys, tokens and salts, by
 * comparing two executions of the same requests. A "place" is a collection and a path in its rows, such as
 * "users.settings.devices[].id".
 */
import type { PlainJson } from "../history.ts";
import { type Change, changeOf, updatesOf } from "./change.ts";
import type { Row } from "./state.ts";
import { agree, isDuring, type Span, timeOf } from "./times.ts";

/**
 * A row of one execution, with the field paths at which the other execution's row differs. `places` is null if the
 * other has no matching row.
 */
type Sample = { readonly row: Row; readonly places: ReadonlySet<string> | null };
/**
 * What is known about a group of rows that are equal in all deterministic fields: their generated paths, and whether
 * their number varied between executions.
 */
type Kind = { readonly places: Set<string>; isUneven: boolean };

/**
 * Maximum number of rows that are paired by similarity, which takes quadratic time. Longer lists are paired by
 * position.
 */
const PAIRED_MAX = 200;
/** The number of characters, such as "[" and "]", that may surround the only item of a list stored as text. */
const BRACKETS = 2;

export class Noise {
  readonly values: Set<string> = new Set();
  /** The field paths of objects whose keys are generated. Their values have the path "….*". */
  readonly keys: Set<string> = new Set();
  /** The collections that grew by different numbers of rows in two executions of the same requests. */
  readonly collections: Set<string> = new Set();
  /** The field paths that hold timestamps derived from the clock. */
  readonly clocks: Set<string> = new Set();
  /**
   * The timestamp paths whose values differed by more than the clock explains, as with jitter or a timer. Any time is
   * accepted there.
   */
  readonly irregular: Set<string> = new Set();
  /** The field paths of texts in which only some words vary. The words have the paths "…#0", "…#1" and so on. */
  readonly texts: Set<string> = new Set();
  /** The columns that contain generated values or timestamps, by "collection.field". */
  readonly columns: Map<string, "generated" | "clock"> = new Map();
  /** For each field path whose generated value was a single word of constant length, that length. */
  readonly #lengths: Map<string, number> = new Map();
  readonly #counted: Set<string> = new Set();
  readonly #samples: Map<string, Sample[]> = new Map();
  readonly #kinds: Map<string, Map<string, Kind>> = new Map();

  learn(one: Change, other: Change): void {
    this.#kinds.clear();
    this.#learnCounters(one);
    const spans = [one.span, other.span] as const;
    // Also compare the two starting states. If they were prepared separately, the rows that foreign keys reference
    // contain generated values too.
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
        // Rows that only this execution updated are unchanged in the other, so compare their old and new versions.
        for (const update of updatesOf(each))
          if (!update.some((row) => matched.has(row))) this.#sample(name, update, [undefined, spans[i]]);
      }
    }
  }

  /**
   * Marks as timestamps the fields of added rows that hold a time during the execution. Those must differ in any other
   * execution, so no second one is needed to learn that.
   */
  observe({ changed, span }: Change): void {
    for (const { collection, added } of changed)
      for (const [field, value] of added.flatMap((row) => Object.entries(row))) {
        const place = `${collection.name}.${field}`;
        const ms = timeOf(value, span);
        if (ms !== undefined && !this.clocks.has(place) && isDuring(ms, span!)) this.#addClock(place, place);
      }
  }

  /**
   * Returns a predicate for the field paths that are generated in this row. It is specific to similar rows, so that a
   * random token in one row does not mask a counter in the same column of another.
   */
  generatedIn(name: string, row: Row): (place: string) => boolean {
    const kind = this.#kindOf(name, row);
    return (place) =>
      this.#counted.has(place) || (kind === undefined || kind.isUneven ? this.values : kind.places).has(place);
  }

  /**
   * Returns the number of generated values that a text lists, at least 1. This is needed because a list with one item
   * looks like a single generated value during learning.
   */
  countIn(place: string, value: PlainJson): number {
    const length = this.#lengths.get(place);
    if (length === undefined) return 1;
    return Math.max(1, wordsOf(value).filter((word) => word.length >= length - BRACKETS).length);
  }

  /**
   * True if rows like this one must be ignored because their number may vary. In a collection of varying growth, that
   * is every row except those seen equally often in both executions.
   */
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

  /**
   * Marks auto-increment fields as generated if they got new values. Also marks foreign keys, and fields named like
   * one, that hold those values.
   */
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

/**
 * Splits a string into words at white space, commas, semicolons and bars, none of which occur in hexadecimal or Base64.
 * Binary data stays one word, and so does a date with its time.
 */
export function wordsOf(value: PlainJson | undefined): string[] {
  return typeof value !== "string" ? [] : value.includes("\uFFFD") ? [value] : value.split(/[\s,;|]+(?!\d\d:\d\d)/);
}

export function isObject(value: PlainJson | undefined): value is Row {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Pairs each row of the shorter list with the remaining row of the other list that has the most equal fields. */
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
