/**
 * A shrinking pass that removes faults which only shift the timing. Such a fault survives the other passes if the failure
 * depends on its schedule, so this pass looks for the failure without the fault under other schedules.
 */
import type { WholeInput } from "../../run/resolve.ts";
import { type Attempt, type Pass, replacing } from "./attempts.ts";
import { costOf } from "./cost.ts";
import { type Failing, withFaults } from "./failing.ts";

/**
 * The number of other random schedules under which the unchanged run is tried first. If it fails under all of them, its
 * failure does not depend on timing, and the earlier passes have already removed every needless fault.
 */
const CONTROLS = 2;
/** The number of schedules under which each fault's removal is tried, as far as `COST_MAX` allows. */
const SCHEDULES = { min: 4, max: 24 };
/** The limit on the total cost of all attempts to remove a fault under other schedules, in simulated events. */
const COST_MAX = 60_000;
/** A run with more faults than this is still far from its smallest form, and is left to the other passes. */
const FAULTS_MAX = 6;
/**
 * For successive attempts, the fraction of the run's events that keep their original random draws. Only the rest of the
 * run is reseeded, because a rare failure may need the original beginning.
 */
const KEPT_SHARES = [0, 0, 1 / 2, 0, 0, 7 / 8];

/**
 * Returns the input with new random draws after its first `keptEvents` events. `number` selects the new seed, which is
 * one of those that `explain` uses for its reruns.
 */
function withSchedule(input: WholeInput, number: number, keptEvents: number): WholeInput {
  const own = { atEvent: 1 + Math.floor(keptEvents), seed: `future/${number}` };
  return { ...input, reseeds: [...input.reseeds.filter(({ atEvent }) => atEvent < own.atEvent), own] };
}

const removals = replacing(
  "needless faults",
  ({ input }) => input.plan.faults.length,
  ({ input, details: { result } }, place) => {
    const { faults } = input.plan;
    const affordable = Math.floor(COST_MAX / costOf(result) / faults.length);
    const without = withFaults(input, faults.toSpliced(place, 1));
    return Array.from({ length: Math.max(SCHEDULES.min, Math.min(SCHEDULES.max, affordable)) }, (_, i) =>
      withSchedule(without, i, KEPT_SHARES[i % KEPT_SHARES.length]! * result.events),
    );
  },
);

/**
 * Returns the shrinking pass that removes faults which only shift the timing. If the pass has removed a fault, it
 * continues with `afterwards`.
 */
export function needlessFaults(afterwards: Pass): Pass {
  return (failing, then) => {
    const removed = (left: Failing): Attempt | null => (left === failing ? then(left) : afterwards(left, then));
    const control = (number: number): Attempt | null =>
      number === CONTROLS
        ? then(failing)
        : {
            part: "needless faults",
            input: withSchedule(failing.input, number, 0),
            isDetour: true,
            next: (found) => (found === null ? removals(failing, removed) : control(number + 1)),
          };
    const { length } = failing.input.plan.faults;
    return length === 0 || length > FAULTS_MAX ? then(failing) : control(0);
  };
}
