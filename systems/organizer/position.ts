/**
 * Fractional positions that order sibling notes. A new position fits between any two others, so placing a note never
 * moves its neighbours.
 */

/** A note's sort key among its siblings. Positions are compared lexicographically. */
export type Position = readonly number[];
/**
 * The suffix that makes a position unique: a positive random number chosen at each boot, and a counter of the positions
 * created in that boot.
 */
export type Ending = readonly [salt: number, count: number];

export function comparePositions(a: Position, b: Position): number {
  const i = sharedLength(a, b);
  return i < a.length && i < b.length ? a[i]! - b[i]! : a.length - b.length;
}

/**
 * Returns a position between `low` and `high`, where undefined means the start or end of the list. A device's first
 * appended note is placed a random gap (its salt) after the last note, so that notes which two devices append
 * concurrently do not interleave.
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
