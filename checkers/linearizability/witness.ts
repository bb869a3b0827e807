/**
 * Reconstructs a linearization from the search's goal node, and verifies it.
 *
 * The path to the node lists the operations that the search placed individually. Pure operations are inserted as soon
 * as they are legal, as in the search. An absorbed blind write is inserted right before the write that overwrote it.
 * The result is then checked against the definition, without the search's shortcuts, so a bug in the search alone
 * cannot produce a wrong `valid`.
 */
import type { Meter } from "../budget.ts";
import type { Operation } from "../history.ts";
import { BLIND, isOptional, type Problem, PURE } from "./problem.ts";
import type { SearchResult } from "./search.ts";
import { ILLEGAL } from "./states.ts";
import type { Model } from "./model.ts";

type Step = { readonly operation: number; readonly frontier: number; readonly state: number };

/**
 * Returns the ids of the operations in the order of a legal sequential execution. Throws if the search's result fails
 * verification.
 */
export function buildLinearization<S>(
  problem: Problem,
  result: SearchResult<S>,
  model: Model<S>,
  meter: Meter,
): readonly number[] {
  const path = readPath(result);
  const hidden = placeAbsorbed(problem, path);
  const order: number[] = [];
  const reads = new EagerReads(problem, result, order);
  reads.openUpTo(0, 0);
  let state = 0;
  for (let i = 0; i < path.length; i += 1) {
    const step = path[i]!;
    reads.openUpTo(step.frontier, state);
    for (const operation of hidden[i] ?? []) order.push(operation);
    order.push(step.operation);
    state = step.state;
    reads.retry(state);
  }
  reads.openUpTo(problem.returns, state);
  const fault = findOrderError(
    order.map((operation) => problem.operations[operation]!),
    problem.operations,
    model,
    meter,
  );
  if (fault !== undefined) throw new Error(`the search returned an order that is not a linearization: ${fault}`);
  return order.map((operation) => problem.operations[operation]!.id);
}

export function readPath<S>(result: SearchResult<S>): Step[] {
  const { nodes } = result;
  const path: Step[] = [];
  for (let node = result.goal; node >= 0; node = nodes.parentOf(node)) {
    const operation = nodes.operationOf(node);
    if (operation < 0) continue;
    // A step is taken at its parent node's frontier; the node itself may have advanced further.
    path.push({ operation, frontier: nodes.frontierOf(nodes.parentOf(node)), state: nodes.stateOf(node) });
  }
  return path.reverse();
}

/**
 * Returns, for each step of the path, the blind writes that it overwrote unobserved. They are linearized right before
 * it.
 */
function placeAbsorbed(problem: Problem, path: readonly Step[]): (number[] | undefined)[] {
  const { operations, kindOf, opensAt, returnsAt } = problem;
  const isPlaced = new Uint8Array(operations.length);
  const blindSteps: number[] = [];
  for (let i = 0; i < path.length; i += 1) {
    isPlaced[path[i]!.operation] = 1;
    if (kindOf[path[i]!.operation] === BLIND) blindSteps.push(i);
  }
  const hidden: (number[] | undefined)[] = new Array(path.length);
  for (let operation = 0; operation < operations.length; operation += 1) {
    if (kindOf[operation] !== BLIND || isPlaced[operation] === 1 || isOptional(operations[operation]!)) continue;
    const at = firstStepFrom(blindSteps, path, opensAt[operation]!);
    const frontier = at === undefined ? Number.POSITIVE_INFINITY : path[at]!.frontier;
    if (at === undefined || frontier > returnsAt[operation]!) {
      throw new Error(`the search lost operation ${operations[operation]!.id}`);
    }
    (hidden[at] ??= []).push(operation);
  }
  return hidden;
}

/**
 * Returns the index of the first blind write in the path at or after a frontier. Frontiers never decrease along a path.
 */
function firstStepFrom(blindSteps: readonly number[], path: readonly Step[], frontier: number): number | undefined {
  let low = 0;
  let high = blindSteps.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (path[blindSteps[middle]!]!.frontier < frontier) low = middle + 1;
    else high = middle;
  }
  return blindSteps[low];
}

class EagerReads<S> {
  readonly #problem: Problem;
  readonly #result: SearchResult<S>;
  readonly #order: number[];
  #waiting: number[] = [];
  #opened = -1;

  constructor(problem: Problem, result: SearchResult<S>, order: number[]) {
    this.#problem = problem;
    this.#result = result;
    this.#order = order;
  }

  openUpTo(frontier: number, state: number): void {
    const { openingStart, kindOf } = this.#problem;
    const from = openingStart[this.#opened + 1]!;
    const end = openingStart[frontier + 1]!;
    for (let operation = from; operation < end; operation += 1) {
      if (kindOf[operation] === PURE) this.#place(operation, state);
    }
    this.#opened = Math.max(this.#opened, frontier);
  }

  retry(state: number): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const operation of waiting) this.#place(operation, state);
  }

  #place(operation: number, state: number): void {
    const isLegal = this.#result.states.step(state, this.#problem.classOf[operation]!) !== ILLEGAL;
    (isLegal ? this.#order : this.#waiting).push(operation);
  }
}

/** Returns the reason why an order is not a linearization of the operations, or undefined if it is one. */
export function findOrderError<S>(
  order: readonly Operation[],
  operations: readonly Operation[],
  model: Model<S>,
  meter: Meter,
): string | undefined {
  const seen = new Set<number>();
  let latestCall = Number.NEGATIVE_INFINITY;
  let states: readonly S[] = [model.init];
  for (const operation of order) {
    if (seen.has(operation.id)) return `operation ${operation.id} occurs twice`;
    seen.add(operation.id);
    if (operation.return < latestCall) return `operation ${operation.id} returned before one placed earlier was called`;
    latestCall = Math.max(latestCall, operation.call);
    states = distinctStates(
      states.length === 1
        ? model.step(states[0]!, operation, meter)
        : states.flatMap((state) => model.step(state, operation, meter)),
      model,
    );
    if (states.length === 0) return `operation ${operation.id} is illegal where it stands`;
  }
  for (const { id, isPending } of operations) if (!isPending && !seen.has(id)) return `operation ${id} is missing`;
  return undefined;
}

/** Returns the states without duplicates, in order of first appearance. */
export function distinctStates<S>(states: readonly S[], model: Model<S>): readonly S[] {
  if (states.length < 2) return states;
  const buckets = new Map<string | number, S[]>();
  const distinct: S[] = [];
  for (const state of states) {
    const hash = model.hash(state);
    const bucket = buckets.get(hash);
    if (bucket === undefined) buckets.set(hash, [state]);
    else if (model.equal === undefined || bucket.some((other) => model.equal?.(other, state) === true)) continue;
    else bucket.push(state);
    distinct.push(state);
  }
  return distinct;
}
