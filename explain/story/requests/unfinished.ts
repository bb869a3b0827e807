/**
 * Finds writes that were not followed by their usual second write. A wrong sum or count appears in no request, so its
 * cause cannot be found by value. Instead, the rest of the run shows which writes belong together.
 */
import { type Exchange, hasEffect, idOf, shapeOf } from "./exchanges.ts";
import { groupedBy } from "../state/schemas.ts";

/**
 * A write, `first`, that lacks its usual second write. `usual` is an example of that second write from elsewhere in the
 * run.
 */
export type Unfinished = { readonly first: Exchange; readonly usual: Exchange };

/** Two writes that belong to one task are usually less than this time apart. */
const CLOSE_US = 1_000_000;
const SHAPES_MAX = 30;

/**
 * Returns the writes that lack their usual second write. `isDisturbed` reports whether a fault was near a write.
 * Without a fault, the omission is assumed to be intended.
 */
export function unfinishedIn(exchanges: readonly Exchange[], isDisturbed: (each: Exchange) => boolean): Unfinished[] {
  const shapes = [...groupedBy(exchanges.filter(hasEffect), shapeOf).values()].slice(0, SHAPES_MAX);
  const found = shapes.flatMap((firsts) =>
    shapes
      .filter((seconds) => seconds !== firsts && seconds[0]!.record.host === firsts[0]!.record.host)
      .flatMap((seconds) => {
        const answered = seconds.filter(({ response }) => response !== null);
        const left = unpaired(firsts, answered) ?? [];
        const disturbed = left.filter(isDisturbed);
        return disturbed.length * 2 > left.length ? disturbed.map((first) => ({ first, usual: answered[0]! })) : [];
      }),
  );
  return found.filter(({ first }, i) => found.findIndex((other) => other.first === first) === i);
}

/**
 * Returns the first writes that no second write follows. Returns null unless every second write pairs with its own
 * first write, in most cases shortly before it.
 */
function unpaired(firsts: readonly Exchange[], seconds: readonly Exchange[]): Exchange[] | null {
  const left = [...firsts];
  let close = 0;
  for (const second of seconds) {
    const fits = ({ at, response }: Exchange): boolean => at < second.at && response !== null;
    const same = left.findLastIndex((first) => fits(first) && idOf(first) === idOf(second));
    const index = same >= 0 ? same : left.findLastIndex(fits);
    if (index < 0) return null;
    if (second.record.timeUs - left.splice(index, 1)[0]!.record.timeUs < CLOSE_US) close++;
  }
  return close * 2 > seconds.length ? left : null;
}
