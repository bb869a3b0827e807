/**
 * Reduces a deque history by deleting values whose deletion does not change whether it is linearizable.
 *
 * Deleting any value from a legal order leaves it legal. Each rule therefore only has to show how its value is put back
 * into a legal order of the rest. E is one end and F the other. "Start" is the earliest time by which some value is
 * certainly inserted, so no other operation has to take effect before it.
 * - nested: v is pushed and popped at E, and every other operation at E that may take effect while v is certainly
 *   present belongs to a value that is pushed and popped at E within that time. Push v as late and pop it as early as
 *   possible. In between, the operations at E stay above v, and those at F never reach v, because each pop there finds
 *   its own value first.
 * - first: v can be pushed by the start, and is popped at E, at time q at the earliest. Every other operation at E can
 *   wait until q, and no value pushed at E must be popped at F by then. Push v into the empty deque at the start, delay
 *   the operations at E until q in their existing order, and pop v just before them. Until then, operations at F never
 *   reach v: the values whose push is delayed are popped later, and those whose pop is delayed lie behind the ones that
 *   F takes.
 * - last: the same rule with time reversed, which turns a deque history into a deque history.
 *
 * In a legal history without concurrency, these rules delete every value. Otherwise deque.ts decides the remainder.
 */
import type { Operation } from "../../history.ts";
import type { Item } from "./containers.ts";

export type End = "front" | "back";

/**
 * A value with the ends of the deque at which it was pushed and popped. `takeEnd` is undefined if it was never popped;
 * in reversed time, `putEnd` is.
 */
export type Piece = {
  readonly item: Item;
  readonly putEnd: End | undefined;
  readonly takeEnd: End | undefined;
  readonly putCall: number;
  readonly putReturn: number;
  readonly takeCall: number;
  readonly takeReturn: number;
};

/** A deque operation with its linearization point. In a list of steps, the points never decrease. */
export type Step = { readonly operation: Operation; readonly end: End; point: number };

export type Removal = {
  readonly rule: "nested" | "first" | "last";
  readonly piece: Piece;
  /** For the rules "first" and "last": the time at which the value is the only one in the deque. */
  readonly edge: number;
};

export function isSameEnd(piece: Piece): boolean {
  return piece.takeEnd === undefined || piece.takeEnd === piece.putEnd;
}

/**
 * Deletes values until no reduction rule applies, and returns the rest. Appends the deleted values to `removals`, in
 * order.
 */
export function peel(given: readonly Piece[], removals: Removal[]): readonly Piece[] {
  let pieces = given;
  for (;;) {
    const before = pieces.length;
    pieces = peelNested(pieces, removals);
    pieces = peelEdge(pieces, "first", removals);
    pieces = peelEdge(pieces, "last", removals);
    if (pieces.length === before || pieces.length === 0) return pieces;
  }
}

/** A push or pop of the value `index` at one end of the deque, with the interval in which it can take effect. */
type Use = { readonly index: number; readonly call: number; readonly return: number };

function usesOf(pieces: readonly Piece[], end: End): Use[] {
  const uses: Use[] = [];
  for (const [index, piece] of pieces.entries()) {
    if (piece.putEnd === end) uses.push({ index, call: piece.putCall, return: piece.putReturn });
    if (piece.takeEnd === end) uses.push({ index, call: piece.takeCall, return: piece.takeReturn });
  }
  return uses;
}

function peelNested(pieces: readonly Piece[], removals: Removal[]): readonly Piece[] {
  const isGone = new Uint8Array(pieces.length);
  for (const end of ["front", "back"] as const) {
    const uses = usesOf(pieces, end).sort((left, right) => left.call - right.call || left.index - right.index);
    const latest: number[] = [];
    for (const use of uses) latest.push(Math.max(use.return, latest[latest.length - 1] ?? use.return));
    const candidates: number[] = [];
    for (const [index, piece] of pieces.entries()) {
      if (piece.putEnd === end && piece.takeEnd === end) candidates.push(index);
    }
    const length = (index: number): number => pieces[index]!.takeCall - pieces[index]!.putReturn;
    candidates.sort((left, right) => length(left) - length(right) || left - right);
    for (const index of candidates) {
      if (isDisturbed(index, pieces, uses, latest, isGone)) continue;
      isGone[index] = 1;
      removals.push({ rule: "nested", piece: pieces[index]!, edge: 0 });
    }
  }
  return pieces.filter((_, index) => isGone[index] === 0);
}

