/**
 * Searches for a linearization close to a suggested order. It can find one, but cannot prove that there is none.
 *
 * It follows the hint until the model rejects a step. It then tries deviations from its longest order, preferring few
 * and recent ones (Harvey and Ginsberg's limited discrepancy search, 1995). It evaluates the model only for the steps
 * that it tries, whereas search.ts evaluates every open operation.
 */
import type { Meter } from "../budget.ts";
import type { Operation } from "../history.ts";
import type { Model } from "./model.ts";
import { isOptional, type Problem } from "./problem.ts";
import type { StateTable } from "./states.ts";

/**
 * Suggests an order by ranking operations: a lower number probably took effect earlier. A pending operation gets
 * Infinity if it probably had no effect, and NaN if it is not worth trying.
 */
export type Hint = (operation: Operation) => number;

/**
 * A legal partial linearization, as a linked list from its last operation backwards. `at` is the number of returns that
 * it has got past.
 */
export type Prefix = {
  readonly parent: Prefix | null;
  readonly operation: number;
  readonly state: number;
  readonly at: number;
  /** The operations that have been invoked by this point, but are not yet linearized. */
  readonly open: readonly number[];
  /** The open pending operations that this order has skipped, although the hint ranked them earlier. */
  readonly skipped: readonly number[];
  /**
   * A hash of the set of linearized operations, to detect duplicates. A collision only makes the search miss a
   * candidate.
   */
  readonly placed: number;
};

/**
 * Yields the extensions of a prefix. A number between them is the added cost of the next extension: how much less
 * likely it is.
 */
type Moves = Iterator<Prefix | number>;

/** A model that can also measure how far an operation's actual result is from the one expected in a state. */
export type Measured<S> = Model<S> & { distance?(state: S, operation: Operation, meter: Meter): number };

type Tables<S> = {
  readonly problem: Problem;
  readonly model: Measured<S>;
  readonly states: StateTable<S>;
  readonly meter: Meter;
};

const DEVIATION_COST = 3;
const BACKTRACK_MAX = 1_000;

/**
 * Returns the longest legal order found near the hint. Gives up after `patience` consecutive attempts without progress.
 * Throws BudgetSpent if the budget runs out.
 */
