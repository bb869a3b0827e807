/**
 * Explains why a history is not linearizable: the failing operation, those concurrent with it, the possible states
 * before it, and a minimized sub-history.
 *
 * The search reports the first return that no order of operations gets past. The "window" is the operations that are
 * open at that return. In general there is no short proof (the problem is in NP, but its complement is not known to
 * be), so the best evidence is a small history that is still not linearizable. The shrinker takes only steps that
 * cannot create a violation:
 * - It drops operations invoked after the failing return.
 * - It deletes pure (read-only) operations.
 * - It deletes all operations of one element, if the model declares that this preserves legality.
 * - It relaxes any other operation to one that may take effect at any later time, or never.
 */
import { BudgetSpent, Meter } from "../budget.ts";
import type { Operation, PlainJson } from "../history.ts";
import { isOptional, prepareProblem, type Problem } from "./problem.ts";
import { type SearchResult, searchLinearization } from "./search.ts";
import type { Model } from "./model.ts";
import type { Evidence } from "../verdict.ts";

const STATES_SHOWN_MAX = 8;
const WINDOW_SHOWN_MAX = 4;
const CORE_SHOWN_MAX = 8;
const SHRINK_STEPS_MAX = 3_000_000;
/** Maximum number of operations, summed over all attempts, that are searched while shrinking one history. */
const SHRINK_OPERATIONS_MAX = 400_000;

export type ExplainOptions = {
  /** Whether to also minimize the history, which takes many more searches. */
  readonly isShrinking: boolean;
};

export function explainImpossible<S>(
  problem: Problem,
  result: SearchResult<S>,
  model: Model<S>,
  options: ExplainOptions,
): Evidence {
  const at = result.furthest;
  const failing = problem.operations[problem.returning[at]!]!;
  const window = openAt(problem, result, at);
  const states = statesAt(result, at);
  const candidates = describeCandidates(problem, result, window, states, model);
  const isImpossible = candidates.some(({ id, legalIn }) => id === failing.id && legalIn === 0);
  const lines = [
    `no valid order of the operations allows ${model.describe(failing)} (${name(failing)}), which returned at entry ${failing.return}`,
    describeStates(states, result, model, isImpossible),
    ...candidates.slice(0, WINDOW_SHOWN_MAX).map((candidate) => candidate.line),
  ];
  if (candidates.length > WINDOW_SHOWN_MAX) {
    const more = candidates.length - WINDOW_SHOWN_MAX;
    lines.push(
      `${more} more concurrent ${more === 1 ? "operation does" : "operations do"} not explain the result either`,
    );
  }
  const proof = options.isShrinking ? shrinkHistory(problem, at, model) : { core: window, relaxed: [] };
  if (options.isShrinking) {
    lines.push(sufficient(proof.core.length, proof.relaxed.length));
    const shown = proof.core.slice(-CORE_SHOWN_MAX).map((one) => `${one.id}: ${model.describe(one)}`);
    const earlier = proof.core.length - shown.length;
    lines.push(`${earlier > 0 ? `… ${earlier} earlier ones; ` : ""}${shown.join("; ")}`);
  }
  return {
    property: "linearizability",
    lines,
    proof: proof.core,
    details: {
      model: model.name,
      key: failing.key ?? null,
      failing: failing.id,
      window: window.map((operation) => operation.id),
      states: states.slice(0, 100).map((state) => model.describeState(result.states.stateOf(state))),
      candidates: candidates.map(({ id, line, legalIn }): PlainJson => ({ id, reason: line, legalIn })),
      shrunk: proof.core.map((operation) => operation.id),
      relaxed: proof.relaxed.map((operation) => operation.id),
    },
  };
}

function name(operation: Operation): string {
  return `operation ${operation.id}, process ${operation.process}`;
}

function sufficient(core: number, relaxed: number): string {
  const what = core === 1 ? "this operation proves" : `these ${core} operations prove`;
  if (relaxed === 0) return `${what} the violation:`;
  return `${what} the violation, no matter if or when ${relaxed === 1 ? "one other operation" : `${relaxed} other operations`} took effect:`;
}

function openAt<S>(problem: Problem, result: SearchResult<S>, at: number): Operation[] {
  const { candidates, pure } = result.frontiers.at(at);
  return [...candidates, ...pure].sort((left, right) => left - right).map((index) => problem.operations[index]!);
}

function statesAt<S>(result: SearchResult<S>, at: number): number[] {
  const states = new Set<number>();
  const { nodes } = result;
  for (let node = 0; node < nodes.count; node += 1) if (nodes.frontierOf(node) === at) states.add(nodes.stateOf(node));
  return [...states].sort((left, right) => left - right);
}

function describeStates<S>(
  states: readonly number[],
  result: SearchResult<S>,
  model: Model<S>,
  isImpossible: boolean,
): string {
  const shown = states.slice(0, STATES_SHOWN_MAX).map((state) => model.describeState(result.states.stateOf(state)));
  const more = states.length - shown.length;
  const list = shown.join(", ") + (more > 0 ? ` and ${more} more` : "");
  const isOne = states.length === 1;
  const found = isOne
    ? `the only possible state before this operation is ${list}`
    : `the possible states before this operation are ${list}`;
  return isImpossible ? `${found}; its result is impossible in ${isOne ? "that state" : "all of them"}` : found;
}

type Candidate = { readonly id: number; readonly line: string; readonly legalIn: number };

/**
 * Describes each operation that was open at the failing return: in how many of the possible states it is legal, and why
 * that does not explain the failure.
 */
