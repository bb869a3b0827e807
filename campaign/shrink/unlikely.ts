/**
 * Removes the operations and faults of a run on a tape together, by their chances of being needed (after Wang et al.,
 * Probabilistic Delta Debugging, FSE 2021). Each attempt takes as many of the least likely as promises the most.
 */
import type { WholeInput } from "../../run/resolve.ts";
import type { Attempt, Pass, Then } from "./attempts.ts";
import { wordsIn } from "./evidence.ts";
import { type Failing, failedUs, withFaults } from "./failing.ts";
import { idleTimes, joined, startOf } from "./taped.ts";

type State = {
  /** A lasting number for each operation of the input, and then for each fault. */
  readonly ids: readonly number[];
  /** Of each of these sets, some member is needed. */
  readonly refused: readonly ReadonlySet<number>[];
  readonly misses: number;
  /** Idle time is cut whenever the run has been halved. */
  readonly cutAt: number;
};

/** After this many refusals in a row, the chances are probably wrong. */
const MISSES_MAX = 15;
/** The chance of an operation that the violation names, unless it names more than NAMED_MAX. */
const NAMED_CHANCE = 0.8;
const NAMED_MAX = 6;
/** The other operations share this many expected members, and so do the faults. */
const NEEDED = 2;
const CHANCE_MAX = 0.45;
/** At this distance from a named operation or the violation, the weight is halved. */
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

/** Tries each operation and fault alone, from the last. After a success, twice as many go. */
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

/** `isKept` gets the index of an operation, or that of a fault plus the number of operations. */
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

/** For each operation and then each fault. The violation suggests its calls, its key, and what came shortly before. */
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
