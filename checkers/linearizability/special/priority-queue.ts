/**
 * Checks a priority queue (smallest value first) whose values are all distinct, in O(n log n).
 *
 * It follows Lee and Mathur (OOPSLA 2025). A value can be removed only when no smaller value is present, and it never
 * obstructs a smaller one. At a time when no smaller value is certainly present, all of them can be absent, by being
 * removed earlier or inserted later. The history is therefore linearizable exactly when the interval of each removal
 * contains such a time.
 *
 * Values are processed in ascending order, and a union-find structure gives the first time that is still free. A time
 * that is free for a larger value is also free for a smaller one, so the smaller values that can be removed by then
 * already are. A removal that finds nothing is treated as the removal of a value above all others. pending-takes.ts
 * handles removals that never returned.
 */
import { type Operation, show } from "../../history.ts";
import { type Item, matchItems, proofOf, stay } from "./containers.ts";
import { type Attempt, type Conflict, decideContainer } from "./pending-takes.ts";
import {
  contradiction,
  nameOf,
  orderByPoint,
  type OrderPoint,
  type Special,
  type SpecialResult,
  unsuited,
} from "./special.ts";

export const priorityQueueByValues: Special = { name: "priority-queue-by-values", check, replay };

export function isInsert(operation: Operation): boolean {
  return operation.f === "insert" || operation.f === "add";
}

function check(operations: readonly Operation[]): SpecialResult {
  if (operations.some((operation) => isInsert(operation) && typeof operation.input !== "number")) {
    return unsuited("a priority is not a number");
  }
  const matched = matchItems(operations, isInsert);
  if ("result" in matched) return matched.result;
  const { items, empties, pendingTakes } = matched.container;
  const rising = items.slice().sort((left, right) => Number(left.value) - Number(right.value));
  const gaps = new Gaps(operations);
  const container = { items: rising, empties, pendingTakes };
  return decideContainer(container, (some) => arrange(some, empties, gaps));
}

/**
 * Returns a linearization of the priority queue's operations, or a conflict. `rising` must be sorted by ascending
 * value.
 */
function arrange(rising: readonly Item[], empties: readonly Operation[], gaps: Gaps): ReturnType<Attempt> {
  gaps.clear();
  const placed: OrderPoint[] = [];
  for (const item of rising) {
    if (item.take !== undefined) {
      const point = gaps.firstFree(item.takeCall, item.takeReturn);
      if (point === undefined) return blockedRemovalConflict(item, item.take, rising, gaps);
      placed.push({ point, tie: 1, operations: [item.take] });
      // Insert as late as possible: at the insertion's return, or at the removal if that is earlier.
      placed.push({ point: Math.min(item.put.return, point), tie: 0, operations: [item.put] });
    } else placed.push({ point: item.putReturn, tie: 0, operations: [item.put] });
    gaps.cover(item.putReturn, item.takeCall);
  }
  for (const empty of empties) {
    const point = gaps.firstFree(empty.call, empty.return);
    if (point === undefined) return blockedRemovalConflict(undefined, empty, rising, gaps);
    placed.push({ point, tie: 2, operations: [empty] });
  }
  return { order: orderByPoint(placed) };
}

/**
 * Builds the conflict for a removal during which a smaller value was always present. To resolve it, all smaller values
 * must be absent in some gap between two events of the call; each gap is named by the event before it.
 */
function blockedRemovalConflict(
  item: Item | undefined,
  take: Operation,
  rising: readonly Item[],
  gaps: Gaps,
): Conflict {
  const limit = item === undefined ? Number.POSITIVE_INFINITY : Number(item.value);
  const from = item === undefined ? take.call : item.takeCall;
  const items = rising.filter(
    (other) => Number(other.value) < limit && other.putReturn < take.return && other.takeCall > from,
  );
  const ends = items.map(({ putReturn }) => putReturn).filter((end) => from < end && end < take.return);
  const moments = new Set([...ends, take.return].map((end) => gaps.before(end)));
  return {
    result: blockedRemoval(item, take, rising),
    items,
    moments: [...moments].filter((moment) => moment >= from).sort((left, right) => left - right),
    isPut: (other, moment) => other.putReturn <= moment,
  };
}

/**
 * Tracks which gaps between consecutive events are free, meaning that no value processed so far is certainly present.
 */
class Gaps {
  readonly #times: Float64Array;
  /** A union-find structure that leads from each gap to the first free gap at or after it. */
  readonly #next: Int32Array;

  constructor(operations: readonly Operation[]) {
    const times: number[] = [];
    for (const operation of operations) {
      times.push(operation.call);
      if (operation.return !== Number.POSITIVE_INFINITY) times.push(operation.return);
    }
    times.push(Number.POSITIVE_INFINITY);
    this.#times = Float64Array.from(times).sort();
    this.#next = Int32Array.from({ length: times.length + 1 }, (_, i) => i);
  }

  /** Marks all gaps as free. */
  clear(): void {
    for (let gap = 0; gap < this.#next.length; gap += 1) this.#next[gap] = gap;
  }

  /** Returns the time of the last event before `time`, or -Infinity if there is none. */
  before(time: number): number {
    return this.#times[this.#rank(time) - 1] ?? Number.NEGATIVE_INFINITY;
  }

  /** Returns the start of the first free gap between two times, or undefined if all are covered. */
  firstFree(from: number, to: number): number | undefined {
    const gap = this.#find(this.#rank(from));
    return gap < this.#rank(to) ? this.#times[gap] : undefined;
  }

  cover(from: number, to: number): void {
    const end = this.#rank(to);
    for (let gap = this.#find(this.#rank(from)); gap < end; gap = this.#find(gap)) this.#next[gap] = gap + 1;
  }

  #find(gap: number): number {
    let root = gap;
    while (this.#next[root] !== root) root = this.#next[root]!;
    for (let at = gap; at !== root; ) {
      const next = this.#next[at]!;
      this.#next[at] = root;
      at = next;
    }
    return root;
  }

  #rank(time: number): number {
    let low = 0;
    let high = this.#times.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#times[middle]! < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function blockedRemoval(item: Item | undefined, take: Operation, rising: readonly Item[]): SpecialResult {
  const from = item === undefined ? take.call : item.takeCall;
  const limit = item === undefined ? Number.POSITIVE_INFINITY : Number(item.value);
  const around = rising.filter(
    (other) => Number(other.value) < limit && other.putReturn < take.return && other.takeCall > from,
  );
  const what = item === undefined ? "found the queue empty" : `removed ${show(item.value)}`;
  return contradiction(
    [
      `${nameOf(take)} ${what} between entries ${from} and ${take.return}, though the queue always held a value that should have been removed first`,
      ...around.slice(0, 6).map(stay),
    ],
    [item?.put, take, ...proofOf(...around.slice(0, 20))],
  );
}

function replay(order: readonly Operation[]): string | undefined {
  const heap = new Set<number>();
  for (const operation of order) {
    if (isInsert(operation)) heap.add(Number(operation.input));
    else if (operation.isPending) {
      if (heap.size === 0) return `operation ${operation.id} took something from an empty heap`;
      heap.delete([...heap].reduce((least, value) => Math.min(least, value)));
    } else if (operation.output === null) {
      if (heap.size > 0) return `operation ${operation.id} found nothing among ${heap.size}`;
    } else {
      for (const value of heap) {
        if (value < Number(operation.output)) return `operation ${operation.id} left the smaller ${value}`;
      }
      heap.delete(Number(operation.output));
    }
  }
  return undefined;
}
