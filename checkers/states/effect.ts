/**
 * The effect of requests: their change without noise, so that two executions can be compared. A time keeps only that
 * it is not null, a generated value whether it is new, and a generated foreign key the row that it names.
 */
import type { PlainJson } from "../history.ts";
import { byName, type Change, unmatched } from "./change.ts";
import { isObject, type Noise } from "./noise.ts";
import type { Collection, Row } from "./state.ts";

export type Entry = {
  readonly collection: Collection;
  readonly isAdded: boolean;
  readonly row: Row;
  /** Equal for rows that differ only in noise. */
  readonly text: string;
};

export type Effect = readonly Entry[];

export type Masks = {
  readonly noise: Noise;
  /** Numbers near this are times, in seconds or milliseconds. */
  readonly nowMs: number;
  /** `field` is null for the whole collection. */
  readonly isIgnored: (collection: Collection, field: string | null) => boolean;
};

export type Difference = { readonly extra: Effect; readonly missing: Effect };

const TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;
const NEAR_MS = 400 * 86_400_000;
const LINKS_MAX = 2;

export function effectOf({ before, after, changed }: Change, { noise, nowMs, isIgnored }: Masks): Effect {
  const [old, now] = [byName(before), byName(after)];
  const oldValues = new Map<string, Set<string>>();
  const wasThere = ({ name }: Collection, place: string, value: PlainJson): boolean => {
    if (!oldValues.has(name)) {
      const found = new Set<string>();
      for (const row of old.get(name)?.rows ?? [])
        mapped(row, name, noise, (each, at) => found.add(`${at} ${JSON.stringify(each)}`).size);
      oldValues.set(name, found);
    }
    return oldValues.get(name)!.has(`${place} ${JSON.stringify(value)}`);
  };
  const normalized = (collection: Collection, row: Row, links: number): PlainJson =>
    Object.entries(row).flatMap(([field, value]): PlainJson[] => {
      if (isIgnored(collection, field)) return [];
      const place = `${collection.name}.${field}`;
      const [name, key] = collection.references?.[field] ?? [];
      const target = name === undefined ? undefined : now.get(name);
      if (target !== undefined && value !== null && links > 0 && noise.values.has(place)) {
        // An old row is named by what it was, so that its update does not change those that refer to it.
        const named = [...(old.get(target.name)?.rows ?? []), ...target.rows].find((each) => each[key!] === value);
        return [[field, named === undefined ? "<no row>" : normalized(target, named, links - 1)]];
      }
      const masked = mapped(value, place, noise, (each, at) => {
        if (isTime(each, nowMs)) return "<time>";
        if (each === null || !noise.values.has(at)) return each;
        return wasThere(collection, at, each) ? "<old>" : "<new>";
      });
      return [[field, masked]];
    });
  return changed.flatMap(({ collection, added, removed }) => {
    if (noise.collections.has(collection.name) || isIgnored(collection, null)) return [];
    const entriesOf = (rows: readonly Row[], isAdded: boolean): Entry[] =>
      rows.map((row) => ({ collection, isAdded, row, text: JSON.stringify(normalized(collection, row, LINKS_MAX)) }));
    return unmatched(entriesOf(removed, false), entriesOf(added, true), ({ text }) => text).flat();
  });
}

/** Null if `found` is as `expected`. Rows that expire may be absent from it. */
export function differenceOf(found: Effect, expected: Effect): Difference | null {
  const [extra, missing] = unmatched(found, expected, keyOf);
  const counts = ({ collection }: Entry): boolean => collection.isExpiring !== true;
  const difference = { extra: extra.filter((each) => counts(each) || each.isAdded), missing: missing.filter(counts) };
  return difference.extra.length + difference.missing.length === 0 ? null : difference;
}

export function keyOf({ collection, isAdded, text }: Entry): string {
  return `${collection.name} ${isAdded} ${text}`;
}

/** Replaces each plain value, and each list or object that is noise as a whole. */
function mapped(
  value: PlainJson,
  place: string,
  noise: Noise,
  replace: (value: PlainJson, place: string) => PlainJson,
): PlainJson {
  if (noise.values.has(place)) return replace(value, place);
  if (Array.isArray(value)) return value.map((each) => mapped(each, `${place}[]`, noise, replace));
  if (!isObject(value)) return replace(value, place);
  const hasNoisyKeys = noise.keys.has(place);
  return Object.entries(value)
    .map(([key, each]) => (hasNoisyKeys ? (["*", each] as const) : ([key, each] as const)))
    .map(([key, each]) => JSON.stringify([key, mapped(each, `${place}.${key}`, noise, replace)]))
    .sort((x, y) => (x < y ? -1 : 1))
    .join();
}

function isTime(value: PlainJson, nowMs: number): boolean {
  if (typeof value === "string" && TIME.test(value)) return true;
  const number = typeof value === "string" || typeof value === "number" ? Number(value) : Number.NaN;
  return Math.abs(number - nowMs) < NEAR_MS || Math.abs(number * 1000 - nowMs) < NEAR_MS;
}
