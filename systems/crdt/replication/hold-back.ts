/**
 * Operations that came before something they depend on: they wait here, at most `countMax` of them, until it is there.
 *
 * Causal delivery after Birman, Schiper, Stephenson 1991, "Lightweight causal and atomic group multicast". What does
 * not fit is dropped and comes again by retransmission.
 */
import type { Actor, Clock } from "../causal/clock.ts";
import type { OperationRecord, StoreRecord } from "./record.ts";

export type Ordered = Pick<OperationRecord, "actor" | "sequence" | "needs">;

export class HoldBack<R extends Ordered = OperationRecord> {
  readonly #countMax: number;
  /** By actor and number, in the order of arrival. */
  readonly #waiting: Map<Actor, Map<number, R>> = new Map();
  /** No waiting operation of the actor has a lower number, so forgetting need not visit all of them. */
  readonly #lowest: Map<Actor, number> = new Map();
  #size = 0;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  get size(): number {
    return this.#size;
  }

  /** False when there is no room. */
  add(record: R): boolean {
    const own = this.#waiting.get(record.actor) ?? new Map<number, R>();
    if (own.has(record.sequence)) return true;
    if (this.#size >= this.#countMax) return false;
    this.#lowest.set(
      record.actor,
      Math.min(record.sequence, own.size > 0 ? this.#lowest.get(record.actor)! : Infinity),
    );
    own.set(record.sequence, record);
    this.#waiting.set(record.actor, own);
    this.#size += 1;
    return true;
  }

  /**
   * Takes out one operation that can be delivered on `seen`, null when there is none. Forgets those that `seen`
   * contains.
   */
  takeReady(seen: Clock): R | null {
    for (const [actor, own] of this.#waiting) {
      const have = seen.get(actor);
      let lowest = this.#lowest.get(actor)!;
      for (; lowest <= have && own.size > 0; lowest++) if (own.has(lowest)) this.#delete(actor, own, lowest);
      this.#lowest.set(actor, lowest);
      const next = own.get(have + 1);
      if (next === undefined || !seen.covers(next.needs)) continue;
      this.#delete(actor, own, next.sequence);
      return next;
    }
    return null;
  }

  clear(): void {
    this.#waiting.clear();
    this.#size = 0;
  }

  #delete(actor: Actor, own: Map<number, R>, sequence: number): void {
    own.delete(sequence);
    this.#size -= 1;
    if (own.size === 0) this.#waiting.delete(actor);
  }
}

/** Whether an operation can be delivered on `seen`: it is the next of its actor, and all it has seen is there. */
export function isDeliverable(record: Ordered, seen: Clock): boolean {
  return record.sequence === seen.get(record.actor) + 1 && seen.covers(record.needs);
}

/** Whether a record needs updates that are not there: a boot that finds one gives up the rest of its file. */
export function isGap(record: StoreRecord, seen: Clock): boolean {
  if (record.kind === "state") return false;
  if (record.kind === "delta") return record.from > seen.get(record.actor) + 1;
  return record.sequence > seen.get(record.actor) && !isDeliverable(record, seen);
}
