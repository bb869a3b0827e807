/**
 * Combinators that build the shrinker's sequence of attempts, each of which is a smaller input to try. The next attempt
 * depends only on the outcome of the previous one, so the sequence is the same with any number of workers. Extra
 * workers run ahead speculatively, assuming that each attempt will be rejected.
 */
import { createHash } from "node:crypto";
import type { WholeInput } from "../../run/resolve.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { Random } from "../../sim/random.ts";
import { hashJson } from "../failures/repro.ts";
import { type Failing, partsOf } from "./failing.ts";
import { withUnresolvedTargets } from "./plans.ts";
import type { Stage } from "./stages.ts";

export type Attempt = {
  /** The part of the input that this attempt makes smaller, such as "faults" or "operations". */
  readonly part: string;
  readonly input: WholeInput;
  /**
   * True if the attempt is only an intermediate step towards a smaller input. It is not kept if the search ends here.
   */
  readonly isDetour?: boolean;
  /** True if the attempt repeats a rejected attempt under another schedule. */
  readonly isRetry?: boolean;
  /** True if the attempt is made even when this failure's share of the shrinking budget is used up. */
  readonly isFirstStep?: boolean;
  /**
   * True if the attempt is accepted provisionally, after a short run that looks only for the failure. A later full run
   * confirms several such attempts together.
   */
  readonly isProvisional?: boolean;
  readonly stage?: Stage;
  /**
   * Returns the next attempt, or null at the end. `found` is this attempt's run if it still fails, and null otherwise.
   */
  readonly next: (found: Failing | null) => Attempt | null;
};

/**
 * A continuation: receives the smallest failing run when a pass ends, and returns the next attempt, or null to stop.
 */
export type Then = (failing: Failing) => Attempt | null;

/**
 * A shrinking pass, which makes one part of a failing run smaller. It returns its first attempt, and calls `then` when
 * done.
 */
export type Pass = (failing: Failing, then: Then) => Attempt | null;

/**
 * Returns how many other schedules to try before rejecting a reduction from the input `from` to the smaller `input`.
 */
type RetryCount = (input: WholeInput, from: WholeInput) => number;

const RETRIES_MIN = 3;
const RETRIES_MAX = 200;

/**
 * Allows more retries the more a reduction would remove from a large run, because what remains is quick to run, and
 * success saves many steps.
 */
const inProportion: RetryCount = (input, from) => {
  const share = 1 - leftOf(input, from);
  return Math.max(RETRIES_MIN, Math.round(Math.min(RETRIES_MAX, partsOf(from)) * share ** 3));
};

/** Returns the fraction of the faults and operations of `from` that remain in `input`. */
function leftOf(input: WholeInput, from: WholeInput): number {
  return partsOf(from) === 0 ? 1 : partsOf(input) / partsOf(from);
}

/**
 * Wraps a pass so that a rejected attempt is retried under other schedules, in which latencies, ties and timeouts are
 * drawn again. A failure that depends on its schedule often survives a removal under a different schedule.
 */
export function withRetries(pass: Pass, retryCount: RetryCount = inProportion): Pass {
  return (failing, then) => {
    // Remember the attempt that `then` returns. It belongs to the next pass, and must not get this pass's retries.
    let rest: Attempt | null | undefined;
    const first = pass(failing, (left) => {
      rest = then(left);
      return rest;
    });
    const retrying = (attempt: Attempt | null, now: Failing): Attempt | null => {
      if (attempt === null || attempt === rest) return attempt;
      const count = retryCount(attempt.input, now.input);
      const tryOne = (retry: number): Attempt => ({
        part: attempt.part,
        isRetry: retry > 0,
        input: retry === 0 ? attempt.input : rescheduled(attempt.input, retry, now),
        next: (found) => {
          if (found !== null) return retrying(attempt.next(found), found);
          return retry >= count ? retrying(attempt.next(null), now) : tryOne(retry + 1);
        },
      });
      return tryOne(0);
    };
    return retrying(first, failing);
  };
}

