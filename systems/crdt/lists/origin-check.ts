/** Validates the decoded runs of a Fugue or RGA list, without building the list's tree and index. */
import type { RunPlace } from "./origin-run.ts";

/**
 * An index for finding the run that contains a list element. All elements are numbered from 0, by actor and then by
 * counter. `starts` has the number of each actor's first element, followed by the total. `keys` is sorted, and has one
 * key for each run: `firstElementNumber * runCount + runPosition`.
 */
type Lookup = { readonly starts: readonly number[]; readonly keys: Float64Array };

/** Returns a description of the first problem in runs that are in document order, or null if there is none. */
export function checkRuns(runs: readonly RunPlace[], actorCount: number): string | null {
  const starts = startsOf(runs, actorCount);
  if (!Number.isSafeInteger((starts[actorCount]! + 1) * runs.length)) return "a list has too many elements";
  const keys = keysOf(runs, starts).sort();
  if (hasGap(runs, keys)) return "the elements of an actor have a gap or an overlap";
  return checkOrigins(runs, { starts, keys });
}

function startsOf(runs: readonly RunPlace[], actorCount: number): number[] {
  const starts = new Array<number>(actorCount + 1).fill(0);
  for (let i = 0; i < runs.length; i++) starts[runs[i]!.actor + 1]! += runs[i]!.length;
  for (let actor = 0; actor < actorCount; actor++) starts[actor + 1]! += starts[actor]!;
  return starts;
}

/**
 * Returns a sort key for each run: `firstElementNumber * runCount + runPosition`. A run that extends beyond its actor's
 * elements gets a negative key, which `hasGap` rejects.
 */
function keysOf(runs: readonly RunPlace[], starts: readonly number[]): Float64Array {
  const keys = new Float64Array(runs.length);
  for (let i = 0; i < runs.length; i++) {
    const { actor, counter, length } = runs[i]!;
    const first = starts[actor]! + counter - 1;
    keys[i] = first + length > starts[actor + 1]! ? -1 : first * runs.length + i;
  }
  return keys;
}

function hasGap(runs: readonly RunPlace[], keys: Float64Array): boolean {
  for (let i = 0, next = 0; i < keys.length; i++) {
    const position = keys[i]! - next * keys.length;
    if (position < 0 || position >= keys.length) return true;
    next += runs[position]!.length;
  }
  return false;
}

function checkOrigins(runs: readonly RunPlace[], lookup: Lookup): string | null {
  for (let i = 0; i < runs.length; i++) {
    const { leftActor, leftCounter, rightActor, rightCounter } = runs[i]!;
    const left = leftActor < 0 ? -1 : positionOf(lookup, leftActor, leftCounter);
    const right = rightActor < 0 ? runs.length : positionOf(lookup, rightActor, rightCounter);
    if (left === null || right === null) return "a run refers to a missing neighbour";
    if (left >= i) return "a run comes before its left neighbour";
    if (right <= i) return "a run comes after its right neighbour";
  }
  return null;
}

/** Returns the position of the run that contains an element, or null if there is no such element. */
function positionOf({ starts, keys }: Lookup, actor: number, counter: number): number | null {
  const end = starts[actor]! + counter;
  if (counter < 1 || end > starts[actor + 1]!) return null;
  const bound = end * keys.length;
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < bound) low = middle + 1;
    else high = middle;
  }
  return keys[low - 1]! % keys.length;
}
