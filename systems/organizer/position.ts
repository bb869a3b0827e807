/** The order of siblings. A new position fits between any two others, so placing a note never moves its neighbours. */

/** Compared element by element. */
export type Position = readonly number[];
/** Makes a position unique: a positive random number for each boot, and a count of that boot's positions. */
export type Ending = readonly [salt: number, count: number];

export function comparePositions(a: Position, b: Position): number {
  const i = sharedLength(a, b);
  return i < a.length && i < b.length ? a[i]! - b[i]! : a.length - b.length;
}

/**
 * A position after `low` and before `high`; undefined stands for an end of the list. A run of appended notes starts at
 * a distance of the salt, so that the runs of two devices do not interleave.
 */
export function positionBetween(low: Position | undefined, high: Position | undefined, ending: Ending): Position {
  const [salt] = ending;
  if (low === undefined) return [high === undefined ? salt : high[0]! - 1, ...ending];
  if (high === undefined) return [low[0]! + (low.at(-2) === salt ? 1 : salt), ...ending];
  const i = sharedLength(low, high);
  if (i === low.length) return [...low, (high[i] ?? 0) - 1, ...ending];
  if (high[i]! - low[i]! > 1) return [...low.slice(0, i), low[i]! + 1, ...ending];
  return [...low.slice(0, i + 1), (low[i + 1] ?? 0) + 1, ...ending];
}

function sharedLength(a: Position, b: Position): number {
  let i = 0;
  while (i < a.length && a[i] === b[i]) i += 1;
  return i;
}