/**
 * The fractions of a failing run's events that keep their random draws when a small reduction is retried. Used in turn.
 */
const KEPT_SHARES: readonly number[] = [0, 3 / 4, 1 / 2, 7 / 8];

/**
 * Returns the input with another schedule, for retry `number`. After a small reduction, most retries keep the start of
 * the failing run, because a rare failure often depends on a state reached long before. Half of the retries resolve the
 * faults' targets again, so that a fault on the leader hits the leader of the new schedule.
 */
function rescheduled(input: WholeInput, number: number, now: Failing): WholeInput {
  const isAsBefore = (name: string): boolean => input.settings[name] === now.input.settings[name];
  const isNear = leftOf(input, now.input) > 1 / 2 && isAsBefore("chaosUs") && isAsBefore("isSliced");
  const share = isNear ? KEPT_SHARES[number % KEPT_SHARES.length]! : 0; // the index is in range
  const atEvent = 1 + Math.floor(share * now.details.result.events);
  const plan = number % 8 < 4 ? input.plan : withUnresolvedTargets(input.plan);
  const before = input.reseeds.filter((reseed) => reseed.atEvent < atEvent);
  const seed = `${input.seed}~${number}`;
  // Without faults and with constant latencies, reseeding changes little, so mostly vary the order of the calls
  // instead.
  const isRigid = input.plan.faults.length === 0 && input.settings["isSteady"] === true;
  const isMoved = number > RETRIES_MIN && (isRigid ? number % 4 !== 0 : number % 5 === 0);
  const workload = isMoved ? movedCalls(input, new Random(seed, "calls")) : input.workload;
  return { ...input, plan, workload, reseeds: [...before, { atEvent, seed }] };
}

/** Returns the workload with one random change: an operation is called earlier, or two operations are swapped. */
function movedCalls({ workload }: WholeInput, random: Random): WholeInput["workload"] {
  if (workload.length === 0) return workload;
  const from = random.below(workload.length);
  const to = random.below(workload.length);
  const { atUs: _, ...moved } = workload[from]!; // `from` is in range
  if (random.chance(500_000)) return workload.with(from, { ...moved, afterUs: random.between(0, moved.afterUs) });
  const timed = (what: number, when: number): PlannedOperation => {
    const { process, afterUs, atUs } = workload[when]!;
    return { ...workload[what]!, process, afterUs, ...(atUs !== undefined && { atUs }) };
  };
  return workload.with(from, timed(to, from)).with(to, timed(from, to));
}

/**
 * Returns a pass that removes items: all at once, then halves, quarters and so on down to single items (delta
 * debugging, Zeller and Hildebrandt 2002). It works from the end, because the last items are most often unnecessary.
 * `without` returns the input without a range of items, or null if they cannot be removed.
 */
export function removing(
  part: string,
  countOf: (failing: Failing) => number,
  without: (failing: Failing, from: number, to: number) => WholeInput | null,
  piecesMax: number = Number.POSITIVE_INFINITY,
): Pass {
  const from = (failing: Failing, sizeBefore: number, endBefore: number, then: Then): Attempt | null => {
    const count = countOf(failing);
    let size = sizeBefore;
    let end = Math.min(endBefore, count);
    for (;;) {
      if (end <= 0) {
        if (size <= 1 || count / size > piecesMax) return then(failing);
        size = Math.ceil(Math.min(size, count) / 2);
        end = count;
        if (count === 0) return then(failing);
      }
      const start = Math.max(0, end - size);
      const input = without(failing, start, end);
      end = start;
      if (input === null) continue;
      return { part, input, next: (found) => from(found ?? failing, size, start, then) };
    }
  };
  return (failing, then) => from(failing, countOf(failing), countOf(failing), then);
}

/**
 * Returns a pass that simplifies the input one position at a time. `alternatives` lists the inputs to try for a
 * position, simplest first. It is called again after one is accepted, so each must be strictly simpler than the current
 * input.
 */
