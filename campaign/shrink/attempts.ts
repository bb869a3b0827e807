/**
 * Attempts: the sequence in which smaller inputs are tried, as data. What comes after an attempt depends on what came
 * of it and on nothing else, so the sequence is one and the same with any number of workers: they only look ahead along
 * the branch on which attempts fail.
 */
import { createHash } from "node:crypto";
import type { WholeInput } from "../../run/resolve.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { Random } from "../../sim/random.ts";
import { hashJson } from "../failures/repro.ts";
import { type Failing, partsOf } from "./failing.ts";
import { aimedAnew } from "./plans.ts";
import type { Stage } from "./stages.ts";

export type Attempt = {
  /** What is made smaller: "faults", "operations", … */
  readonly part: string;
  readonly input: WholeInput;
  /** Only a step towards something smaller: a search that ends here does not keep it. */
  readonly isDetour?: boolean;
  /** It repeats a refused attempt under another schedule. */
  readonly isRetry?: boolean;
  /** It is made even if the share of the budget is used up. */
  readonly isFirstStep?: boolean;
  /** A short run that looks only for the failure decides it. A whole run confirms several such attempts together. */
  readonly isHasty?: boolean;
  readonly stage?: Stage;
  /** The attempt after this one. `found`: the run of this input, if the failure is still there. */
  readonly next: (found: Failing | null) => Attempt | null;
};

/** What is to be done with the failing run that a pass leaves. */
export type Then = (failing: Failing) => Attempt | null;

/** Makes one part of a failing run smaller. */
export type Pass = (failing: Failing, then: Then) => Attempt | null;

/** How many other schedules are worth a try for a step from one input to a smaller one. */
type Patience = (input: WholeInput, from: WholeInput) => number;

const NEIGHBOURS = 3;
const NEIGHBOURS_MAX = 200;

/**
 * The more a step would take from a large run, the more schedules it is worth: what is left is quick to run, and the
 * steps that it spares are many.
 */
const inProportion: Patience = (input, from) => {
  const share = 1 - leftOf(input, from);
  return Math.max(NEIGHBOURS, Math.round(Math.min(NEIGHBOURS_MAX, partsOf(from)) * share ** 3));
};

/** The share of the faults and operations that a step leaves. */
function leftOf(input: WholeInput, from: WholeInput): number {
  return partsOf(from) === 0 ? 1 : partsOf(input) / partsOf(from);
}

/**
 * Before a step of the pass is given up, it is tried under neighbouring schedules, in which every latency, tie and
 * timeout is drawn again: a failure that needs a certain schedule often survives a removal under another one.
 */
export function stubbornly(pass: Pass, patience: Patience = inProportion): Pass {
  return (failing, then) => {
    // Where the pass is over it returns what `then` has just made: that is not for this pass to insist on.
    let rest: Attempt | null | undefined;
    const first = pass(failing, (left) => {
      rest = then(left);
      return rest;
    });
    const insist = (attempt: Attempt | null, now: Failing): Attempt | null => {
      if (attempt === null || attempt === rest) return attempt;
      const count = patience(attempt.input, now.input);
      const tryOne = (neighbour: number): Attempt => ({
        part: attempt.part,
        isRetry: neighbour > 0,
        input: neighbour === 0 ? attempt.input : neighbourOf(attempt.input, neighbour, now),
        next: (found) => {
          if (found !== null) return insist(attempt.next(found), found);
          return neighbour >= count ? insist(attempt.next(null), now) : tryOne(neighbour + 1);
        },
      });
      return tryOne(0);
    };
    return insist(first, failing);
  };
}

/** From which part of the failing run on a neighbour of a small step draws anew, in turn. */
const KEPT_SHARES: readonly number[] = [0, 3 / 4, 1 / 2, 7 / 8];

/**
 * Another schedule near the one that failed. After a small step most of them keep its beginning: the rarer a failure,
 * the more of it lies in a state that the system came to long before. Half of them let the faults find their targets
 * anew, so that what struck the leader strikes the leader of this schedule.
 */
