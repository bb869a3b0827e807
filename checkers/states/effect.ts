/**
 * Computes the effect of requests: their change to the stored data, with nondeterministic values ("noise") masked so
 * that two executions can be compared. A timestamp is compared by its offset from the clock, a generated value by
 * whether it is new, and a generated foreign key by the row that it references.
 */
import type { PlainJson } from "../history.ts";
import { byName, type Change, unmatched } from "./change.ts";
import { isObject, type Noise, wordsOf } from "./noise.ts";
import type { Collection, Row } from "./state.ts";
import { agree, isRefreshed, type Span, timeOf } from "./times.ts";

export type Entry = {
  readonly collection: Collection;
  readonly isAdded: boolean;
  readonly row: Row;
  /** The row as text, with generated values and timestamps masked. It is equal for rows that differ only in those. */
  readonly text: string;
  /** The row's clock-derived timestamps, in milliseconds, which are masked in `text`. */
  readonly timesMs: readonly number[];
  readonly span: Span | undefined;
};

export type Effect = readonly Entry[];

export type Masks = {
  readonly noise: Noise;
  /** True if a field is excluded from the comparison. `field` is null to ask about the whole collection. */
  readonly isIgnored: (collection: Collection, field: string | null) => boolean;
};

export type Difference = { readonly extra: Effect; readonly missing: Effect };

const LINKS_MAX = 2;

export function effectOf({ before, after, changed, span }: Change, { noise, isIgnored }: Masks): Effect {
  const old = byName(before);
  const now = byName(after);
  const oldValues = new Map<string, Set<string>>();
  const wasThere = ({ name }: Collection, place: string, value: PlainJson): boolean => {
    if (!oldValues.has(name)) {
      const found = new Set<string>();
      for (const row of old.get(name)?.rows ?? [])
        mapped(
          row,
          name,
          noise,
          (at) => noise.values.has(at),
          (each, at) => found.add(`${at} ${JSON.stringify(each)}`).size,
        );
      oldValues.set(name, found);
    }
    return oldValues.get(name)!.has(`${place} ${JSON.stringify(value)}`);
  };
  const normalized = (collection: Collection, row: Row, links: number, times: [string, number][] = []): PlainJson => {
    const isGenerated = noise.generatedIn(collection.name, row);
    return Object.entries(row).flatMap(([field, value]): PlainJson[] => {
      if (isIgnored(collection, field)) return [];
      const place = `${collection.name}.${field}`;
      const [name, key] = collection.references?.[field] ?? [];
      const target = name === undefined ? undefined : now.get(name);
      if (target !== undefined && value !== null && links > 0 && isGenerated(place)) {
        // Prefer the referenced row's old version, so that updating it does not make the rows that refer to it look
        // changed.
        const named = [...(old.get(target.name)?.rows ?? []), ...target.rows].find((each) => each[key!] === value);
        return [[field, named === undefined ? "<no row>" : normalized(target, named, links - 1)]];
      }
      const masked = mapped(value, place, noise, isGenerated, (each, at) => {
        if (each !== null && isGenerated(at))
          return wasThere(collection, at, each) ? "<old>" : "<new>".repeat(noise.countIn(at, each));
        const ms = noise.clocks.has(at) ? timeOf(each, span) : undefined;
        if (ms === undefined) return each;
        if (!noise.irregular.has(at)) times.push([at, ms]);
        return "<time>";
      });
      return [[field, masked]];
    });
  };
  return changed.flatMap(({ collection: whole, added, removed }) => {
    const entriesOf = (rows: readonly Row[], isAdded: boolean): Entry[] =>
      rows.flatMap((row) => {
        const collection = whole.lasting?.has(row) ? { ...whole, isExpiring: false } : whole;
        if (isIgnored(collection, null) || noise.isUneven(collection.name, row)) return [];
        const times: [string, number][] = [];
        const text = JSON.stringify(normalized(collection, row, LINKS_MAX, times));
        const timesMs = times.sort(([x, xMs], [y, yMs]) => (x === y ? xMs - yMs : x < y ? -1 : 1)).map(([, ms]) => ms);
        return { collection, isAdded, row, text, timesMs, span };
      });
    return unmatched(entriesOf(removed, false), entriesOf(added, true), ({ text, timesMs }) => text + timesMs).flat();
  });
}

