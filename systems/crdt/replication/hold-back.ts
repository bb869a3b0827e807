/**
 * The hold-back queue for causal delivery. It keeps up to `countMax` operations that arrived before their dependencies,
 * until those have been applied. An operation that does not fit is dropped, and is retransmitted later.
 *
 * See Birman, Schiper, Stephenson 1991, "Lightweight causal and atomic group multicast".
 */
import type { Actor, Clock } from "../causal/clock.ts";
import type { OperationRecord, StoreRecord } from "./record.ts";

export type Ordered = Pick<OperationRecord, "actor" | "sequence" | "needs">;

export class HoldBack<R extends Ordered = OperationRecord> {
  readonly #countMax: number;
  /** The waiting operations, by actor and then by sequence number. Both maps are in order of arrival. */
  readonly #waiting: Map<Actor, Map<number, R>> = new Map();
  /**
   * For each actor, a lower bound on the sequence numbers of its waiting operations. It lets `takeReady` discard
   * obsolete operations without scanning them all.
   */
  readonly #lowest: Map<Actor, number> = new Map();
  #size = 0;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  get size(): number {
    return this.#size;
  }

  /** Adds an operation to the queue, unless it is already there. Returns false if the queue is full. */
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
   * Removes and returns an operation whose dependencies are all in `seen`, or returns null if there is none. It also
   * discards waiting operations that `seen` already contains.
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

  /** Returns the waiting operations. */
  all(): R[] {
    return [...this.#waiting.values()].flatMap((own) => [...own.values()]);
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

/**
 * True if an operation can be applied to a state with version vector `seen`: it is its actor's next operation, and all
 * its dependencies are in `seen`.
 */
export function isDeliverable(record: Ordered, seen: Clock): boolean {
  return record.sequence === seen.get(record.actor) + 1 && seen.covers(record.needs);
}

/** True if a record depends on updates that are not in `seen`. Recovery skips such a record. */
export function isGap(record: StoreRecord, seen: Clock): boolean {
  if (record.kind === "state") return false;
  if (record.kind === "delta") return record.from > seen.get(record.actor) + 1;
  return record.sequence > seen.get(record.actor) && !isDeliverable(record, seen);
}
