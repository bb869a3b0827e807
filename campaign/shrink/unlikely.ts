/**
 * Removes operations and faults from a run on a tape, based on the estimated probability that each is needed (after
 * Wang et al., Probabilistic Delta Debugging, FSE 2021). Each attempt removes the set of least likely parts that
 * maximizes the expected number removed.
 */
import type { WholeInput } from "../../run/resolve.ts";
import type { Attempt, Pass, Then } from "./attempts.ts";
import { wordsIn } from "./evidence.ts";
import { type Failing, failedUs, withFaults } from "./failing.ts";
import { idleTimes, joined, startOf } from "./taped.ts";

type State = {
  /** A stable id for each remaining operation of the input, followed by one for each remaining fault. */
  readonly ids: readonly number[];
  /** The sets of ids whose removal was rejected. Each contains at least one part that the failure needs. */
  readonly refused: readonly ReadonlySet<number>[];
  readonly misses: number;
  /** The number of remaining parts at which idle time is cut next. That happens each time the run has been halved. */
  readonly cutAt: number;
};

/**
 * The pass ends after this many consecutive rejected attempts, since its probability estimates are then probably wrong.
 */
const MISSES_MAX = 15;
/**
 * The prior probability that an operation named by the violation is needed. Not used if more than NAMED_MAX are named.
 */
const NAMED_CHANCE = 0.8;
const NAMED_MAX = 6;
/**
 * The expected number of needed operations, and likewise of needed faults. Their prior probabilities are scaled to this
 * sum.
 */
const NEEDED = 2;
const CHANCE_MAX = 0.45;
/**
 * An operation or fault at this distance in time from the violation, or from an operation that it names, has half the
 * weight.
 */
const NEAR_US = 500_000;
const WEIGHTS = { afterFailure: 0.01, otherKey: 0.05 } as const;

export const unlikelyParts: Pass = (failing, then) => {
  const ids = [...failing.input.workload, ...failing.input.plan.faults].map((_, i) => i);
  return removeFrom(failing, { ids, refused: [], misses: 0, cutAt: ids.length / 2 }, then);
};

function removeFrom(failing: Failing, state: State, then: Then): Attempt | null {
  const { ids, refused, misses, cutAt } = state;
  const gone = misses < MISSES_MAX ? leastLikely(chancesOf(failing), state) : new Set<number>();
  if (gone.size === 0) return then(failing);
  const next = (found: Failing | null): Attempt | null => {
    if (found === null) return removeFrom(failing, { ...state, refused: [...refused, gone], misses: misses + 1 }, then);
    const left = { ...state, ids: ids.filter((id) => !gone.has(id)), misses: 0 };
    if (left.ids.length > cutAt) return removeFrom(found, left, then);
    return idleTimes(true)(found, (shorter) => removeFrom(shorter, { ...left, cutAt: left.ids.length / 2 }, then));
  };
  return { part: "operations and faults", input: keeping(failing.input, (i) => !gone.has(ids[i]!)), next };
}

/**
 * A pass that removes operations and faults one at a time, from the last. After each success it tries twice as many.
 */
export const singleParts: Pass = (first, then) => {
  const from = (failing: Failing, end: number, size: number): Attempt | null => {
    if (end === 0) return then(failing);
    const start = Math.max(0, end - size);
    return {
      part: "operations and faults",
      input: keeping(failing.input, (i) => i < start || i >= end),
      next: (found) => (found ? from(found, start, 2 * size) : from(failing, size === 1 ? start : end, 1)),
    };
  };
  return from(first, first.input.workload.length + first.input.plan.faults.length, 1);
};

/**
 * Returns the input with only the operations and faults that `isKept` accepts. Faults are indexed after the operations.
 */
function keeping(input: WholeInput, isKept: (index: number) => boolean): WholeInput {
  const faults = input.plan.faults.filter((_, i) => isKept(input.workload.length + i));
  return { ...withFaults(input, faults), workload: joined(input.workload.filter((_, i) => isKept(i))) };
}

function leastLikely(prior: readonly number[], { ids, refused }: State): Set<number> {
  const chances = new Map(ids.map((id, i) => [id, prior[i]!]));
  for (const set of refused) {
    const left = ids.filter((id) => set.has(id));
    const some = 1 - left.reduce((none, id) => none * (1 - chances.get(id)!), 1);
    for (const id of left) chances.set(id, left.length === 1 ? 1 : Math.min(1, chances.get(id)! / some));
  }
  const gone = new Set<number>();
  let none = 1;
  let gain = 0;
  for (const [id, chance] of [...chances].sort((x, y) => x[1] - y[1])) {
    none *= 1 - chance;
    if ((gone.size + 1) * none <= gain) break;
    gain = gone.add(id).size * none;
  }
  return gone;
}

/**
 * Returns the prior probability that each operation, and then each fault, is needed. It is highest for the violation's
 * own calls, for its key, and for what happened shortly before it.
 */
function chancesOf(failing: Failing): number[] {
  const { input, details } = failing;
  const [evidence] = details.verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? verdict.evidence : []));
  const { proof = [], about, lines = [], keyCallsUs } = evidence ?? {};
  const words = new Set(wordsIn([about, lines[0]]));
  const calls = new Map(details.history.flatMap((it) => (it.type === "invoke" ? [[`${it.timeUs} ${it.f}`, it]] : [])));
  const areNamed = input.workload.map(({ atUs, f }) =>
    proof.length > 0
      ? proof.some((each) => each.callUs === atUs && each.f === f)
      : wordsIn(calls.get(`${atUs} ${f}`)?.value).some((word) => words.has(word)),
  );
  const wrongUs = failedUs(failing);
  const namedUs = input.workload.flatMap(({ atUs = 0 }, i) => (areNamed[i] ? atUs : []));
  const weightOf = (fromUs: number, toUs: number): number => {
    const distances = [...namedUs, wrongUs].map((us) => (us < fromUs ? 2 * (fromUs - us) : Math.max(0, us - toUs)));
    return fromUs > wrongUs ? WEIGHTS.afterFailure : 1 / (1 + Math.min(...distances) / NEAR_US);
  };
  const ofOperations = input.workload.map(({ atUs = 0, key }) => {
    const isOfKey = keyCallsUs?.includes(atUs) ?? (proof.length === 0 || proof.some((each) => each.key === key));
    return weightOf(atUs, atUs) * (isOfKey ? 1 : WEIGHTS.otherKey);
  });
  const ofFaults = input.plan.faults.map((fault) => weightOf(startOf(fault), startOf(fault) + fault.forUs));
  return [
    ...shared(ofOperations).map((chance, i) => (areNamed[i] && namedUs.length <= NAMED_MAX ? NAMED_CHANCE : chance)),
    ...shared(ofFaults),
  ];
}

function shared(weights: readonly number[]): number[] {
  const sum = weights.reduce((x, y) => x + y, 0);
  return weights.map((weight) => Math.min(CHANCE_MAX, (NEEDED * weight) / sum));
}
