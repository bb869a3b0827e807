/**
 * `Contents` is the set of updates that a replica holds, as intervals of counters for each actor (writer). All CRDT
 * checkers use this representation.
 *
 * An update has the permanent id (actor, counter). The recorder assigns these ids, so they need not be the dots of the
 * type under test. In JSON, { "n1.1": 12, "n2.1": [1, 3, 5, 9] } holds updates 1 to 12 of n1.1, and 1 to 3 and 5 to 9
 * of n2.1.
 */
import { HistoryError, type PlainJson, show } from "../history.ts";

export type UpdateId = { readonly actor: string; readonly counter: number };

/**
 * A set of updates. For each actor, it has ascending, non-adjacent intervals of counters as [low, high, low, high, …].
 */
export type Contents = ReadonlyMap<string, readonly number[]>;

/**
 * The folder of a replica's journal. If a violation lists this folder in `about`, the explanation of the failure shows
 * the last changes of the folder's files.
 */
export const FOLDER = "/crdt/";

const NAMES_MAX = 32;

/**
 * Parses a set of updates from JSON: for each actor, a count or a list of interval bounds. Throws HistoryError if the
 * JSON is malformed.
 */
export function parseContents(json: PlainJson): Contents {
  if (json === null || typeof json !== "object" || Array.isArray(json)) throw malformed(json);
  const contents = new Map<string, readonly number[]>();
  for (const [actor, held] of Object.entries(json)) {
    const intervals: PlainJson[] = typeof held === "number" ? [1, held] : Array.isArray(held) ? [...held] : [];
    if (intervals.length === 0 || intervals.length % 2 !== 0) throw malformed(json);
    let before = -1;
    intervals.forEach((bound, i) => {
      const least = i % 2 === 1 ? before : before + 2;
      if (typeof bound !== "number" || !Number.isSafeInteger(bound) || bound < Math.max(1, least))
        throw malformed(json);
      before = bound;
    });
    contents.set(actor, intervals as number[]);
  }
  return contents;
}

function malformed(json: PlainJson): HistoryError {
  return new HistoryError(0, "counters or ascending intervals by actor", show(json));
}

export function holds(contents: Contents, id: UpdateId): boolean {
  const intervals = contents.get(id.actor);
  if (intervals === undefined) return false;
  for (let i = 0; i < intervals.length; i += 2) {
    if (id.counter <= intervals[i + 1]!) return id.counter >= intervals[i]!;
  }
  return false;
}

/** True if every update of `part` is also in `whole`. */
export function covers(whole: Contents, part: Contents): boolean {
  return firstMissing(whole, part) === null;
}

/** Returns an update of `part` that `whole` lacks, or null if `whole` has them all. */
export function firstMissing(whole: Contents, part: Contents): UpdateId | null {
  for (const [actor, intervals] of part) {
    const mine = whole.get(actor) ?? [];
    let j = 0;
    for (let i = 0; i < intervals.length; i += 2) {
      const low = intervals[i]!;
      const high = intervals[i + 1]!;
      while (j < mine.length && mine[j + 1]! < low) j += 2;
      if (j >= mine.length || mine[j]! > low) return { actor, counter: low };
      // Intervals are never adjacent, so if this interval of `whole` ends before `high`, the next counter is missing.
      if (mine[j + 1]! < high) return { actor, counter: mine[j + 1]! + 1 };
    }
  }
  return null;
}

/** Adds all updates of `other` to `contents`, in place. */
export function uniteInto(contents: Map<string, readonly number[]>, other: Contents): void {
  for (const [actor, intervals] of other) {
    const mine = contents.get(actor);
    if (mine === undefined) contents.set(actor, intervals);
    else if (mine.length === 2 && intervals.length === 2 && mine[0] === intervals[0]) {
      if (intervals[1]! > mine[1]!) contents.set(actor, intervals);
    } else contents.set(actor, uniteIntervals(mine, intervals));
  }
}

function uniteIntervals(a: readonly number[], b: readonly number[]): number[] {
  const pairs: [number, number][] = [];
  for (const list of [a, b]) for (let i = 0; i < list.length; i += 2) pairs.push([list[i]!, list[i + 1]!]);
  pairs.sort((x, y) => x[0] - y[0] || x[1] - y[1]);
  const result: number[] = [];
  for (const [low, high] of pairs) {
    const end = result.length - 1;
    if (end > 0 && low <= result[end]! + 1) result[end] = Math.max(result[end]!, high);
    else result.push(low, high);
  }
  return result;
}

/** A canonical string for the contents, independent of the order of actors. */
export function keyOfContents(contents: Contents): string {
  const names = [...contents.keys()].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  return names.map((actor) => `${actor}:${contents.get(actor)!.join()}`).join(" ");
}

/** Formats a set of updates for a message, such as "n1#1/1-3 n2#1/1". */
export function describeContents(contents: Contents): string {
  const ranges = [...contents].flatMap(([actor, bounds]) =>
    bounds.flatMap((low, i) =>
      i % 2 === 1 ? [] : [`${actor}/${low}${bounds[i + 1] === low ? "" : `-${bounds[i + 1]}`}`],
    ),
  );
  return ranges.sort((a, b) => (a < b ? -1 : 1)).join(" ") || "no updates";
}

/** Returns the ids of up to `NAMES_MAX` updates from each actor's last interval, newest first, as "actor/counter". */
export function namesOf(contents: Contents): string[] {
  return [...contents].flatMap(([actor, bounds]) => {
    const [low = 1, high = 0] = bounds.slice(-2);
    return Array.from({ length: Math.min(high - low + 1, NAMES_MAX) }, (_, i) => nameOf({ actor, counter: high - i }));
  });
}

export function sizeOfContents(contents: Contents): number {
  let size = 0;
  for (const intervals of contents.values()) {
    for (let i = 0; i < intervals.length; i += 2) size += intervals[i + 1]! - intervals[i]! + 1;
  }
  return size;
}

export function nameOf(id: UpdateId): string {
  return `${id.actor}/${id.counter}`;
}
