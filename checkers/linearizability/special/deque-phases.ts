/**
 * Tries to construct a linearization of a deque history by treating it as two stacks and two queues.
 *
 * An order is legal if and only if it is legal for each pair of values. So, for an end E and the other end F:
 * - The values pushed and popped at E form a stack. While one of them is present, no other value is pushed or popped at
 *   E.
 * - The values that travel from E to F form a queue, and so do those from F to E. The two queues are never both
 *   non-empty, because their values would block each other. A value that is never popped belongs to the queue of its
 *   end, but two such values do not conflict.
 *
 * Each stack or queue can be arranged to be empty whenever none of its values is certainly present. A stack therefore
 * excludes other operations at its end during its non-empty spans, and a queue excludes the other queue. That narrows
 * the intervals in which operations can take effect, which in turn lengthens some spans. Finally, each queue processes
 * its values as early as its span allows.
 *
 * This is only a heuristic. Some values are left with a choice between disjoint intervals, which is not explored, so a
 * failure does not prove that no order exists.
 */
import type { Operation } from "../../history.ts";
import { type Item, mergeStays, type Span, spanAround } from "./containers.ts";
import type { End, Piece } from "./deque-peel.ts";
import { findInversion, topologicalOrder } from "./queue.ts";
import { orderByPoint, type OrderPoint } from "./special.ts";
import { linearizeStack } from "./stack.ts";

/**
 * The number of rounds in which the operations' intervals are narrowed. Each round can lengthen spans, which allows
 * further narrowing.
 */
const ROUNDS_MAX = 6;

const ENDS = ["front", "back"] as const;

type Spans = readonly Span[];

/** For each end of the deque, the spans in which its stack is non-empty, so that other values cannot use that end. */
type Holes = Readonly<Record<End, Spans>>;

type Flow = { readonly from: End; readonly to: End; items: readonly Item[] };

/**
 * Returns an order that is probably legal, or undefined if none was found. The caller must verify it by replaying it.
 */
export function arrangePhases(pieces: readonly Piece[]): readonly OrderPoint[] | undefined {
  const placed: OrderPoint[] = [];
  const holes: Record<End, Spans> = { front: [], back: [] };
  for (const end of ENDS) {
    const stack = pieces.filter((piece) => piece.putEnd === end && piece.takeEnd === end);
    holes[end] = mergeStays(stack.map((piece) => piece.item));
    if (linearizeStack(holes[end], placed) !== undefined) return undefined;
  }
  const one = flowFrom("front", pieces);
  const other = flowFrom("back", pieces);
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    if (!narrow(one, other, holes) || !narrow(other, one, holes)) return undefined;
  }
  const spansOf: Holes = { front: mergeStays(one.items), back: mergeStays(other.items) };
  const isPlaced =
    placeFlow(one, spansOf.front, [holes.front, holes.back, spansOf.back], holes, placed) &&
    placeFlow(other, spansOf.back, [holes.front, holes.back, spansOf.front], holes, placed);
  return isPlaced ? placed : undefined;
}

/** Returns the values that are pushed at the end `from`, and popped at the other end or never. */
function flowFrom(from: End, pieces: readonly Piece[]): Flow {
  const flowing = pieces.filter((piece) => piece.putEnd === from && piece.takeEnd !== from);
  return { from, to: from === "front" ? "back" : "front", items: flowing.map((piece) => piece.item) };
}

/**
 * Narrows the intervals of a flow's operations to exclude the times at which a stack or the opposite flow blocks them.
 * Returns false if an interval becomes empty.
 */
function narrow(flow: Flow, opposite: Flow, holes: Holes): boolean {
  const leaving = mergeStays(opposite.items.filter((item) => item.take !== undefined));
  const all = mergeStays(opposite.items);
  const narrowed = flow.items.map((item): Item => {
    const spans = item.take === undefined ? leaving : all;
    const puts = [holes[flow.from], spans];
    const takes = [holes[flow.to], spans];
    const takeReturn = latest(takes, item.takeReturn);
    const putCall = earliest(puts, item.putCall);
    const putReturn = latest(puts, Math.min(item.putReturn, takeReturn));
    const takeCall = item.take === undefined ? item.takeCall : earliest(takes, Math.max(item.takeCall, putCall));
    return { ...item, putCall, putReturn, takeCall, takeReturn };
  });
  flow.items = narrowed;
  return narrowed.every((item) => item.putCall <= item.putReturn && item.takeCall <= item.takeReturn);
}

/** Returns the earliest time at or after `from` that is inside none of the forbidden spans. */
function earliest(forbidden: readonly Spans[], from: number): number {
  for (let time = from; ; ) {
    let moved = time;
    for (const spans of forbidden) {
      const span = spanAround(spans, moved);
      if (span !== undefined && moved < span.end) moved = span.end;
    }
    if (moved === time) return time;
    time = moved;
  }
}

function latest(forbidden: readonly Spans[], until: number): number {
  for (let time = until; ; ) {
    let moved = time;
    for (const spans of forbidden) {
      const span = spanAround(spans, moved);
      if (span !== undefined && moved < span.end) moved = span.start;
    }
    if (moved === time) return time;
    time = moved;
  }
}

/**
 * Tie-breakers for operations at the same time: first those that end a queue's span, then instant push-pop pairs, then
 * those that begin a span. Stack operations come before or after all of these.
 */
const END_TIE = -1;
const MOMENT_TIE = 0;
const BEGIN_TIE = 1;

function placeFlow(flow: Flow, spans: Spans, others: readonly Spans[], holes: Holes, placed: OrderPoint[]): boolean {
  const inside = new Map<Span, Item[]>();
  for (const span of spans) inside.set(span, span.items.slice());
  for (const item of flow.items) {
    if (item.putReturn < item.takeCall || item.take === undefined) continue;
    const point = earliest([...others, spans], item.takeCall);
    const span = spanAround(spans, item.takeCall);
    if (point <= item.putReturn) placed.push({ point, tie: MOMENT_TIE, operations: [item.put, item.take] });
    else if (span !== undefined && item.takeCall < span.end) inside.get(span)!.push(item);
    else return false;
  }
  for (const [span, items] of inside) {
    if (findInversion(items) !== undefined) return false;
    placeQueue(items, span, earliest([holes[flow.to]], span.start), placed);
  }
  return true;
}

function placeQueue(items: readonly Item[], span: Span, takesFrom: number, placed: OrderPoint[]): void {
  let putPoint = span.start;
  let takePoint = takesFrom;
  const tieOf = (point: number): number => (point >= span.end ? END_TIE : BEGIN_TIE);
  for (const item of topologicalOrder(items)) {
    putPoint = Math.max(putPoint, item.putCall);
    placed.push({ point: putPoint, tie: tieOf(putPoint), operations: [item.put] });
    if (item.take === undefined) continue;
    takePoint = Math.max(takePoint, item.takeCall);
    placed.push({ point: takePoint, tie: tieOf(takePoint) + TAKE_TIE, operations: [item.take] });
  }
}

/** Added to a removal's tie-breaker, so that it follows the insertions at the same time. */
const TAKE_TIE = 0.5;

/** Returns each operation with its linearization point, in linearization order. */
export function orderPhases(placed: readonly OrderPoint[]): readonly (readonly [Operation, number])[] {
  const pointOf = new Map<Operation, number>();
  for (const { point, operations } of placed) for (const operation of operations) pointOf.set(operation, point);
  return orderByPoint(placed).map((operation) => [operation, pointOf.get(operation)!] as const);
}