/**
 * Returns the extra and missing row changes of `found` compared with `expected`, or null if there are none. Expiring
 * rows may be absent from `found`, and updates that only refresh timestamps are ignored.
 */
export function differenceOf(found: Effect, expected: Effect): Difference | null {
  const isSame = (x: Entry, y: Entry): boolean =>
    x.isAdded === y.isAdded && x.timesMs.every((ms, i) => agree([ms, x.span!], [y.timesMs[i]!, y.span!]));
  const [extra, missing] = unpaired(found, expected, isSame).map((rest) =>
    unpaired(
      rest.filter(({ isAdded }) => !isAdded),
      rest.filter(({ isAdded }) => isAdded),
      (old, now) => old.timesMs.every((was, i) => isRefreshed({ was, is: now.timesMs[i]! }, now.span!)),
    ).flat(),
  ) as [Entry[], Entry[]];
  const counts = ({ collection }: Entry): boolean => collection.isExpiring !== true;
  const difference = { extra: extra.filter((each) => counts(each) || each.isAdded), missing: missing.filter(counts) };
  return difference.extra.length + difference.missing.length === 0 ? null : difference;
}

/**
 * Pairs entries that have the same text and satisfy `isPair`, the earliest timestamps first. Returns the unpaired
 * entries of each list.
 */
function unpaired(left: Effect, right: Effect, isPair: (x: Entry, y: Entry) => boolean): [Entry[], Entry[]] {
  const textOf = ({ collection, text }: Entry): string => `${collection.name} ${text}`;
  const inOrder = (all: Effect): Effect => all.toSorted((x, y) => (x.timesMs[0] ?? 0) - (y.timesMs[0] ?? 0));
  const free = new Map(right.map((each) => [textOf(each), [] as Entry[]]));
  for (const each of inOrder(right)) free.get(textOf(each))!.push(each);
  const taken = new Set<Entry>();
  for (const each of inOrder(left)) {
    const others = free.get(textOf(each)) ?? [];
    const at = others.findIndex((other) => isPair(each, other));
    if (at >= 0) taken.add(each).add(others.splice(at, 1)[0]!);
  }
  return [left.filter((each) => !taken.has(each)), right.filter((each) => !taken.has(each))];
}

export function keyOf({ collection, isAdded, text }: Entry): string {
  return `${collection.name} ${isAdded} ${text}`;
}

/**
 * Returns a normalized form of a JSON value, in which `replace` is applied to each primitive, and to each list or
 * object that is generated as a whole.
 */
function mapped(
  value: PlainJson,
  place: string,
  noise: Noise,
  isGenerated: (place: string) => boolean,
  replace: (value: PlainJson, place: string) => PlainJson,
): PlainJson {
  const inner = (each: PlainJson, step: string): PlainJson => mapped(each, place + step, noise, isGenerated, replace);
  if (isGenerated(place)) return replace(value, place);
  if (Array.isArray(value)) return value.map((each) => inner(each, "[]"));
  if (noise.texts.has(place) && wordsOf(value).length > 1) return wordsOf(value).map((word, i) => inner(word, `#${i}`));
  if (!isObject(value)) return replace(value, place);
  const hasNoisyKeys = noise.keys.has(place);
  return Object.entries(value)
    .map(([key, each]) => (hasNoisyKeys ? (["*", each] as const) : ([key, each] as const)))
    .map(([key, each]) => JSON.stringify([key, inner(each, `.${key}`)]))
    .sort((x, y) => (x < y ? -1 : 1))
    .join();
}