function describeCandidates<S>(
  problem: Problem,
  result: SearchResult<S>,
  window: readonly Operation[],
  states: readonly number[],
  model: Model<S>,
): Candidate[] {
  const meter = new Meter({ stepsMax: SHRINK_STEPS_MAX, bytesMax: Number.MAX_SAFE_INTEGER });
  const failing = problem.operations[problem.returning[result.furthest]!]!;
  return window.map((operation): Candidate => {
    let legalIn = 0;
    try {
      for (const state of states)
        if (model.step(result.states.stateOf(state), operation, meter).length > 0) legalIn += 1;
    } catch (error) {
      if (!(error instanceof BudgetSpent)) throw error;
    }
    const what = `${model.describe(operation)} (${name(operation)})`;
    if (legalIn === 0) return { id: operation.id, line: `${what} fits no possible state`, legalIn };
    const where = legalIn === states.length ? "every possible state" : `${legalIn} of ${states.length} possible states`;
    const why =
      operation.id === failing.id
        ? "but only in orders that already include it or leave other operations unexplained"
        : "but no order that includes it explains the failing operation";
    return { id: operation.id, line: `${what} fits ${where}, ${why}`, legalIn };
  });
}

type Shrunk = { readonly core: readonly Operation[]; readonly relaxed: readonly Operation[] };

/**
 * Returns a smaller history that is still not linearizable, using only steps that cannot create a violation. Stops
 * early if its budget runs out.
 */
function shrinkHistory<S>(problem: Problem, failingAt: number, model: Model<S>): Shrunk {
  const failing = problem.operations[problem.returning[failingAt]!]!;
  const prefix = problem.operations
    .filter((operation) => operation.call <= failing.return)
    .map((operation) => (operation.return > failing.return ? relax(operation) : operation))
    .filter((operation) => !(isOptional(operation) && model.isPure?.(operation) === true));
  const attempts = new Attempts(model);
  let best: readonly Operation[] = prefix;
  best = dropElements(best, model, attempts);
  best = reduce(best, (operation) => (model.isPure?.(operation) === true ? undefined : operation), attempts);
  best = reduce(best, (operation) => (model.isPure?.(operation) === true ? operation : relax(operation)), attempts);
  best = reduce(best, (operation) => (model.isPure?.(operation) === true ? undefined : operation), attempts);
  return {
    core: best.filter((operation) => !isOptional(operation)),
    relaxed: best.filter(isOptional),
  };
}

/** Removes an operation's return time, so that it may take effect at any later time or never. Its result is kept. */
function relax(operation: Operation): Operation {
  return isOptional(operation) ? operation : { ...operation, return: Number.POSITIVE_INFINITY };
}

class Attempts<S> {
  readonly #model: Model<S>;
  readonly #meter: Meter;
  #operations = 0;

  constructor(model: Model<S>) {
    this.#model = model;
    this.#meter = new Meter({ stepsMax: model.shrinkStepsMax ?? SHRINK_STEPS_MAX, bytesMax: Number.MAX_SAFE_INTEGER });
  }

  get isSpent(): boolean {
    return this.#operations >= SHRINK_OPERATIONS_MAX || this.#meter.steps >= this.#meter.budget.stepsMax;
  }

  isImpossible(operations: readonly Operation[]): boolean {
    if (this.isSpent) return false;
    this.#operations += operations.length;
    const problem = prepareProblem(operations, this.#model, this.#meter);
    return searchLinearization(problem, this.#model, this.#meter).kind === "impossible";
  }
}

/**
 * Minimizes a non-linearizable history by delta debugging (Zeller and Hildebrandt, 2002): applies `replace` to ever
 * smaller chunks, and keeps each change that preserves the failure. `replace` returns undefined to delete an operation.
 */
function reduce<S>(
  operations: readonly Operation[],
  replace: (operation: Operation) => Operation | undefined,
  attempts: Attempts<S>,
): readonly Operation[] {
  let best = operations;
  for (let size = Math.ceil(best.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let end = best.length; end > 0 && !attempts.isSpent; ) {
      const start = Math.max(0, end - size);
      const replaced = best.slice(start, end).map(replace);
      if (replaced.some((operation, i) => operation !== best[start + i])) {
        const kept = replaced.filter((operation) => operation !== undefined);
        const smaller = [...best.slice(0, start), ...kept, ...best.slice(end)];
        if (attempts.isImpossible(smaller)) best = smaller;
      }
      end = start;
    }
  }
  return best;
}

/**
 * Shrinks a non-linearizable history by deleting all operations of some elements. Does nothing unless the model assigns
 * every operation to an element.
 */
function dropElements<S>(
  operations: readonly Operation[],
  model: Model<S>,
  attempts: Attempts<S>,
): readonly Operation[] {
  const elements = new Set<string>();
  for (const operation of operations) {
    const element = model.elementOf?.(operation);
    if (element === undefined) return operations;
    elements.add(element);
  }
  let best = operations;
  let left = [...elements];
  for (let size = Math.ceil(left.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let end = left.length; end > 0 && !attempts.isSpent; ) {
      const start = Math.max(0, end - size);
      const gone = new Set(left.slice(start, end));
      const smaller = best.filter((operation) => !gone.has(model.elementOf?.(operation) ?? ""));
      if (smaller.length < best.length && attempts.isImpossible(smaller)) {
        best = smaller;
        left = [...left.slice(0, start), ...left.slice(end)];
      }
      end = start;
    }
  }
  return best;
}