export function replacing(
  part: string,
  countOf: (failing: Failing) => number,
  alternatives: (failing: Failing, place: number) => readonly WholeInput[],
): Pass {
  const from = (failing: Failing, placeBefore: number, triedBefore: number, then: Then): Attempt | null => {
    let tried = triedBefore;
    for (let place = placeBefore; place < countOf(failing); place++) {
      const input = alternatives(failing, place)[tried];
      const next = (found: Failing | null): Attempt | null =>
        found === null ? from(failing, place, tried + 1, then) : from(found, place, 0, then);
      if (input !== undefined) return { part, input, next };
      tried = 0;
    }
    return then(failing);
  };
  return (failing, then) => from(failing, 0, 0, then);
}

/** Returns a pass that tries the alternative inputs in order, and starts over whenever one is accepted. */
export function trying(part: string, alternatives: (failing: Failing) => readonly WholeInput[]): Pass {
  return replacing(part, () => 1, alternatives);
}

export function inTurn(passes: readonly Pass[]): Pass {
  return passes.reduceRight<Pass>(
    (rest, pass) => (failing, then) => pass(failing, (left) => rest(left, then)),
    (failing, then) => then(failing),
  );
}

/**
 * Repeats the pass until a whole round has changed nothing. Inputs are compared by value, because a run can undo what
 * an attempt has changed. With `nodesAreClients`, for example, it resets the number of clients.
 */
export function untilNothingChanges(pass: Pass): Pass {
  const round: Pass = (failing, then) =>
    pass(failing, (left) => (keyOf(left.input) === keyOf(failing.input) ? then(left) : round(left, then)));
  return round;
}

/** Sets these fields on every attempt of a pass, unless a nested pass has already set them. */
export function marked(pass: Pass, fields: Pick<Attempt, "isFirstStep" | "isProvisional" | "stage">): Pass {
  return (failing, then) => {
    let rest: Attempt | null | undefined;
    const mark = (attempt: Attempt | null): Attempt | null =>
      attempt === null || attempt === rest
        ? attempt
        : { ...fields, ...attempt, next: (found) => mark(attempt.next(found)) };
    return mark(pass(failing, (left) => (rest = then(left))));
  };
}

type IsSkipped = (attempt: Attempt) => boolean;

/**
 * Returns up to `count` attempts to run in parallel: `first`, and those that would follow if each were rejected. It
 * stops at an attempt that has another stage or is run in another way.
 */
export function lookAhead(first: Attempt, count: number, isSkipped: IsSkipped): readonly Attempt[] {
  const ahead = [first];
  const isKnown: IsSkipped = (attempt) =>
    isSkipped(attempt) || ahead.some(({ input }) => keyOf(input) === keyOf(attempt.input));
  while (ahead.length < count) {
    const next = skipped(ahead.at(-1)!.next(null), isKnown);
    if (next === null || next.stage !== first.stage || next.isProvisional !== first.isProvisional) break;
    ahead.push(next);
  }
  return ahead;
}

/** Returns the first attempt, starting at `from`, that is not skipped. A skipped attempt counts as rejected. */
export function skipped(from: Attempt | null, isSkipped: IsSkipped): Attempt | null {
  let attempt = from;
  while (attempt !== null && isSkipped(attempt)) attempt = attempt.next(null);
  return attempt;
}

const keys: WeakMap<object, string> = new WeakMap();

/**
 * Returns a key that is the same for equal inputs. A tape's hash is cached, because it is large and many attempts share
 * it.
 */
export function keyOf(input: WholeInput): string {
  const { tape, ...rest } = input;
  if (tape !== undefined && !keys.has(tape))
    keys.set(tape, createHash("sha1").update(JSON.stringify(tape)).digest("hex"));
  if (!keys.has(input)) keys.set(input, `${hashJson(rest)} ${tape && keys.get(tape)}`);
  return keys.get(input)!;
}
