/**
 * Follows up a run whose history the checker could not decide. The search for an order is exponential in the number of
 * calls, so variations with the same faults and only a few of the calls are decided quickly. So is a variation that
 * drops only the calls with an unknown outcome, which can show a bug that needs many calls. A variation that fails
 * replaces the seed's result.
 *
 * This happens in the worker, as part of the seed's job. So a seed still has one result, which depends on nothing else.
 */
import type { Unknown } from "../checkers/verdict.ts";
import type { RunInput, RunOutcome, RunResult } from "../run/result.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { Scenario } from "../run/scenario.ts";
import { Random } from "../sim/random.ts";
import { calledIn, type Failing, failingOf, workloadOf } from "./shrink/failing.ts";

/**
 * The follow-up of an undecided run ends once `decided` of its variations have passed, or after `max` variations in
 * all.
 */
const NEAR_RUNS = { decided: 20, max: 30 };
/** The numbers of consecutive calls that the variations of an undecided run keep, used in turn. */
const CALLS_KEPT = [40, 20, 80, 10];
/**
 * The number of initial variations that keep the original schedule, as far as the removed calls allow. Later ones are
 * reseeded.
 */
const SAME_SCHEDULE = CALLS_KEPT.length;
/**
 * Maximum number of rounds of dropping calls with an unknown outcome. Dropping some can leave others without a
 * response.
 */
const DROPS_MAX = 3;
/**
 * The fraction of the checker's step budget that each variation gets, so that a hard variation costs less than the
 * original.
 */
const STEPS_SHARE = 0.1;

export type Execute = (input: RunInput, options: RunOptions) => Promise<RunOutcome>;

/** Tries variations of a run that the checker could not decide, and returns the outcome to record for its seed. */
export async function followUp({ floors }: Scenario, outcome: RunOutcome, execute: Execute): Promise<RunOutcome> {
  const { result, verdicts } = outcome;
  const open = verdicts.filter(({ verdict }) => verdict.kind !== "valid");
  const { name, verdict } = open[0] ?? {};
  // Follow up only if a single check ran out of search steps. Fewer calls would not resolve any other unknown verdict.
  if (open.length !== 1 || verdict?.kind !== "unknown" || verdict.progress.steps === 0) return outcome;
  const undecided = failingOf({ ...outcome, trace: [] });
  if (undecided === null) return outcome;
  let decided = 0;
  for (let i = 0; i < NEAR_RUNS.max && decided < NEAR_RUNS.decided; i++) {
    const near = await execute(nearInput(undecided, verdict, i), { soleProperty: name!, stepsShare: STEPS_SHARE });
    if (near.result.verdict === "held") decided++;
    // Repeat the failure with the full step budget, so that a later replay shows the same evidence.
    if (near.result.verdict === "failed") return execute(near.result.input, {});
  }
  const large = await withAnsweredCalls(undecided, (input) => execute(input, { soleProperty: name! }));
  if (large?.verdict === "failed") return execute(large.input, {});
  const searched = `\n${decided} variations of the run, with fewer calls, were decided and held${large ? ", as did one with all answered calls" : ""}.`;
  const properties = result.properties.map((it) => (it.name === name ? { ...it, reason: it.reason + searched } : it));
  const isAllowed = floors?.allowsUndecided === true && decided >= NEAR_RUNS.decided && large !== null;
  const tested = isAllowed && result.tested && { tested: { ...result.tested, searchedRuns: 1 } };
  return { ...outcome, result: { ...result, properties, ...tested } };
}

/**
 * Repeats a run without the calls whose outcome is unknown. Returns null if there are none, or if it is still
 * undecided.
 */
async function withAnsweredCalls(
  undecided: Failing,
  execute: (input: RunInput) => Promise<RunOutcome>,
): Promise<RunResult | null> {
  let last: Failing | null = undecided;
  for (let i = 0; i < DROPS_MAX && last !== null; i++) {
    const called = calledIn(last);
    const answered = answeredInvocations(last.details.history);
    const kept = called.filter(({ entry }) => answered.has(entry));
    if (kept.length === called.length) return null;
    const outcome = await execute({ ...last.input, workload: workloadOf(called, kept) });
    if (outcome.result.verdict !== "unknown") return outcome.result;
    last = failingOf({ ...outcome, trace: [] });
  }
  return null;
}

/** The positions in the history of the invocations that have succeeded or certainly failed. */
function answeredInvocations(history: RunOutcome["history"]): Set<number | undefined> {
  const open = new Map<number, number>();
  const answered = new Set<number | undefined>();
  for (const [entry, { type, process }] of history.entries()) {
    if (type === "invoke") open.set(process, entry);
    else if (type !== "info") answered.add(open.get(process));
  }
  return answered;
}

/**
 * Returns variation `number` of an undecided run. It keeps only the last calls before the unexplained call returned, or
 * before a random point if the checker named no call.
 */
function nearInput(undecided: Failing, { unexplained }: Unknown, number: number): RunInput {
  const { input } = undecided;
  const seed = `${input.seed}~near-${number}`;
  const called = calledIn(undecided);
  const end =
    unexplained === undefined
      ? new Random(seed, "end").between(0, called.length)
      : called.findLastIndex(({ calledUs }) => calledUs <= unexplained.call.returnUs) + 1;
  const kept = called.slice(Math.max(0, end - CALLS_KEPT[number % CALLS_KEPT.length]!), end);
  const reseeds = number < SAME_SCHEDULE ? input.reseeds : [{ atEvent: 1, seed }];
  return { ...input, workload: workloadOf(called, kept), reseeds };
}
