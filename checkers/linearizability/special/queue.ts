/**
 * Checks a FIFO queue whose values are all distinct, in O(n log n).
 *
 * It follows Lee and Mathur, "Efficient decrease-and-conquer linearizability monitoring" (OOPSLA 2025), and the bad
 * patterns of Bouajjani, Emmi, Enea and Hamza (ICALP 2015). FIFO means that insertions and removals have the same order
 * of values. Value a must precede b if a's insertion returned before b's was called, or likewise for their removals.
 * Both relations are interval orders, so any cycle implies a contradiction between just two values. Without one, the
 * order is built by repeatedly taking a value that no other must precede. A value that was never removed counts as
 * removed at infinity.
 *
 * A removal that finds nothing needs a time at which the queue is empty. The queue can be empty whenever no value is
 * certainly present, because each value can be handled wholly before or after that time. Such a removal is therefore a
 * violation exactly when some value is certainly present throughout it; otherwise it splits the history in two.
 * pending-takes.ts handles removals that never returned.
 */
import type { Operation } from "../../history.ts";
import { keyOfValue } from "../../values.ts";
import { emptyConflict, isIn, type Item, matchItems, mergeStays, proofOf, spanAround, stay } from "./containers.ts";
import { type Attempt, type Conflict, decideContainer } from "./pending-takes.ts";
import { contradiction, orderByPoint, type OrderPoint, type Special, type SpecialResult } from "./special.ts";
import { show } from "../../history.ts";

export function isEnqueue(operation: Operation): boolean {
  return operation.f === "enq" || operation.f === "enqueue";
}

export const queueByValues: Special = { name: "queue-by-values", check, replay };

function check(operations: readonly Operation[]): SpecialResult {
  const matched = matchItems(operations, isEnqueue);
  if ("result" in matched) return matched.result;
  const { container } = matched;
  return decideContainer(container, (items) => {
    const pair = findInversion(items);
    return pair === undefined ? arrange(items, container.empties) : inversionConflict(pair[0], pair[1]);
  });
}

/**
 * Builds the conflict for two values dequeued out of order. To resolve it, `first` must be removed by the time that the
 * removal of `second` returns.
 */
function inversionConflict(first: Item, second: Item): Conflict {
  return { result: inversion(first, second), items: [first], moments: [second.takeReturn], isPut: isIn };
}

/**
 * Returns two values of which the first was certainly enqueued before the second, but dequeued after it or never.
 * Undefined if there are none.
 */
export function findInversion(items: readonly Item[]): readonly [Item, Item] | undefined {
  const byReturn = items.slice().sort((left, right) => left.putReturn - right.putReturn);
  const byCall = items.slice().sort((left, right) => left.putCall - right.putCall);
  let next = 0;
  let latest: Item | undefined;
  for (const item of byCall) {
    while (next < byReturn.length && byReturn[next]!.putReturn < item.putCall) {
      const before = byReturn[next]!;
      if (latest === undefined || before.takeCall > latest.takeCall) latest = before;
      next += 1;
    }
    if (latest !== undefined && item.takeReturn < latest.takeCall) return [latest, item];
  }
  return undefined;
}

export function inversion(first: Item, second: Item): SpecialResult {
  const a = show(first.value);
  const b = show(second.value);
  const came =
    first.take === undefined
      ? `but ${a} was never dequeued`
      : `but the dequeue of ${a} started only at entry ${first.takeCall}`;
  return contradiction(
    [
      `${a} was enqueued before ${b}, but ${b} was dequeued before ${a}`,
      `the enqueue of ${a} completed at entry ${first.putReturn}, before that of ${b} started at entry ${second.putCall}`,
      `${b} was dequeued by entry ${second.takeReturn}, ${came}`,
      stay(first),
    ],
    proofOf(first, second),
  );
}

/**
 * Builds a linearization of a queue without inversions: picks a time for each removal that found the queue empty, and
 * orders the values between those times. Returns a conflict if no such time exists.
 */
function arrange(items: readonly Item[], empties: readonly Operation[]): ReturnType<Attempt> {
  const spans = mergeStays(items);
  const cuts: number[] = [];
  const placed: OrderPoint[] = [];
  for (const empty of empties) {
    const span = spanAround(spans, empty.call);
    const isCovered = span !== undefined && empty.call < span.end;
    if (isCovered && empty.return < span.end) return emptyConflict(empty, span);
    const point = isCovered ? span.end : empty.call;
    cuts.push(point);
    placed.push({ point, tie: EMPTY_TIE, operations: [empty] });
  }
  cuts.sort((left, right) => left - right);
  placeValues(sortValues(items, cuts), placed);
  return { order: orderByPoint(placed) };
}

