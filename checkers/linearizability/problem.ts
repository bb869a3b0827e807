/**
 * Prepares a history for the search: orders the returns, and determines which operations are open at each.
 *
 * Frontier i is the point just before the i-th return. An operation is open from frontier `opensAt` (the number of
 * returns before its call) up to that of its own return; a pending one stays open forever. The search's progress is
 * then a frontier plus a few bits for the open operations, instead of one bit per operation of the history (Lee and
 * Mathur, arXiv:2509.05586). Each open operation has a slot, a bit position that is reused after its return.
 *
 * Pending pure operations are omitted, because they have neither a result nor an effect.
 */
import type { Meter } from "../budget.ts";
import type { Operation } from "../history.ts";
import type { Model } from "./model.ts";

export type Kind = 0 | 1 | 2;
/** The kind of an operation that never changes the state, such as a read; see Model.isPure. */
export const PURE: Kind = 0;
/** The kind of an operation that overwrites the state without reading it; see Model.isBlind. */
export const BLIND: Kind = 1;
export const OTHER: Kind = 2;

export type Problem = {
  readonly operations: readonly Operation[];
  /** One representative of each class of interchangeable operations. */
  readonly classes: readonly Operation[];
  readonly classOf: Int32Array;
  readonly kindOf: Uint8Array;
  readonly slotOf: Int32Array;
  /** The number of 32-bit words in a bit set with one bit per concurrently open operation. */
  readonly words: number;
  /** The number of returns. It is also the final frontier, at which the search has succeeded. */
  readonly returns: number;
  /** The completed operations in order of return: entry i is the operation that returns at frontier i. */
  readonly returning: Int32Array;
  readonly opensAt: Int32Array;
  /** For each operation, the position of its return among all returns, or `returns` if it is pending. */
  readonly returnsAt: Int32Array;
  /**
   * The operations invoked between returns i - 1 and i are openingStart[i] to openingStart[i + 1] - 1, since operations
   * are sorted by invocation.
   */
  readonly openingStart: Int32Array;
};

/** The operations that are open at a frontier, which is the point just before one return. */
export type Frontier = {
  /**
   * The open operations that may change the state, in the order in which they are tried: earliest return first, pending
   * ones last.
   */
  readonly candidates: readonly number[];
  readonly pure: readonly number[];
  /** A bit mask of the slots of the open blind operations, which overwrite the state without reading it. */
  readonly blindMask: Int32Array;
  /**
   * A bit mask of the slots that must match for one configuration to dominate another: those of completed operations
   * that are neither pure nor blind.
   */
  readonly exactMask: Int32Array;
};

export function prepareProblem<S>(operations: readonly Operation[], model: Model<S>, meter: Meter): Problem {
  const kept = operations.filter((operation) => !(isOptional(operation) && model.isPure?.(operation) === true));
  const byCall = isSortedByCall(kept) ? kept : kept.slice().sort((left, right) => left.call - right.call);
  const count = byCall.length;
  meter.hold(count * 60);
  const { classes, classOf, kindOf } = classify(byCall, model);
  const returning = orderReturns(byCall);
  const returns = returning.length;
  const returnsAt = new Int32Array(count).fill(returns);
  for (let at = 0; at < returns; at += 1) returnsAt[returning[at]!] = at;
  const opensAt = new Int32Array(count);
  const openingStart = new Int32Array(returns + 2);
  let passed = 0;
  for (let operation = 0; operation < count; operation += 1) {
    // Closed intervals: an operation that is called at the very instant of a return is concurrent with it.
    while (passed < returns && byCall[returning[passed]!]!.return < byCall[operation]!.call) passed += 1;
    opensAt[operation] = passed;
    openingStart[passed + 1]! += 1;
  }
  for (let at = 0; at <= returns; at += 1) openingStart[at + 1]! += openingStart[at]!;
  const { slotOf, slots } = assignSlots(count, returning, openingStart);
  const words = Math.max(1, Math.ceil(slots / 32));
  return {
    operations: byCall,
    classes,
    classOf,
    kindOf,
    slotOf,
    words,
    returns,
    returning,
    opensAt,
    returnsAt,
    openingStart,
  };
}

/**
 * True if the operation has no return time, so that a linearization may omit it. It is either pending, or was relaxed
 * while shrinking and still has its result.
 */
export function isOptional(operation: Operation): boolean {
  return operation.return === Number.POSITIVE_INFINITY;
}

function isSortedByCall(operations: readonly Operation[]): boolean {
  for (let i = 1; i < operations.length; i += 1) if (operations[i - 1]!.call > operations[i]!.call) return false;
  return true;
}

/** Returns the indexes of the completed operations, sorted by return, and then by invocation. */
function orderReturns(operations: readonly Operation[]): Int32Array {
  const completed: number[] = [];
  for (let i = 0; i < operations.length; i += 1) if (!isOptional(operations[i]!)) completed.push(i);
  completed.sort((left, right) => operations[left]!.return - operations[right]!.return || left - right);
  return new Int32Array(completed);
}

type Classes = {
  readonly classes: readonly Operation[];
  readonly classOf: Int32Array;
  readonly kindOf: Uint8Array;
};

