/**
 * Checks a counter whose increments return a value, in O(n log n). The returned values determine the order.
 *
 * With positive deltas, each value is reached once. An increment by 2 that left the counter at 7 directly follows the
 * one that left it at 5, and the reads of 7 come next. If the completed increments form a gapless chain from the
 * initial value to the largest observed value, their order is forced, and only real time remains to be checked. A
 * pending increment can then only come last, or never. If pending increments could fill a gap, the algorithm does not
 * apply. inc returns the new value and faa (fetch-and-add) the old one; an increment by zero is a read.
 */
import { type Operation, show } from "../../history.ts";
import {
  byCall,
  contradiction,
  findRealTimeInversion,
  nameOf,
  type Special,
  type SpecialResult,
  realTimeViolation,
  unsuited,
} from "./special.ts";

export function counterByValues(init: number): Special {
  return {
    name: "counter-by-values",
    check: (operations) => check(operations, init),
    replay: (order) => replay(order, init),
  };
}

/** Returns the amount that an operation adds to the counter; 0 for a read. */
export function deltaOf(operation: Operation): number {
  return operation.f === "read" ? 0 : Number(operation.input);
}

/** Returns the counter's value after a completed operation. */
function valueAfter(operation: Operation): number {
  return operation.f === "faa" ? Number(operation.output) + deltaOf(operation) : Number(operation.output);
}

function check(operations: readonly Operation[], init: number): SpecialResult {
  const steps: Operation[] = [];
  const reads: Operation[] = [];
  let hasPendingSteps = false;
  for (const operation of operations) {
    const delta = deltaOf(operation);
    if (!Number.isSafeInteger(delta) || delta < 0) return unsuited(`${show(operation.input)} is not an increment`);
    if (operation.isPending) hasPendingSteps ||= delta > 0;
    else if (operation.f === "add" || typeof operation.output !== "number")
      return unsuited("an increment has no answer");
    else if (delta > 0) steps.push(operation);
    else reads.push(operation);
  }
  steps.sort((left, right) => valueAfter(left) - valueAfter(right) || left.call - right.call);
  let value = init;
  for (const [i, step] of steps.entries()) {
    const before = valueAfter(step) - deltaOf(step);
    if (before > value && hasPendingSteps) return unsuited("pending increments may fill a gap");
    if (before !== value) return broken(steps[i - 1], step, value);
    value = valueAfter(step);
  }
  return arrange(steps, reads, init, hasPendingSteps);
}

function arrange(
  steps: readonly Operation[],
  reads: readonly Operation[],
  init: number,
  hasPendingSteps: boolean,
): SpecialResult {
  const readsOf = new Map<number, Operation[]>([[init, []]]);
  for (const step of steps) readsOf.set(valueAfter(step), []);
  const last = steps[steps.length - 1];
  const largest = last === undefined ? init : valueAfter(last);
  for (const read of reads) {
    const value = valueAfter(read);
    const group = readsOf.get(value);
    if (group !== undefined) group.push(read);
    else if (value > largest && hasPendingSteps) return unsuited("pending increments may explain a read");
    else return contradiction([`${nameOf(read)} saw ${value}, which the counter never held`], [read]);
  }
  // The forced order: each increment, followed by the reads of the value that it produced.
  const groups: Operation[][] = [(readsOf.get(init) ?? []).sort(byCall)];
  for (const step of steps) groups.push([step], (readsOf.get(valueAfter(step)) ?? []).sort(byCall));
  const inverted = findRealTimeInversion(groups);
  if (inverted !== undefined)
    return realTimeViolation(inverted, (operation) => `left the counter at ${valueAfter(operation)}`);
  return { kind: "valid", order: groups.flat() };
}

function broken(previous: Operation | undefined, step: Operation, value: number): SpecialResult {
  const before = valueAfter(step) - deltaOf(step);
  const why =
    previous === undefined
      ? `but the counter started at ${value}, and no increment produced ${before}`
      : before < value
        ? `but ${nameOf(previous)} raised the counter from ${value - deltaOf(previous)} to ${value}: the two increments overlap, as in a lost update`
        : `but no increment produced ${before}; the closest lower value is ${value} (${nameOf(previous)})`;
  return contradiction(
    [`the increments do not add up: ${nameOf(step)} raised the counter from ${before} to ${valueAfter(step)}`, why],
    [previous, step],
  );
}

function replay(order: readonly Operation[], init: number): string | undefined {
  let value = init;
  for (const operation of order) {
    const before = value;
    value += deltaOf(operation);
    const answer = operation.f === "faa" ? before : value;
    if (operation.output !== answer) return `operation ${operation.id} answered ${show(operation.output)} at ${answer}`;
  }
  return undefined;
}