export function followHint<S>({ problem, model, states, meter }: Tables<S>, hint: Hint, patience: number): Prefix {
  const { operations, classOf, returns, returning, openingStart } = problem;
  const ranks = operations.map(hint);
  const isPending = (operation: number): boolean => isOptional(operations[operation]!);

  function after(parent: Prefix | null, operation: number, state: number, skipped: readonly number[]): Prefix {
    const open = parent?.open.filter((each) => each !== operation) ?? [];
    let at = parent?.at ?? -1;
    while (at < returns && !open.includes(returning[at]!))
      for (let each = openingStart[++at]!; each < openingStart[at + 1]!; each++)
        if (!isPending(each) || !Number.isNaN(ranks[each])) open.push(each);
    meter.spend(4 + (open.length >> 3));
    meter.hold(400 + 8 * open.length);
    const mixed = Math.imul(operation + 1, 0x9e3779b1);
    const placed = (parent?.placed ?? 0) ^ Math.imul(mixed ^ (mixed >>> 15), 0x2c1b3c6d);
    return { parent, operation, state, at, open, skipped, placed };
  }

  function* movesFrom(prefix: Prefix, passedOver: readonly number[]): Moves {
    const { state, open } = prefix;
    const statesAfter = (operation: number): readonly number[] => {
      meter.spend(1);
      const all = states.after(state, classOf[operation]!);
      return isPending(operation) ? all.filter((next) => next !== state) : all;
    };
    const isDue = (each: number): boolean =>
      !isPending(each) || (ranks[each]! < Infinity && !passedOver.includes(each));
    const due = open.filter(isDue).sort((x, y) => ranks[x]! - ranks[y]! || x - y);
    // First try an operation that leaves the state unchanged, because it rarely prevents another from being legal.
    const idle = due.find((each) => !isPending(each) && statesAfter(each)[0] === state);
    if (idle !== undefined) yield* [after(prefix, idle, state, passedOver), DEVIATION_COST];
    let skipped = passedOver;
    let count = 0;
    for (const operation of due) {
      for (const next of statesAfter(operation))
        yield* [after(prefix, operation, next, skipped), count++ === 0 ? DEVIATION_COST : Number(isPowerOfTwo(count))];
      // The remaining operations are ranked after the one that returns next, so trying them costs more.
      if (operation === returning[prefix.at] && count++ === 0) yield 2;
      if (isPending(operation)) skipped = [...skipped, operation];
    }
    yield 1;
    const reached = new Set<number>();
    for (const operation of inTurns(open.filter((each) => !isDue(each))))
      for (const next of statesAfter(operation).filter((each) => !reached.has(each)))
        yield* [after(prefix, operation, next, passedOver), Number(isPowerOfTwo(reached.add(next).size))];
  }

  /**
   * Orders calls round-robin by function: the latest call of each function, then the second latest of each, and so on.
   */
  function inTurns(calls: readonly number[]): number[] {
    const counts = new Map<string, number>();
    const turnOf = ({ f }: Operation): number => counts.set(f, (counts.get(f) ?? 0) + 1).get(f)!;
    const turns = calls.toReversed().map((call) => ({ call, turn: turnOf(operations[call]!) }));
    meter.spend(calls.length);
    return turns.sort((x, y) => x.turn - y.turn).map(({ call }) => call);
  }

  /**
   * Returns the possible deviations from the order that ends at `end`, grouped by cost. It also makes that order the
   * new hint, so that a deviation keeps the corrections made after it.
   */
  function deviationsFrom(end: Prefix, seen: Set<string>): Moves[][] {
    const queues: Moves[][] = [];
    for (const operation of end.skipped) ranks[operation] = Infinity;
    for (let each: Prefix | null = end, back = 0; each !== null && back < BACKTRACK_MAX; each = each.parent, back++) {
      meter.spend(1);
      if (each.parent !== null) ranks[each.operation] = -Number.MAX_SAFE_INTEGER + BACKTRACK_MAX - back;
      seen.add(`${each.state} ${each.placed}`);
      (queues[32 - Math.clz32(back >> 1)] ??= []).unshift(movesFrom(each, []));
    }
    return queues;
  }

  function improve(from: Prefix): Prefix {
    const seen = new Set<string>();
    const queues = deviationsFrom(from, seen);
    let best = from;
    let attempts = 0;
    for (let cost = 0; cost < queues.length && best === from; cost++) {
      const queue = queues[cost] ?? [];
      while (queue.length > 0 && attempts < patience && best.at < returns) {
        const { done, value } = queue.at(-1)!.next();
        if (done) queue.pop();
        else if (typeof value === "number") (queues[cost + value] ??= []).push(queue.pop()!);
        else if (seen.size < seen.add(`${value.state} ${value.placed}`).size) {
          attempts++;
          if (value.at > best.at) {
            best = value;
            attempts = 0;
            queue.length = 0;
          }
          queue.push(movesFrom(value, value.skipped));
        }
      }
    }
    return best;
  }

  /**
   * Tries to get past the failing return by linearizing many open calls at once, since one result may reflect them all.
   * Adds each call that brings the expected result closer to the actual one. With `f`, adds each pending call of that
   * function that does not move it further away. Returns `from` if this fails.
   */
  function approach(from: Prefix, f?: string): Prefix {
    const failing = returning[from.at]!;
    const distanceOf = (state: number): number =>
      model.distance?.(states.stateOf(state), operations[failing]!, meter) ?? 0;
    let end = from;
    let distance = distanceOf(from.state);
    for (const operation of inTurns(from.open)) {
      if (operation === failing) continue;
      if (f !== undefined && (operations[operation]!.f !== f || !isPending(operation))) continue;
      const limit = f === undefined ? distance - 1 : distance;
      const closer = states.after(end.state, classOf[operation]!).find((state) => distanceOf(state) <= limit);
      if (closer === undefined) continue;
      end = after(end, operation, closer, []);
      distance = distanceOf(closer);
      const [state] = states.after(closer, classOf[failing]!);
      if (state !== undefined) return after(end, failing, state, []);
    }
    return from;
  }

  for (let best = after(null, -1, 0, []); ; ) {
    let next = improve(best);
    for (const f of [undefined, ...new Set(best.open.map((each) => operations[each]!.f))])
      if (next === best && best.at < returns) next = approach(best, f);
    if (next === best || next.at === returns) return next;
    best = next;
  }
}

function isPowerOfTwo(count: number): boolean {
  return (count & (count - 1)) === 0;
}
