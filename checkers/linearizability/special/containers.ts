/**
 * Matches insertions with removals, for the specialized checks of queues, stacks, deques and priority queues.
 *
 * These algorithms need distinct values, so that each removal identifies its insertion. The matching alone detects a
 * value that was removed but never inserted, removed twice, or removed before its insertion. A pending insertion whose
 * value was never removed is dropped, because it may not have happened and explains nothing.
 *
 * A value's "stay" is the interval in which it is certainly in the container: from `putReturn` to `takeCall`.
 */
import { type Operation, type PlainJson, show } from "../../history.ts";
import { keyOfValue } from "../../values.ts";
import type { Conflict } from "./pending-takes.ts";
import { contradiction, nameOf, type SpecialResult, unsuited } from "./special.ts";

/** One value with its insertion and its removal. */
export type Item = {
  readonly value: PlainJson;
  readonly put: Operation;
  /** The operation that removed the value, or undefined if none did. */
  readonly take: Operation | undefined;
  readonly putCall: number;
  /**
   * The time by which the value was certainly inserted: the earlier of the returns of its insertion and its removal.
   */
  readonly putReturn: number;
  /**
   * The earliest time at which the value may have been removed: the later of the calls of its insertion and its
   * removal. Infinity if it was never removed.
   */
  readonly takeCall: number;
  readonly takeReturn: number;
};

export type Container = {
  readonly items: readonly Item[];
  /** The completed removals that found the container empty. */
  readonly empties: readonly Operation[];
  /** The removals that never returned. Each may have taken a value that no completed removal returned. */
  readonly pendingTakes: readonly Operation[];
};

export type Names = { readonly put: string; readonly take: string };

/**
 * Pairs each inserted value with its removal. Returns a result instead if the pairing alone shows a violation, or that
 * the algorithm does not apply.
 */
export function matchItems(
  operations: readonly Operation[],
  isPut: (operation: Operation) => boolean,
): { readonly container: Container } | { readonly result: SpecialResult } {
  const puts = new Map<string | number, Operation>();
  const takes = new Map<string | number, Operation>();
  const empties: Operation[] = [];
  const pendingTakes: Operation[] = [];
  for (const operation of operations) {
    if (isPut(operation)) {
      if (operation.input === null) return { result: unsuited("null is inserted, which means empty elsewhere") };
      const key = keyOfValue(operation.input);
      if (puts.has(key)) return { result: unsuited(`the value ${show(operation.input)} is inserted twice`) };
      puts.set(key, operation);
    } else if (operation.isPending) pendingTakes.push(operation);
    else if (operation.output === null) empties.push(operation);
    else {
      const key = keyOfValue(operation.output);
      const other = takes.get(key);
      if (other !== undefined) return { result: takenTwice(other, operation) };
      takes.set(key, operation);
    }
  }
  for (const [key, take] of takes) {
    const put = puts.get(key);
    if (put === undefined) return { result: neverPut(take) };
    if (take.return < put.call) return { result: takenBefore(put, take) };
  }
  const items: Item[] = [];
  for (const [key, put] of puts) {
    const take = takes.get(key);
    if (take !== undefined || !put.isPending) items.push(makeItem(put, take));
  }
  return { container: { items, empties, pendingTakes } };
}

function makeItem(put: Operation, take: Operation | undefined): Item {
  return {
    value: put.input,
    put,
    take,
    putCall: put.call,
    putReturn: take === undefined ? put.return : Math.min(put.return, take.return),
    takeCall: take === undefined ? Number.POSITIVE_INFINITY : Math.max(take.call, put.call),
    takeReturn: take === undefined ? Number.POSITIVE_INFINITY : take.return,
  };
}

/** Returns the violation `result`, or `unsuited` if a pending removal could explain it. */
export function unlessUncertain({ items, pendingTakes }: Container, result: SpecialResult): SpecialResult {
  const isUncertain = pendingTakes.length > 0 && items.some((item) => item.take === undefined);
  return isUncertain ? unsuited("a removal without an answer may have taken a value") : result;
}