function neighbourOf(input: WholeInput, number: number, now: Failing): WholeInput {
  const isAsBefore = (name: string): boolean => input.settings[name] === now.input.settings[name];
  const isNear = leftOf(input, now.input) > 1 / 2 && isAsBefore("chaosUs") && isAsBefore("isSliced");
  const share = isNear ? KEPT_SHARES[number % KEPT_SHARES.length]! : 0; // number is an integer from 1 on
  const atEvent = 1 + Math.floor(share * now.details.result.events);
  const plan = number % 8 < 4 ? input.plan : aimedAnew(input.plan);
  const before = input.reseeds.filter((reseed) => reseed.atEvent < atEvent);
  const seed = `${input.seed}~${number}`;
  // Without faults and with equal latencies hardly anything is left to draw, but the order of the calls.
  const isRigid = input.plan.faults.length === 0 && input.settings["isSteady"] === true;
  const isMoved = number > NEIGHBOURS && (isRigid ? number % 4 !== 0 : number % 5 === 0);
  const workload = isMoved ? movedCalls(input, new Random(seed, "calls")) : input.workload;
  return { ...input, plan, workload, reseeds: [...before, { atEvent, seed }] };
}

/** One operation is called earlier, or two change places. */
function movedCalls({ workload }: WholeInput, random: Random): WholeInput["workload"] {
  if (workload.length === 0) return workload;
  const from = random.below(workload.length);
  const to = random.below(workload.length);
  const { atUs: _, ...moved } = workload[from]!; // below the length
  if (random.chance(500_000)) return workload.with(from, { ...moved, afterUs: random.between(0, moved.afterUs) });
  const timed = (what: number, when: number): PlannedOperation => {
    const { process, afterUs, atUs } = workload[when]!;
    return { ...workload[what]!, process, afterUs, ...(atUs !== undefined && { atUs }) };
  };
  return workload.with(from, timed(to, from)).with(to, timed(from, to));
}

/**
 * Takes items away, all of them first, then halves, quarters and so on down to one (after delta debugging, Zeller and
 * Hildebrandt 2002). From the end: what came last is most often what nobody needs. `without` gives null where these
 * items cannot go.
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
 * Replaces values, place after place. A place has alternatives, the simplest first; after one is taken it is asked
 * again, so each must be simpler than what was there.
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

/** `replacing` with the whole input as its only place. */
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

/** Gives the attempts of a pass these fields, unless a pass within it has set them. */
export function marked(pass: Pass, fields: Pick<Attempt, "isFirstStep" | "isHasty" | "stage">): Pass {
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

/** The attempts that follow if each of them is refused, as far as they are run in the same way. */
export function lookAhead(first: Attempt, count: number, isSkipped: IsSkipped): readonly Attempt[] {
  const ahead = [first];
  const isKnown: IsSkipped = (attempt) =>
    isSkipped(attempt) || ahead.some(({ input }) => keyOf(input) === keyOf(attempt.input));
  while (ahead.length < count) {
    const next = skipped(ahead.at(-1)!.next(null), isKnown);
    if (next === null || next.stage !== first.stage || next.isHasty !== first.isHasty) break;
    ahead.push(next);
  }
  return ahead;
}

/** The first attempt from here on that is to be made. */
export function skipped(from: Attempt | null, isSkipped: IsSkipped): Attempt | null {
  let attempt = from;
  while (attempt !== null && isSkipped(attempt)) attempt = attempt.next(null);
  return attempt;
}

const keys: WeakMap<object, string> = new WeakMap();

/** The same for equal inputs. A tape is large, and many attempts share it. */
export function keyOf(input: WholeInput): string {
  const { tape, ...rest } = input;
  if (tape !== undefined && !keys.has(tape))
    keys.set(tape, createHash("sha1").update(JSON.stringify(tape)).digest("hex"));
  if (!keys.has(input)) keys.set(input, `${hashJson(rest)} ${tape && keys.get(tape)}`);
  return keys.get(input)!;
}
