/**
 * Computes the rows that differ between two states of an application's data. An updated row counts as both removed and
 * added.
 */
import type { Collection, Row, State } from "./state.ts";
import type { Span } from "./times.ts";

export type Changed = {
  readonly collection: Collection;
  readonly added: readonly Row[];
  readonly removed: readonly Row[];
};

export type Change = {
  readonly before: State;
  readonly after: State;
  readonly changed: readonly Changed[];
  readonly span?: Span | undefined;
};

const texts = new WeakMap<Row, string>();

export function changeOf(before: State, after: State, span?: Span): Change {
  const old = byName(before);
  const now = byName(after);
  const changed = [...new Set([...old.keys(), ...now.keys()])].flatMap((name): Changed[] => {
    const was = old.get(name);
    const is = now.get(name);
    if (was === is) return [];
    const [added, removed] = unmatched(is?.rows ?? [], was?.rows ?? [], textOf);
    return added.length + removed.length === 0 ? [] : [{ collection: (is ?? was)!, added, removed }];
  });
  return { before, after, changed, span };
}

export function byName(state: State): ReadonlyMap<string, Collection> {
  return new Map(state.map((collection) => [collection.name, collection]));
}

/** Returns the old and the new version of each updated row, matched by the collection's key. */
export function updatesOf({ collection: { key = [] }, added, removed }: Changed): [was: Row, is: Row][] {
  const keyOf = (row: Row): string => JSON.stringify(key.map((field) => row[field]));
  const old = new Map(removed.map((row) => [keyOf(row), row]));
  return added.flatMap((row): [Row, Row][] => (old.has(keyOf(row)) ? [[old.get(keyOf(row))!, row]] : []));
}

/** Returns the items that only `left` has and those that only `right` has, treating both as multisets. */
export function unmatched<T>(left: readonly T[], right: readonly T[], keyOf: (item: T) => string): [T[], T[]] {
  const without = (all: readonly T[], others: readonly T[]): T[] => {
    const counts = new Map<string, number>();
    for (const key of others.map(keyOf)) counts.set(key, (counts.get(key) ?? 0) + 1);
    return all.filter((item) => {
      const count = counts.get(keyOf(item)) ?? 0;
      counts.set(keyOf(item), count - 1);
      return count <= 0;
    });
  };
  return [without(left, right), without(right, left)];
}

function textOf(row: Row): string {
  if (!texts.has(row)) texts.set(row, JSON.stringify(row));
  return texts.get(row)!;
}
