/**
 * Learns which values of an application's data are generated, such as keys, tokens and salts, from two executions of
 * the same requests. A place is a collection and a path in its rows: "users.settings.devices[].id".
 */
import type { PlainJson } from "../history.ts";
import { type Change, changeOf } from "./change.ts";
import type { Row } from "./state.ts";

/** Pairing more rows by likeness would take too long, so they are paired in order. */
const PAIRED_MAX = 200;

export class Noise {
  readonly values: Set<string> = new Set();
  /** The places of objects whose keys are generated. Their values have the place "….*". */
  readonly keys: Set<string> = new Set();
  /** The collections in which equal requests change different numbers of rows. */
  readonly collections: Set<string> = new Set();

  learn(one: Change, other: Change): void {
    this.#learnCounters(one);
    // If the earlier requests were replayed in between, the rows that a foreign key names have noise of their own.
    for (const { collection, added, removed } of changeOf(one.before, other.before).changed)
      for (const [x, y] of paired(removed, added)) this.#compare(x, y, collection.name);
    for (const name of new Set([...one.changed, ...other.changed].map(({ collection }) => collection.name))) {
      const [left, right] = [one, other].map(({ changed }) => changed.find((each) => each.collection.name === name));
      const growthOf = (each: typeof left): number => (each?.added.length ?? 0) - (each?.removed.length ?? 0);
      if (growthOf(left) !== growthOf(right) && (left ?? right)!.collection.isExpiring !== true)
        this.collections.add(name);
      for (const side of ["added", "removed"] as const)
        for (const [x, y] of paired(left?.[side] ?? [], right?.[side] ?? [])) this.#compare(x, y, name);
    }
  }

  /** The new values of counters are generated, also where a reference, or a field named like one, holds them. */
  #learnCounters({ changed }: Change): void {
    for (const { collection, added, removed } of changed) {
      const { name, counter } = collection;
      if (counter === undefined) continue;
      const fresh = new Set(added.map((row) => String(row[counter])));
      for (const row of removed) fresh.delete(String(row[counter]));
      if (fresh.size > 0) this.values.add(`${name}.${counter}`);
      for (const other of changed)
        for (const [field, value] of other.added.flatMap((row) => Object.entries(row))) {
          const target = other.collection.references?.[field]?.[0];
          const refers = target === undefined ? /(?:_id|Id)\]?$/.test(field) : target === name;
          if (refers && fresh.has(String(value))) this.values.add(`${other.collection.name}.${field}`);
        }
    }
  }

  #compare(x: PlainJson | undefined, y: PlainJson | undefined, place: string): void {
    if (x === y) return;
    if (Array.isArray(x) && Array.isArray(y) && x.length === y.length) {
      for (const [i, each] of x.entries()) this.#compare(each, y[i], `${place}[]`);
    } else if (isObject(x) && isObject(y) && Object.keys(x).length === Object.keys(y).length) {
      const [own, others] = [Object.keys(x), Object.keys(y)];
      if (own.some((key) => !Object.hasOwn(y, key))) this.keys.add(place);
      for (const [i, key] of own.entries())
        if (this.keys.has(place)) this.#compare(x[key], y[others[i]!], `${place}.*`);
        else this.#compare(x[key], y[key], `${place}.${key}`);
    } else this.values.add(place);
  }
}

export function isObject(value: PlainJson | undefined): value is Row {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Each row with the one that has the most fields in common with it. */
function paired(left: readonly Row[], right: readonly Row[]): [Row, Row][] {
  const rest = [...right];
  return left.slice(0, right.length).map((row) => {
    const likeness = (other: Row): number =>
      Object.keys(row).filter((field) => JSON.stringify(row[field]) === JSON.stringify(other[field])).length;
    const scores = right.length > PAIRED_MAX ? [0] : rest.map(likeness);
    return [row, rest.splice(scores.indexOf(Math.max(...scores)), 1)[0]!];
  });
}
