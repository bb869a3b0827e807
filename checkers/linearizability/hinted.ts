/**
 * Checks one partition with the help of hints. The guided and the exhaustive search alternate, with growing limits. A
 * hint cannot make a verdict wrong: an illegal order is discarded, and only the exhaustive search can refute.
 */
import { BudgetSpent, Meter } from "../budget.ts";
import type { LongestOrder } from "../checker.ts";
import type { Operation } from "../history.ts";
import { followHint, type Hint, type Measured, type Prefix } from "./guided.ts";
import { type Problem, prepareProblem } from "./problem.ts";
import { searchLinearization } from "./search.ts";
import { findMisplaced } from "./special/special.ts";
import { StateTable } from "./states.ts";
import { readPath } from "./witness.ts";

/**
 * Where a search got stuck: the longest legal order found, with the state after each step, and the operation that
 * cannot follow it.
 */
export type DeadEnd<S> = {
  readonly path: readonly { readonly operation: Operation; readonly state: S }[];
  readonly failing: Operation;
};

export type Decision<S> =
  | { readonly kind: "valid"; readonly linearization: readonly number[] }
  | { readonly kind: "invalid"; readonly deadEnd: DeadEnd<S> }
  | { readonly kind: "unknown"; readonly reason: string; readonly deadEnd?: DeadEnd<S> };

type Step = Pick<Prefix, "operation" | "state">;

/**
 * The limits of each round. `patience` bounds the guided search's attempts without progress, and `share` is the
 * fraction of the remaining steps that the exhaustive search gets. Some steps are always left for other partitions.
 */
const ROUNDS = [
  { patience: 100, share: 0 },
  { patience: 1_000, share: 0.02 },
  { patience: 20_000, share: 0.45 },
];
const GUIDED_SHARE = 0.45;

export function decideWithHints<S>(
  operations: readonly Operation[],
  // Drop isPure and isBlind, because with them the exhaustive search would omit operations from its path.
  { isPure: _, isBlind: __, ...model }: Measured<S>,
  hints: readonly Hint[],
  whole: Meter,
): Decision<S> {
  const meters: Meter[] = [];
  const meterFor = (share: number): Meter => {
    const stepsMax = Math.floor((whole.budget.stepsMax - whole.steps) * share);
    meters.push(new Meter({ stepsMax, bytesMax: whole.budget.bytesMax / 2 }));
    return meters.at(-1)!;
  };
  let reason = "";
  const withinBudget = <T>(task: () => T): T | undefined => {
    try {
      return task();
    } catch (error) {
      if (!(error instanceof BudgetSpent)) throw error;
      reason = error.message;
      return undefined;
    }
  };
  const decision = withinBudget((): Decision<S> => {
    const meter = meterFor(GUIDED_SHARE);
    const problem = prepareProblem(operations, model, meter);
    const states = new StateTable(model, problem.classes, meter);
    const deadEndOf = (at: number, steps: readonly Step[], table = states) => ({
      path: steps.map((step) => ({ operation: problem.operations[step.operation]!, state: table.stateOf(step.state) })),
      failing: problem.operations[problem.returning[at]!]!,
    });
    let best: Prefix | undefined;
    for (const { patience, share } of ROUNDS) {
      for (const hint of hints) {
        const found = withinBudget(() => followHint({ problem, model, states, meter }, hint, patience));
        if (found === undefined || found.at <= (best?.at ?? -1)) continue;
        const isWhole = found.at === problem.returns;
        if (findOrderError(problem, states, stepsTo(found), isWhole) !== undefined) continue;
        if (isWhole) return validBy(problem, stepsTo(found));
        best = found;
      }
      if (share === 0) continue;
      const result = searchLinearization(problem, model, meterFor(share));
      const { kind, nodes, furthest } = result;
      if (kind === "found") return verified(problem, result.states, readPath(result));
      reason = result.reason;
      if (kind === "spent") continue;
      if (best?.at === furthest) return { kind: "invalid", deadEnd: deadEndOf(furthest, stepsTo(best)) };
      let goal = 0;
      while (nodes.frontierOf(goal) < furthest) goal++;
      return { kind: "invalid", deadEnd: deadEndOf(furthest, readPath({ ...result, goal }), result.states) };
    }
    return { kind: "unknown", reason, ...(best && { deadEnd: deadEndOf(best.at, stepsTo(best)) }) };
  });
  for (const { steps, budget } of meters) whole.spend(Math.min(steps, budget.stepsMax));
  return decision ?? { kind: "unknown", reason };
}

/** Passes the order at which the search got stuck, if it did, to `listener`. */
export function reportDeadEnd<S>(
  decision: Decision<S>,
  model: Measured<S>,
  listener: ((order: LongestOrder) => void) | undefined,
): void {
  if (decision.kind === "valid" || decision.deadEnd === undefined) return;
  const { path, failing } = decision.deadEnd;
  listener?.({
    operations: path.map(({ operation }) => operation),
    stateAfter: (count) => model.describeState(count === 0 ? model.init : path[count - 1]!.state),
    failing,
    isProven: decision.kind === "invalid",
  });
}

/**
 * Verifies the order that the exhaustive search found, and returns it as a valid decision. Throws if it is illegal,
 * because that search's refutations could then not be trusted either.
 */
function verified<S>(problem: Problem, states: StateTable<S>, steps: readonly Step[]): Decision<S> {
  const fault = findOrderError(problem, states, steps, true);
  if (fault !== undefined) throw new Error(`the search returned an order that is not a linearization: ${fault}`);
  return validBy(problem, steps);
}

/**
 * Returns why an order violates real time or the model, or undefined if it is legal. With `isWhole`, it must also
 * include every completed operation.
 */
function findOrderError<S>(
  problem: Problem,
  states: StateTable<S>,
  steps: readonly Step[],
  isWhole: boolean,
): string | undefined {
  const { operations, classOf } = problem;
  const order = steps.map(({ operation }) => operations[operation]!);
  const isLegal = steps.every(({ operation, state }, i) =>
    states.after(steps[i - 1]?.state ?? 0, classOf[operation]!).includes(state),
  );
  return isLegal ? findMisplaced(order, isWhole ? operations : []) : "the model does not allow one of its steps";
}

function validBy({ operations }: Problem, steps: readonly Step[]): Decision<never> {
  return { kind: "valid", linearization: steps.map(({ operation }) => operations[operation]!.id) };
}

function stepsTo(end: Prefix): Prefix[] {
  const steps: Prefix[] = [];
  for (let each = end; each.parent !== null; each = each.parent) steps.push(each);
  return steps.reverse();
}
