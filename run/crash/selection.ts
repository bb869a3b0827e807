/** Chooses the crashes to try at one crash point. Null stands for a kill. */
import { type CrashStates, type Fates, KEPT, LOST } from "../../sim/disk/crash-states.ts";
import type { Random } from "../../sim/random.ts";

/** With fewer crashes than this, the fixed ones would displace all others. */
const FIXED_FROM = 6;
const KEEP_PERCENTS = [0, 25, 50, 75, 90, 100];
const TEAR_PERCENT = 10;

/** If nothing is unsynced, a power loss equals a kill. */
export function* allCrashes(states: CrashStates, hasPowerLoss: boolean): Generator<Fates | null> {
  yield null;
  if (hasPowerLoss && states.unsynced.length > 0) yield* states.all();
}

/** The number of crashes, or `max + 1` if it is greater than `max`. */
export function countCrashes(crashes: Iterable<unknown>, max: number): number {
  let count = 0;
  for (const _ of crashes) if (++count > max) break;
  return count;
}

/**
 * Endless, with repetitions: a kill, everything lost, everything kept; then alternately a state in which one item is
 * lost or torn, and a random state.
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

/** As in a simulated power loss, the names share one probability of being kept, and so do the sectors of a file. */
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
