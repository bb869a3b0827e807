/**
 * Dense position identifiers for list elements. An identifier never changes, and a new one can always be created
 * between any two.
 *
 * An identifier is a path of levels (digit, actor, counter). Paths are compared level by level: digits as integers,
 * then actors by name, then counters. A path sorts before its own extensions. The last level holds the element's dot,
 * so identifiers are unique. A new identifier goes on the lower neighbour's level if the digits leave a gap, and
 * otherwise extends the lower neighbour's path. See Weiss, Urso, Molli 2009, "Logoot". Digits grow in both directions
 * from 0, so continued typing does not lengthen paths.
 *
 * (Before commit 1d386d4, rust-crdt ordered a path and its extension the wrong way round, so an insert could land
 * outside its neighbours.)
 */
import { compareText } from "../../kit/text.ts";
import type { Actor } from "../causal/clock.ts";
import { CrdtError, violation } from "../violation.ts";

/**
 * A position identifier as a flat array of its levels: digit, actor number, counter, digit, actor number, counter, …
 */
export type Path = readonly number[];
export type Level = { readonly digit: number; readonly actor: Actor; readonly counter: number };

/** The number of array entries that one level takes in a `Path`: digit, actor number and counter. */
export const LEVEL = 3;
const DIGIT_MAGNITUDE_MAX = 4_503_599_627_370_495; // 2^52 - 1, the largest magnitude of an encoded signed integer.

/** Compares two paths whose actor numbers index the same table of names. */
export function comparePaths(a: Path, b: Path, names: readonly Actor[]): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i += LEVEL) {
    const order = compareLevels(a[i]!, a[i + 1]!, a[i + 2]!, b[i]!, b[i + 1]!, b[i + 2]!, names);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

export function compareLevels(
  digitA: number,
  actorA: number,
  counterA: number,
  digitB: number,
  actorB: number,
  counterB: number,
  names: readonly Actor[],
): number {
  if (digitA !== digitB) return digitA - digitB;
  if (actorA !== actorB) return compareText(names[actorA]!, names[actorB]!);
  return counterA - counterB;
}

export type Place = { readonly prefix: Path; readonly digit: number };
export type Gap = {
  readonly low: Path | null;
  readonly high: Path | null;
  /** The number of elements to insert into the gap. */
  readonly count: number;
  /**
   * The current Lamport time if elements may have been deleted from this gap, and otherwise null. Other writers may
   * still be typing after the deleted elements. To avoid interleaving with them, the new run goes directly after `low`,
   * with a digit that is lower the later this time is.
   */
  readonly deletionGapTime: number | null;
  /**
   * True if the writer is inserting directly after its own last element. The new identifiers then stay on that
   * element's level.
   */
  readonly continuesOwnRun: boolean;
};

/**
 * The range of digits reserved for each Lamport time, 2^16, when inserting into a gap that had deletions. A run can
 * grow this long before it reaches the digits of an earlier writer.
 */
const RUN_DIGITS = 65_536;

/**
 * Returns the prefix and first digit for `count` new elements between the identifiers `low` and `high`. A null `low` is
 * the start of the list, and a null `high` is its end. Throws CrdtError "out-of-range" if the digits run out, after
 * about 2^52 insertions on one side.
 */
export function placeBetween(gap: Gap): Place {
  const place = findPlace(gap);
  if (Math.abs(place.digit) + gap.count <= DIGIT_MAGNITUDE_MAX) return place;
  throw new CrdtError(violation("out-of-range", `the digits of an identifier are used up at ${place.digit}.`));
}

function findPlace({ low, high, count, deletionGapTime, continuesOwnRun }: Gap): Place {
  const below = deletionGapTime === null ? 0 : -deletionGapTime * RUN_DIGITS;
  if (low === null) return { prefix: [], digit: high === null ? below : Math.min(below, high[0]! - count) };
  const shared = high === null ? 0 : sharedLength(low, high);
  if (high !== null && shared === low.length) return { prefix: low, digit: Math.min(below, high[shared]! - count) };
  if (deletionGapTime !== null) return { prefix: low, digit: below };
  const last = low.length - LEVEL;
  if (continuesOwnRun && (shared < last || high === null)) return { prefix: low.slice(0, last), digit: low[last]! + 1 };
  if (high === null) return { prefix: [], digit: low[0]! + 1 };
  if (high[shared]! - low[shared]! > count) return { prefix: low.slice(0, shared), digit: low[shared]! + 1 };
  const next = shared + LEVEL;
  if (next < low.length) return { prefix: low.slice(0, next), digit: low[next]! + 1 };
  return { prefix: low, digit: 0 };
}

/** Returns the length of the common prefix of two paths, in array entries. Only whole levels count. */
export function sharedLength(a: Path, b: Path): number {
  const length = Math.min(a.length, b.length);
  let i = 0;
  while (i < length && a[i] === b[i] && a[i + 1] === b[i + 1] && a[i + 2] === b[i + 2]) i += LEVEL;
  return i;
}
