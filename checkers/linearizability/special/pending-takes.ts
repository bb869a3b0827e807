/**
 * Handles container histories with pending removals, by searching for the values that those removals took.
 *
 * A pending removal may have taken any value that no completed removal returned, at any time after its call, or
 * nothing. A value that may leave early constrains the others no more than one that stays, so choices are made lazily:
 * 1. The container's algorithm runs without the pending removals.
 * 2. If it finds a conflict, a relaxed run lets the earliest pending removal take every remaining value. A conflict
 *    that persists is a violation under every choice.
 * 3. Otherwise the conflict names some values, and times at one of which they must be gone. Each time is tried as their
 *    deadline, and the algorithm runs again. Deadlines can be met if the n-th earliest is never before the n-th
 *    earliest call of a pending removal (earliest deadline first).
 *
 * A conflict's list of times must be complete: every legal order has the values gone at one of them. The search is then
 * exact, and is undecided only if it exceeds a fixed amount of work.
 */
import type { Operation } from "../../history.ts";
import { type Container, type Item, proofOf } from "./containers.ts";
import { contradiction, type SpecialResult, unsuited } from "./special.ts";

export type Conflict = {
  /** The violation to report if no pending removal can resolve this conflict. */
  readonly result: SpecialResult;
  /** The values whose presence causes the conflict, including any that cannot be removed earlier. */
  readonly items: readonly Item[];
  /**
   * The candidate times, the likeliest first. In every legal order, none of `items` is in the container at one of these
   * times.
   */
  readonly moments: readonly number[];
  /** True if the item was certainly inserted by this time. */
  isPut(item: Item, moment: number): boolean;
};

/**
 * Checks a container history in which each pending removal is either assigned a value or omitted. Returns an order or a
 * conflict.
 */
export type Attempt = (items: readonly Item[]) => { readonly order: readonly Operation[] } | Conflict;

/** Maximum number of items, summed over all attempts, that the search for pending removals may examine. */
const WORK_MAX = 3_000_000;

export function decideContainer(container: Container, attempt: Attempt): SpecialResult {
  const { items, pendingTakes } = container;
  const outcome = attempt(items);
  if ("order" in outcome) return { kind: "valid", order: outcome.order };
  if (pendingTakes.length === 0 || items.every(({ take }) => take !== undefined)) return outcome.result;
  const search = new DeadlineSearch(items, pendingTakes, attempt);
  const hopeless = search.relax();
  if (hopeless !== undefined) return unexplained([hopeless], pendingTakes);
  const order = search.resolve(new Map(), outcome);
  if (order !== undefined) return { kind: "valid", order };
  if (search.isSpent)
    return unsuited(`${pendingTakes.length} removals without an answer may have taken too many values`);
  return unexplained(search.conflicts, pendingTakes);
}

/**
 * The time by which each value must be removed, keyed by its insertion. Only values without a completed removal have
 * one.
 */
type Deadlines = ReadonlyMap<Operation, number>;

class DeadlineSearch {
  readonly #items: readonly Item[];
  readonly #attempt: Attempt;
  /** The pending removals, in order of invocation. */
  readonly #takes: readonly Operation[];
  #workLeft = WORK_MAX;
  readonly conflicts: Conflict[] = [];

  constructor(items: readonly Item[], pendingTakes: readonly Operation[], attempt: Attempt) {
    this.#items = items;
    this.#attempt = attempt;
    this.#takes = pendingTakes.slice().sort((left, right) => left.call - right.call);
  }

  get isSpent(): boolean {
    return this.#workLeft <= 0;
  }

  /**
   * Returns a conflict that persists even if the earliest pending removal could take every remaining value, or
   * undefined if there is none.
   */
  relax(): Conflict | undefined {
    const take = this.#takes[0]!;
    const outcome = this.#attempt(
      this.#items.map((item) =>
        item.take === undefined ? { ...item, take, takeCall: Math.max(take.call, item.putCall) } : item,
      ),
    );
    return "order" in outcome ? undefined : outcome;
  }

  /**
   * Tries to resolve a conflict by adding deadlines for removals, recursively. Returns a legal order, or undefined if
   * there is none or the work limit is reached.
   */
  resolve(deadlines: Deadlines, conflict: Conflict): readonly Operation[] | undefined {
    this.conflicts.push(conflict);
    for (const moment of conflict.moments) {
      const tighter = tighten(deadlines, conflict, moment);
      if (tighter === undefined) continue;
      const takeOf = this.#assign(tighter);
      if (takeOf === undefined) continue;
      this.#workLeft -= this.#items.length;
      if (this.isSpent) return undefined;
      const outcome = this.#attempt(this.#items.map((item) => leaveBy(item, tighter, takeOf)));
      const order = "order" in outcome ? outcome.order : this.resolve(tighter, outcome);
      if (order !== undefined || this.isSpent) return order;
    }
    return undefined;
  }

  /**
   * Assigns a pending removal to each value that has a deadline, earliest deadline first. Returns undefined if a
   * deadline cannot be met.
   */
  #assign(deadlines: Deadlines): ReadonlyMap<Operation, Operation> | undefined {
    if (deadlines.size > this.#takes.length) return undefined;
    const sorted = [...deadlines].sort((left, right) => left[1] - right[1]);
    const takeOf = new Map<Operation, Operation>();
    for (const [i, [put, deadline]] of sorted.entries()) {
      if (this.#takes[i]!.call > deadline) return undefined;
      takeOf.set(put, this.#takes[i]!);
    }
    return takeOf;
  }
}

/**
 * Returns the deadlines extended so that the conflict's values are removed by `moment`. Undefined if a completed
 * removal makes that impossible, or if nothing changes.
 */
function tighten(deadlines: Deadlines, conflict: Conflict, moment: number): Deadlines | undefined {
  const tighter = new Map(deadlines);
  let isTighter = false;
  for (const item of conflict.items) {
    if (!conflict.isPut(item, moment) || item.takeCall <= moment) continue;
    if (item.take !== undefined && !item.take.isPending) return undefined;
    tighter.set(item.put, moment);
    isTighter = true;
  }
  return isTighter ? tighter : undefined;
}

/**
 * Returns the item with its assigned pending removal, if any. The removal counts as called at the deadline, so that any
 * pending removal called by then is interchangeable with it.
 */
function leaveBy(item: Item, deadlines: Deadlines, takeOf: ReadonlyMap<Operation, Operation>): Item {
  const take = takeOf.get(item.put);
  return take === undefined ? item : { ...item, take, takeCall: deadlines.get(item.put)! };
}

/**
 * Builds the violation for conflicts that no pending removal resolves. It describes the first conflict, and its proof
 * has the operations of all of them.
 */
function unexplained(conflicts: readonly Conflict[], pendingTakes: readonly Operation[]): SpecialResult {
  const proof = new Set<Operation>(pendingTakes);
  for (const { result, items } of conflicts) {
    if (result.kind === "invalid") for (const operation of result.evidence.proof) proof.add(operation);
    for (const operation of proofOf(...items)) if (operation !== undefined) proof.add(operation);
  }
  const first = conflicts[0]!.result;
  const count = pendingTakes.length;
  const told =
    count === 1
      ? "one removal has an unknown outcome, but no outcome makes the history valid"
      : `${count} removals have unknown outcomes, but no outcomes make the history valid`;
  return contradiction([...(first.kind === "invalid" ? first.evidence.lines : []), told], [...proof]);
}
