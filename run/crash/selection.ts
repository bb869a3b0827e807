/**
 * Chooses the crashes to try at one crash point. A crash is a list of what happens to each unsynced item in a power
 * loss, or null for a kill.
 */
import { type CrashStates, type Fates, KEPT, LOST } from "../../sim/disk/crash-states.ts";
import type { Random } from "../../sim/random.ts";

/**
 * Minimum quota at which a selection starts with the three fixed crashes: a kill, all lost, and all kept. In a smaller
 * quota they would displace the random ones.
 */
const FIXED_FROM = 6;
const KEEP_PERCENTS = [0, 25, 50, 75, 90, 100];
const TEAR_PERCENT = 10;

/**
 * Yields every crash at a point: a kill (null), and then each power loss. If nothing is unsynced, a power loss equals a
 * kill, and is omitted.
 */
export function* allCrashes(states: CrashStates, hasPowerLoss: boolean): Generator<Fates | null> {
  yield null;
  if (hasPowerLoss && states.unsynced.length > 0) yield* states.all();
}

/** Returns the number of crashes, or `max + 1` if there are more than `max`. */
export function countCrashes(crashes: Iterable<unknown>, max: number): number {
  let count = 0;
  for (const _ of crashes) if (++count > max) break;
  return count;
}

/**
 * Yields crashes endlessly, possibly with repetitions. With a large enough quota it starts with a kill, everything
 * lost, and everything kept. Then it alternates between a state in which one item is lost or torn, and a random state.
 */
export function* selectCrashes(states: CrashStates, quota: number, random: Random): Generator<Fates | null> {
  const { unsynced } = states;
  const kept = unsynced.map(() => KEPT);
  if (quota >= FIXED_FROM || random.below(4) === 0) yield null;
  if (quota >= FIXED_FROM) yield* [states.possible(unsynced.map(({ fates }) => Math.min(LOST, fates - 1))), kept];
  const singles = unsynced.flatMap(({ fates }, i) => Array.from({ length: fates - 1 }, (_, j) => [i, j + 1] as const));
  const shuffled = random.shuffle(singles);
  for (let turn = random.below(2); ; turn++) {
    const single = turn % 2 === 0 ? shuffled.pop() : undefined;
    yield states.possible(single === undefined ? drawFates(states, random) : kept.with(...single));
  }
}

/**
 * Draws a random outcome of a power loss. As in the simulator, all directory changes share one probability of being
 * kept, and so do all sectors of a file.
 */
function drawFates({ unsynced }: CrashStates, random: Random): Fates {
  let keepPercent = random.pick(KEEP_PERCENTS);
  return unsynced.map(({ kind, fates }) => {
    if (kind === "length") {
      keepPercent = random.pick(KEEP_PERCENTS);
      return random.below(2) === 0 ? KEPT : random.below(fates);
    }
    if (kind === "sector" && random.below(100) < TEAR_PERCENT) return random.between(LOST + 1, fates - 1);
    return random.below(100) < keepPercent ? KEPT : LOST;
  });
}