/**
 * True if the rule "nested" cannot delete this value: while it is certainly present, another operation at its end may
 * take effect that does not belong to a value nested within it.
 */
function isDisturbed(
  index: number,
  pieces: readonly Piece[],
  uses: readonly Use[],
  latest: readonly number[],
  isGone: Uint8Array,
): boolean {
  const { putReturn, takeCall, putEnd } = pieces[index]!;
  for (let i = countUntil(uses, takeCall) - 1; i >= 0 && latest[i]! >= putReturn; i -= 1) {
    const use = uses[i]!;
    if (use.index === index || isGone[use.index] === 1 || use.return < putReturn) continue;
    const other = pieces[use.index]!;
    const isWithin = other.putCall > putReturn && other.takeReturn < takeCall;
    if (!isWithin || other.putEnd !== putEnd || other.takeEnd !== putEnd) return true;
  }
  return false;
}

/** Returns the number of operations in `uses` that were called at or before `time`. */
function countUntil(uses: readonly Use[], time: number): number {
  let low = 0;
  let high = uses.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (uses[middle]!.call <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

function peelEdge(pieces: readonly Piece[], rule: "first" | "last", removals: Removal[]): readonly Piece[] {
  const isGone = new Uint8Array(pieces.length);
  const peeling = new EdgePeeling(rule === "first" ? pieces : pieces.map(reverse), isGone);
  for (let found = peeling.next(); found !== undefined; found = peeling.next()) {
    const edge = rule === "first" ? found.start : -found.start;
    removals.push({ rule, piece: pieces[found.index]!, edge });
  }
  return pieces.filter((_, index) => isGone[index] === 0);
}

function reverse(piece: Piece): Piece {
  return {
    item: piece.item,
    putEnd: piece.takeEnd,
    takeEnd: piece.putEnd,
    putCall: -piece.takeReturn,
    putReturn: -piece.takeCall,
    takeCall: -piece.putReturn,
    takeReturn: -piece.putCall,
  };
}

/** Operations sorted by return, with a cursor `at` that skips those of values already deleted. */
type Queue = { readonly uses: readonly Use[]; at: number };

class EdgePeeling {
  readonly #pieces: readonly Piece[];
  readonly #isGone: Uint8Array;
  readonly #byPutReturn: Queue;
  /** The pushes of all values, sorted by call time. */
  readonly #waiting: readonly Use[];
  #waitingAt = 0;
  /** The undeleted values that can be pushed before any other must be. Invariant: their pushes all overlap. */
  #candidates: number[] = [];
  /** For each end of the deque, its operations, sorted by return. */
  readonly #uses: Readonly<Record<End, Queue>>;
  /** For each end, the values pushed there and popped at the other end, sorted by the call of the pop. */
  readonly #crossing: Readonly<Record<End, Queue>>;

  constructor(pieces: readonly Piece[], isGone: Uint8Array) {
    this.#pieces = pieces;
    this.#isGone = isGone;
    const puts = pieces.map(({ putCall, putReturn }, index): Use => ({ index, call: putCall, return: putReturn }));
    this.#waiting = puts.slice().sort((left, right) => compare(left.call, right.call) || left.index - right.index);
    this.#byPutReturn = queueOf(puts);
    this.#uses = { front: queueOf(usesOf(pieces, "front")), back: queueOf(usesOf(pieces, "back")) };
    const crossing = (end: End): Queue => {
      const takes: Use[] = [];
      for (const [index, { putEnd, takeEnd, takeCall }] of pieces.entries()) {
        const isCrossing = putEnd === end && takeEnd !== undefined && takeEnd !== end;
        if (isCrossing) takes.push({ index, call: takeCall, return: takeCall });
      }
      return queueOf(takes);
    };
    this.#crossing = { front: crossing("front"), back: crossing("back") };
  }

  /**
   * Deletes the next value to which the rule "first" applies, and returns it with its push time. Undefined if there is
   * none.
   */
  next(): { readonly index: number; readonly start: number } | undefined {
    const start = this.#earliest(this.#byPutReturn, -1);
    for (
      ;
      this.#waitingAt < this.#waiting.length && this.#waiting[this.#waitingAt]!.call <= start;
      this.#waitingAt += 1
    ) {
      this.#candidates.push(this.#waiting[this.#waitingAt]!.index);
    }
    const place = this.#candidates.findIndex((index) => this.#isFirst(index, start));
    if (place < 0) return undefined;
    const index = this.#candidates[place]!;
    this.#candidates.splice(place, 1);
    this.#isGone[index] = 1;
    return { index, start };
  }

  #isFirst(index: number, start: number): boolean {
    const { takeEnd, takeCall } = this.#pieces[index]!;
    if (takeEnd === undefined) return false;
    const taken = Math.max(takeCall, start);
    return (
      this.#earliest(this.#uses[takeEnd], index) >= taken && this.#earliest(this.#crossing[takeEnd], index) > taken
    );
  }

  /**
   * Returns the earliest time in the queue among the undeleted values other than `except`, or Infinity if there is
   * none.
   */
  #earliest(queue: Queue, except: number): number {
    const { uses } = queue;
    while (queue.at < uses.length && this.#isGone[uses[queue.at]!.index] === 1) queue.at += 1;
    for (let i = queue.at; i < uses.length; i += 1) {
      const { index } = uses[i]!;
      if (index !== except && this.#isGone[index] === 0) return uses[i]!.return;
    }
    return Number.POSITIVE_INFINITY;
  }
}

function queueOf(uses: readonly Use[]): Queue {
  const sorted = uses.slice().sort((left, right) => compare(left.return, right.return) || left.index - right.index);
  return { uses: sorted, at: 0 };
}

/** Compares two times. Subtraction would not work, because Infinity - Infinity is NaN. */
function compare(left: number, right: number): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

/**
 * Reinserts a deleted value's push and pop into a legal order of the remaining values, according to the rule that
 * deleted it.
 */
export function restore(steps: Step[], removal: Removal): void {
  const { piece, rule, edge } = removal;
  const { put, take } = piece.item;
  const pushed = (point: number): Step => ({ operation: put, end: piece.putEnd!, point });
  const popped = (point: number): Step[] =>
    take === undefined || piece.takeEnd === undefined ? [] : [{ operation: take, end: piece.takeEnd, point }];
  if (rule === "nested") {
    const from = placeOf(steps, (step) => step.point > piece.putReturn);
    const until = placeOf(steps, (step) => step.point >= piece.takeCall);
    steps.splice(until, 0, ...popped(piece.takeCall));
    steps.splice(from, 0, pushed(piece.putReturn));
  } else if (rule === "first") {
    const taken = Math.max(piece.takeCall, edge);
    const prefix = steps.splice(
      0,
      placeOf(steps, (step) => step.point > taken),
    );
    const [kept, waiting] = divide(prefix, piece.takeEnd);
    for (const step of kept) step.point = Math.max(step.point, edge);
    for (const step of waiting) step.point = taken;
    prepend(steps, [pushed(edge), ...kept, ...popped(taken), ...waiting]);
  } else {
    const put = Math.min(piece.putReturn, edge);
    const suffix = steps.splice(placeOf(steps, (step) => step.point >= put));
    const [kept, hurried] = divide(suffix, piece.putEnd);
    for (const step of kept) step.point = Math.min(step.point, edge);
    for (const step of hurried) step.point = put;
    for (const step of [...hurried, pushed(put), ...kept, ...popped(edge)]) steps.push(step);
  }
}

function divide(steps: readonly Step[], end: End | undefined): readonly [readonly Step[], readonly Step[]] {
  return [steps.filter((step) => step.end !== end), steps.filter((step) => step.end === end)];
}

function prepend(steps: Step[], more: readonly Step[]): void {
  const rest = steps.splice(0);
  for (const step of more) steps.push(step);
  for (const step of rest) steps.push(step);
}

/**
 * Returns the first index at which `holds` is true, by binary search. Once true, it must stay true for all later steps.
 */
function placeOf(steps: readonly Step[], holds: (step: Step) => boolean): number {
  let low = 0;
  let high = steps.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(steps[middle]!)) high = middle;
    else low = middle + 1;
  }
  return low;
}
