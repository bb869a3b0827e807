/**
 * Checks a stack whose values are all distinct, by decrease and conquer.
 *
 * It follows Lee and Mathur (OOPSLA 2025) and Abdulla, Grahn, Jonsson, Krishna and Mishra (PLDI 2025):
 * 1. A value whose push and pop overlap can be pushed and popped at one instant, whatever else happens, so it is
 *    deleted.
 * 2. Every other value is certainly present from the return of its push to the call of its pop. At a time that no such
 *    interval covers, the stack can be empty, because each pop can move before it or each push after it. Each span of
 *    overlapping intervals is therefore a separate history.
 * 3. Within a span the stack is never empty, so one value must stay at the bottom. Its push was called before any push
 *    of the span returned, and its pop returned after every pop was called. Any such value can be pushed first and
 *    popped last, so all of them are deleted, and the rest is checked in the same way. A span without such a value is a
 *    violation.
 *
 * The time is O(n log n) per level of nesting. A pop that finds nothing needs a time outside all spans.
 * pending-takes.ts handles pops that never returned.
 */
import { type Operation, show } from "../../history.ts";
import { keyOfValue } from "../../values.ts";
import {
  emptyConflict,
  isIn,
  type Item,
  matchItems,
  mergeStays,
  proofOf,
  type Span,
  spanAround,
  stay,
} from "./containers.ts";
import { type Attempt, type Conflict, decideContainer } from "./pending-takes.ts";
import { contradiction, orderByPoint, type OrderPoint, type Special, type SpecialResult } from "./special.ts";

export const stackByValues: Special = { name: "stack-by-values", check, replay };

export function isPush(operation: Operation): boolean {
  return operation.f === "push";
}

function check(operations: readonly Operation[]): SpecialResult {
  const matched = matchItems(operations, isPush);
  if ("result" in matched) return matched.result;
  const { container } = matched;
  return decideContainer(container, (items) => arrange(items, container.empties));
}

function arrange(items: readonly Item[], empties: readonly Operation[]): ReturnType<Attempt> {
  const placed: OrderPoint[] = [];
  for (const item of items) {
    if (item.putReturn < item.takeCall || item.take === undefined) continue;
    placed.push({ point: Math.max(item.putCall, item.takeCall), tie: MOMENT_TIE, operations: [item.put, item.take] });
  }
  const spans = mergeStays(items);
  for (const empty of empties) {
    const span = spanAround(spans, empty.call);
    const isCovered = span !== undefined && empty.call < span.end;
    if (isCovered && empty.return < span.end) return emptyConflict(empty, span);
    placed.push({ point: isCovered ? span.end : empty.call, tie: MOMENT_TIE, operations: [empty] });
  }
  const stuck = linearizeStack(spans, placed);
  return stuck === undefined ? { order: orderByPoint(placed) } : bottomConflict(stuck);
}

/**
 * Builds the conflict for a non-empty span in which no value can be the bottom of the stack. Pending pops can resolve
 * it only by splitting or shortening the span: the stack must be empty when some value is pushed, or by the time that
 * some pop returns.
 */
function bottomConflict(span: Span): Conflict {
  const moments = new Set<number>();
  for (const item of span.items) {
    if (item.putReturn > span.start) moments.add(item.putReturn);
    if (item.takeReturn < Number.POSITIVE_INFINITY) moments.add(item.takeReturn);
  }
  const sorted = [...moments].sort((left, right) => left - right);
  return { result: noBottom(span), items: span.items, moments: sorted, isPut: isIn };
}

/**
 * The tie-breaker of operations that need only an instant. At the same time, they follow the pops that end a span, and
 * precede the pushes that begin one.
 */
const MOMENT_TIE = 0;

/**
 * Linearizes a stack's spans into `placed` by repeatedly deleting the values that can be at the bottom. Returns a span
 * that has no such value, or undefined on success.
 */
export function linearizeStack(spans: readonly Span[], placed: OrderPoint[]): Span | undefined {
  const work = spans.slice().reverse();
  // A tie-breaker that grows with nesting, so that at equal times outer values are pushed first and popped last.
  let depth = 1;
  for (let span = work.pop(); span !== undefined; span = work.pop()) {
    const rest: Item[] = [];
    for (const item of span.items) {
      if (item.putCall > span.start || item.takeReturn < span.end) {
        rest.push(item);
        continue;
      }
      depth += 1;
      placed.push({ point: span.start, tie: depth, operations: [item.put] });
      // If the span never ends, the value need not be popped: its pop, if any, is pending and may not have happened.
      if (item.take !== undefined && span.end < Number.POSITIVE_INFINITY) {
        placed.push({ point: span.end, tie: -depth, operations: [item.take] });
      }
    }
    if (rest.length === span.items.length) return span;
    for (const inner of mergeStays(rest).reverse()) work.push(inner);
  }
  return undefined;
}

/**
 * Builds the violation for a span in which no value can be the bottom of the stack. It cites the values that start and
 * end the span.
 */
function noBottom(span: Span): SpecialResult {
  const first = span.items.reduce((best, item) => (item.putReturn < best.putReturn ? item : best));
  const last = span.items.reduce((best, item) => (item.takeCall > best.takeCall ? item : best));
  const lines = [
    `from entry ${span.start} to ${span.end} the stack was never empty, but no single value can have stayed at its bottom`,
    `such a value must have been pushed by entry ${span.start}, before ${show(first.value)}, and popped after entry ${span.end}`,
    `none of the ${span.items.length} values in that interval meets both conditions`,
    stay(first),
    stay(last),
  ];
  const shown = span.items.slice(0, 20);
  return contradiction(lines, proofOf(first, last, ...shown));
}

function replay(order: readonly Operation[]): string | undefined {
  const stack: (string | number)[] = [];
  for (const operation of order) {
    if (isPush(operation)) stack.push(keyOfValue(operation.input));
    else if (operation.isPending) {
      if (stack.pop() === undefined) return `operation ${operation.id} took something from an empty stack`;
    } else if (operation.output === null) {
      if (stack.length > 0) return `operation ${operation.id} found nothing in a stack of ${stack.length}`;
    } else if (stack.pop() !== keyOfValue(operation.output)) {
      return `operation ${operation.id} did not take the newest value`;
    }
  }
  return undefined;
}