/**
 * Tie-breakers for operations at the same time, relative to a removal that found the queue empty: those of earlier
 * values go before it, and the others after it.
 */
const EMPTY_TIE = 0;
const BEFORE_TIE = -3;
const AFTER_TIE = 1;

type Segment = { readonly from: number; readonly items: Item[] };

/**
 * Splits the items into segments at `cuts`, the times at which the queue is empty. Each item goes into the latest
 * segment in which it can be enqueued.
 */
function sortValues(items: readonly Item[], cuts: readonly number[]): Segment[] {
  const distinct = cuts.filter((cut, i) => i === 0 || cuts[i - 1] !== cut);
  const segments: Segment[] = [{ from: Number.NEGATIVE_INFINITY, items: [] }];
  for (const cut of distinct) segments.push({ from: cut, items: [] });
  for (const item of items) {
    let low = 0;
    let high = distinct.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (distinct[middle]! > item.putReturn) high = middle;
      else low = middle + 1;
    }
    segments[low]!.items.push(item);
  }
  return segments;
}

function placeValues(segments: readonly Segment[], placed: OrderPoint[]): void {
  for (const [number, segment] of segments.entries()) {
    const until = segments[number + 1]?.from ?? Number.POSITIVE_INFINITY;
    let putPoint = segment.from;
    let takePoint = segment.from;
    let isTaking = true;
    for (const item of topologicalOrder(segment.items)) {
      putPoint = Math.max(putPoint, item.putCall);
      placed.push({ point: putPoint, tie: tieOf(putPoint, until, 0), operations: [item.put] });
      // No value can be dequeued from behind one that is never dequeued. Any removals left are pending, so they are
      // omitted.
      if (item.take === undefined) isTaking = false;
      if (item.take === undefined || !isTaking) continue;
      takePoint = Math.max(takePoint, item.takeCall, putPoint);
      placed.push({ point: takePoint, tie: tieOf(takePoint, until, 1), operations: [item.take] });
    }
  }
}

function tieOf(point: number, until: number, isTake: 0 | 1): number {
  return (point === until ? BEFORE_TIE : AFTER_TIE) + isTake;
}

/**
 * Returns the items in a FIFO order that respects real time for both insertions and removals. The items must have no
 * inversion.
 */
export function topologicalOrder(items: readonly Item[]): Item[] {
  const count = items.length;
  const indexes = items.map((_, i) => i);
  const by = (key: (item: Item) => number): number[] =>
    indexes.slice().sort((left, right) => key(items[left]!) - key(items[right]!) || left - right);
  const putCalls = by((item) => item.putCall);
  const putReturns = by((item) => item.putReturn);
  const takeCalls = by((item) => item.takeCall);
  const takeReturns = by((item) => item.takeReturn);
  const freedom = new Uint8Array(count);
  const isDone = new Uint8Array(count);
  const order: Item[] = [];
  const ready: number[] = [];
  const at = { putCall: 0, putReturn: 0, takeCall: 0, takeReturn: 0 };
  const free = (index: number): void => {
    freedom[index]! += 1;
    if (freedom[index] === 2) ready.push(index);
  };
  while (order.length < count) {
    while (isDone[putReturns[at.putReturn]!] === 1) at.putReturn += 1;
    while (isDone[takeReturns[at.takeReturn]!] === 1) at.takeReturn += 1;
    const putLimit = items[putReturns[at.putReturn]!]!.putReturn;
    const takeLimit = items[takeReturns[at.takeReturn]!]!.takeReturn;
    for (; at.putCall < count && items[putCalls[at.putCall]!]!.putCall <= putLimit; at.putCall += 1) {
      free(putCalls[at.putCall]!);
    }
    for (; at.takeCall < count && items[takeCalls[at.takeCall]!]!.takeCall <= takeLimit; at.takeCall += 1) {
      free(takeCalls[at.takeCall]!);
    }
    const index = ready.pop();
    if (index === undefined) throw new Error("a queue without inversions has a value that nothing precedes");
    isDone[index] = 1;
    order.push(items[index]!);
  }
  return order;
}

function replay(order: readonly Operation[]): string | undefined {
  const queue: (string | number)[] = [];
  let head = 0;
  for (const operation of order) {
    if (isEnqueue(operation)) {
      queue.push(keyOfValue(operation.input));
    } else if (operation.isPending) {
      if (head === queue.length) return `operation ${operation.id} took something from an empty queue`;
      head += 1;
    } else if (operation.output === null) {
      if (head < queue.length) return `operation ${operation.id} found nothing in a queue of ${queue.length - head}`;
    } else {
      if (queue[head] !== keyOfValue(operation.output))
        return `operation ${operation.id} did not take the oldest value`;
      head += 1;
    }
  }
  return undefined;
}