/** Describes when a value was certainly in the container, such as "7 must have been present from entry 12 to 40". */
export function stay(item: Item): string {
  const value = show(item.value);
  if (item.take === undefined) return `${value} was present from entry ${item.putReturn} on and was never removed`;
  return `${value} must have been present from entry ${item.putReturn} to ${item.takeCall}`;
}

export function proofOf(...items: readonly (Item | undefined)[]): (Operation | undefined)[] {
  return items.flatMap((item) => (item === undefined ? [] : [item.put, item.take]));
}

function takenTwice(first: Operation, second: Operation): SpecialResult {
  const line = `${show(first.output)} was inserted once but removed twice: by ${nameOf(first)}, and by ${nameOf(second)}`;
  return contradiction([line], [first, second]);
}

function neverPut(take: Operation): SpecialResult {
  return contradiction([`${nameOf(take)} removed ${show(take.output)}, which was never inserted`], [take]);
}

function takenBefore(put: Operation, take: Operation): SpecialResult {
  const line = `${nameOf(take)} returned ${show(take.output)} at entry ${take.return}, before ${nameOf(put)} inserted it (entry ${put.call})`;
  return contradiction([line], [put, take]);
}

/** An open time interval in which the container is certainly not empty, with the items that keep it so. */
export type Span = { readonly start: number; end: number; items: Item[] };

/**
 * Merges the overlapping intervals in which items are certainly present, and returns the resulting spans in time order.
 * Omits items whose insertion and removal overlap.
 */
export function mergeStays(items: readonly Item[]): Span[] {
  const sorted = items.filter((item) => item.putReturn < item.takeCall);
  sorted.sort((left, right) => left.putReturn - right.putReturn);
  const spans: Span[] = [];
  for (const item of sorted) {
    const span = spans[spans.length - 1];
    if (span === undefined || item.putReturn >= span.end) {
      spans.push({ start: item.putReturn, end: item.takeCall, items: [item] });
    } else {
      span.items.push(item);
      if (item.takeCall > span.end) span.end = item.takeCall;
    }
  }
  return spans;
}

/** Returns the last span that starts before `time`, if any. That span may also end before `time`. */
export function spanAround(spans: readonly Span[], time: number): Span | undefined {
  let low = 0;
  let high = spans.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (spans[middle]!.start < time) low = middle + 1;
    else high = middle;
  }
  return spans[low - 1];
}

/**
 * Builds the violation for a removal that found the container empty, although some value was present throughout the
 * call.
 */
export function notEmpty(empty: Operation, span: Span): SpecialResult {
  const cover: Item[] = [];
  for (let reached = empty.call; reached <= empty.return; ) {
    let best: Item | undefined;
    for (const item of span.items) {
      if ((item.putReturn < reached || item.putReturn <= empty.call) && item.takeCall > (best?.takeCall ?? reached)) {
        best = item;
      }
    }
    if (best === undefined) break;
    cover.push(best);
    reached = best.takeCall;
  }
  return contradiction(
    [
      `${nameOf(empty)} found the container empty, though it was never empty from entry ${empty.call} to ${empty.return}`,
      ...cover.slice(0, 6).map(stay),
    ],
    [empty, ...proofOf(...cover)],
  );
}

/**
 * Builds the conflict for a removal that found the container empty within a non-empty span. To resolve it, all the
 * span's values must be absent at some time during the call.
 */
export function emptyConflict(empty: Operation, span: Span): Conflict {
  const moments = span.items
    .map((item) => item.putReturn)
    .filter((moment) => empty.call <= moment && moment < empty.return);
  moments.push(empty.return);
  return { result: notEmpty(empty, span), items: span.items, moments: moments.sort((a, b) => a - b), isPut: isIn };
}

/** True if the item was certainly inserted strictly before `moment`. */
export function isIn(item: Item, moment: number): boolean {
  return item.putReturn < moment;
}