function classify<S>(operations: readonly Operation[], model: Model<S>): Classes {
  const byName = new Map<string, number>();
  const classes: Operation[] = [];
  const kinds: Kind[] = [];
  const classOf = new Int32Array(operations.length);
  const kindOf = new Uint8Array(operations.length);
  for (let i = 0; i < operations.length; i += 1) {
    const operation = operations[i]!;
    const isBlind = model.isBlind?.(operation) === true;
    const name = model.classOf?.(operation) ?? nameClass(operation, isBlind);
    let number = byName.get(name);
    if (number === undefined) {
      number = classes.length;
      byName.set(name, number);
      classes.push(operation);
      kinds.push(isBlind ? BLIND : !isOptional(operation) && model.isPure?.(operation) === true ? PURE : OTHER);
    }
    classOf[i] = number;
    kindOf[i] = kinds[number]!;
  }
  return { classes, classOf, kindOf };
}

/**
 * Returns the default name of an operation's class: its function, key, argument and result. The result is omitted for a
 * blind write, whose effect does not depend on it.
 */
function nameClass(operation: Operation, isBlind: boolean): string {
  const { input, output, f, key } = operation;
  const argument = typeof input === "number" ? `${input}` : JSON.stringify(input);
  const head = key === undefined ? `${f} ${argument}` : `${f} ${JSON.stringify(key)} ${argument}`;
  if (isBlind) return head;
  if (operation.isPending) return `${head} ?`;
  return `${head} ${typeof output === "number" ? output : JSON.stringify(output)}`;
}

function assignSlots(
  count: number,
  returning: Int32Array,
  openingStart: Int32Array,
): { slotOf: Int32Array; slots: number } {
  const slotOf = new Int32Array(count);
  const free: number[] = [];
  let slots = 0;
  for (let at = 0; at < openingStart.length - 1; at += 1) {
    for (let operation = openingStart[at]!; operation < openingStart[at + 1]!; operation += 1) {
      slotOf[operation] = free.pop() ?? slots;
      if (slotOf[operation] === slots) slots += 1;
    }
    if (at < returning.length) free.push(slotOf[returning[at]!]!);
  }
  return { slotOf, slots };
}

/** Size of the cache of frontiers. The search stays near its furthest frontier, so it needs few at a time. */
const CACHED_FRONTIERS = 1024;
const CHECKPOINT_EVERY = 32;

/**
 * Computes the operations that are open at any frontier, starting from the nearest earlier checkpoint, because the
 * search skips and revisits frontiers.
 */
export class Frontiers {
  readonly #problem: Problem;
  readonly #meter: Meter;
  readonly #cached: (Frontier & { readonly at: number; readonly bytes: number })[] = [];
  /**
   * For each checkpoint, the operations that opened before its frontier and are still open there, in order of
   * invocation.
   */
  readonly #checkpoints: (readonly number[])[] = [[]];

  constructor(problem: Problem, meter: Meter) {
    this.#problem = problem;
    this.#meter = meter;
  }

  at(frontier: number): Frontier {
    const cached = this.#cached[frontier % CACHED_FRONTIERS];
    return cached?.at === frontier ? cached : this.#build(frontier, cached?.bytes ?? 0);
  }

  /**
   * Returns the operations below index `count` that have not returned before `frontier`, which must be at or after the
   * checkpoint.
   */
  #openAt(checkpoint: number, frontier: number, count: number): number[] {
    const { returnsAt, openingStart } = this.#problem;
    const open = this.#checkpoints[checkpoint]!.filter((operation) => returnsAt[operation]! >= frontier);
    for (let operation = openingStart[checkpoint * CHECKPOINT_EVERY]!; operation < count; operation += 1)
      if (returnsAt[operation]! >= frontier) open.push(operation);
    return open;
  }

  #build(frontier: number, freedBytes: number): Frontier {
    const { returnsAt, kindOf, slotOf, words, openingStart, operations } = this.#problem;
    const checkpoint = Math.floor(frontier / CHECKPOINT_EVERY);
    for (let next = this.#checkpoints.length; next <= checkpoint; next += 1) {
      const carried = this.#openAt(next - 1, next * CHECKPOINT_EVERY, openingStart[next * CHECKPOINT_EVERY]!);
      this.#meter.hold(carried.length * 8 + 50);
      this.#checkpoints.push(carried);
    }
    const open = this.#openAt(checkpoint, frontier, openingStart[frontier + 1]!);
    const blindMask = new Int32Array(words);
    const exactMask = new Int32Array(words);
    const candidates: number[] = [];
    const pure: number[] = [];
    for (const operation of open) {
      const word = slotOf[operation]! >>> 5;
      const bit = 1 << (slotOf[operation]! & 31);
      if (kindOf[operation] === PURE) pure.push(operation);
      else candidates.push(operation);
      if (kindOf[operation] === BLIND) blindMask[word]! |= bit;
      else if (kindOf[operation] === OTHER && !isOptional(operations[operation]!)) exactMask[word]! |= bit;
    }
    candidates.sort((left, right) => returnsAt[left]! - returnsAt[right]! || left - right);
    const bytes = (open.length + words) * 8 + 100;
    this.#meter.hold(bytes - freedBytes);
    const built = { candidates, pure, blindMask, exactMask, at: frontier, bytes };
    this.#cached[frontier % CACHED_FRONTIERS] = built;
    return built;
  }
}
