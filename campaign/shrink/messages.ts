/**
 * A shrinking pass that replaces a network fault with the individual messages that it dropped or delayed: a partition
 * becomes "this append is lost". It runs last, because a choice identifies a packet by its number on its link, which
 * any other removal would change.
 */
import type { WholeInput } from "../../run/resolve.ts";
import { type Attempt, type Pass, removing, type Then } from "./attempts.ts";
import type { Failing } from "./failing.ts";

const PART = "messages";
/**
 * Maximum number of individual messages that may replace one fault. With more, the fault is the simpler explanation.
 */
const MESSAGES_MAX = 2;
/**
 * Stop splitting the messages at this many pieces. If all pieces are needed, finer removals will not leave just a few.
 */
const PIECES_MAX = 4 * MESSAGES_MAX;

const fewerChoices = removing(
  PART,
  ({ input }) => input.choices.length,
  ({ input }, from, to) => ({ ...input, choices: input.choices.toSpliced(from, to - from) }),
  PIECES_MAX,
);

export const singleMessages: Pass = (failing, then) => replaceFrom(failing, failing.input.plan.faults.length - 1, then);

/**
 * Tries to replace each fault with its messages, from index `place` downwards, so that the remaining indexes stay
 * valid.
 */
function replaceFrom(failing: Failing, place: number, then: Then): Attempt | null {
  if (place < 0) return then(failing);
  const goOn = (found: Failing | null): Attempt | null => replaceFrom(found ?? failing, place - 1, then);
  const input = withFatesOf(failing, place);
  if (input === null) return goOn(null);
  // Mark these attempts as intermediate steps. The run is simpler than the one with the fault only once few messages
  // remain.
  const detour = (attempt: Attempt | null, left: Failing): Attempt | null => {
    if (attempt !== null)
      return { ...attempt, isDetour: true, next: (found) => detour(attempt.next(found), found ?? left) };
    const isFew = left.input.choices.length - failing.input.choices.length <= MESSAGES_MAX;
    return isFew ? { part: PART, input: left.input, next: goOn } : goOn(null);
  };
  const thinOut = (found: Failing): Attempt | null =>
    detour(
      fewerChoices(found, () => null),
      found,
    );
  return { part: PART, input, isDetour: true, next: (found) => (found === null ? goOn(null) : thinOut(found)) };
}

/**
 * Returns the input with the fault at index `place` replaced by choices for the packets that it dropped or delayed.
 * Returns null if it affected no packets, or too many.
 */
function withFatesOf({ input, details }: Failing, place: number): WholeInput | null {
  const fates = details.fates?.find(({ fault }) => fault === place);
  if (fates === undefined) return null;
  const choices = new Map([...input.choices, ...fates.choices].map((choice) => [choice.at, choice]));
  const plan = { ...input.plan, faults: input.plan.faults.toSpliced(place, 1) };
  return { ...input, plan, choices: [...choices.values()] };
}
