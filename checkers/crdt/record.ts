/**
 * The input of the CRDT checkers: the updates that replicas made, each with the updates that it had seen, and the
 * values that reads returned.
 */
import type { PlainJson } from "../history.ts";
import { type Contents, covers, holds, nameOf, uniteInto, type UpdateId } from "./contents.ts";

/** A client's call on a CRDT. `f` is the name of the operation, such as add, remove, increment, insert or move. */
export type Call = { readonly f: string; readonly key: string | null; readonly value: PlainJson };

export type UpdateRecord = {
  readonly id: UpdateId;
  readonly replica: string;
  readonly call: Call;
  /**
   * Details that the replica chose when it made the update, such as the timestamp of a write or the neighbours of an
   * insert.
   */
  readonly told: PlainJson;
  /** The updates that the replica had before it applied this one. */
  readonly saw: Contents;
  /**
   * The updates that the client had read before its call. This update removes or overwrites only those. Defaults to
   * `saw`, all updates that the replica had.
   */
  readonly observed?: Contents;
};

export type ReadRecord = {
  readonly replica: string;
  readonly holds: Contents;
  readonly value: PlainJson;
  /** A digest of the replica's whole state at the read, or null if none was recorded. */
  readonly state: string | null;
  /**
   * Identifies how much history the replica had trimmed. The states of two reads are compared only if they agree on
   * this.
   */
  readonly trimmed: string;
  /** The virtual time of the read in microseconds. It is used only in messages. */
  readonly timeUs: number;
};

export type ReplicaHistory = {
  readonly updates: readonly UpdateRecord[];
  /** Calls without a response. Each may account for an update that reads include and `updates` lacks. */
  readonly unanswered: readonly Call[];
  readonly reads: readonly ReadRecord[];
};

/** A call that produced no update, because it was a no-op or the store refused it. */
export type DeclinedRecord = {
  readonly replica: string;
  /** The actor that would have made the update. */
  readonly actor: string;
  readonly call: Call;
  /** Why the call was refused; null for a no-op. */
  readonly error: string | null;
  /** The updates that the replica held when it declined the call. */
  readonly saw: Contents;
  /** The updates that the client had read before its call, and to which the call applies. Defaults to `saw`. */
  readonly observed?: Contents;
};

/** The context in which a declined call is checked. */
export type DeclinedView = {
  /** The updates that the replica held when it declined the call, grouped by actor and ascending by counter. */
  readonly updates: readonly UpdateRecord[];
  /**
   * The updates that the call would have removed or overwritten: those that the client had read, or else all that the
   * replica held.
   */
  readonly spoken: readonly UpdateRecord[];
};

/**
 * The context in which a read is checked: the updates that its replica held, each with the updates that it had seen.
 */
export type View = {
  /** The recorded updates that the replica held at the read, grouped by actor and ascending by counter. */
  readonly updates: readonly UpdateRecord[];
  /**
   * Calls without a response, which may explain updates that the replica held but that were not recorded. Empty if all
   * of its updates were recorded.
   */
  readonly unanswered: readonly Call[];
};

/**
 * The specification of a CRDT. Its checks describe a violation without naming the replica, as in "shows 3, expected 5".
 */
export type CrdtSpec = {
  readonly name: string;
  /** Describes why `value` is wrong for the causally closed updates in the view, or returns null. */
  judge(view: View, value: PlainJson): string | null;
  /**
   * Returns the value that a read must return, for types where that value is unique. A violation then shows the
   * difference from the actual value.
   */
  expected?(view: View): PlainJson;
  /**
   * Returns the logical time of an update, which replicas use to trim history. Absent for types that keep no history.
   */
  timeOf?(update: Pick<UpdateRecord, "told">): number;
  /** Checks the updates regardless of reads, for example that timestamps increase in causal order. */
  judgeUpdates?(index: UpdateIndex): string | null;
  /**
   * Describes why this call should have produced an update, or returns null. If absent, every call must produce one.
   */
  judgeDeclined?(declined: DeclinedRecord, view: DeclinedView): string | null;
  /** Checks constraints between reads, across all times and replicas. */
  judgeReads?(history: ReplicaHistory, index: UpdateIndex): string | null;
};

/** Indexes recorded updates by id and by actor, and answers queries about their causal dependencies. */
export class UpdateIndex {
  readonly #byName: Map<string, UpdateRecord> = new Map();
  /** Each actor's updates, ascending by counter. */
  readonly #byActor: Map<string, UpdateRecord[]> = new Map();
  /**
   * The actors whose `saw` sets only grow from one update to the next. For these, checking the last update's
   * dependencies covers the earlier updates too.
   */
  readonly #growing: Set<string> = new Set();

  constructor(updates: readonly UpdateRecord[]) {
    for (const update of updates) {
      this.#byName.set(nameOf(update.id), update);
      const own = this.#byActor.get(update.id.actor);
      if (own === undefined) this.#byActor.set(update.id.actor, [update]);
      else own.push(update);
    }
    for (const [actor, own] of this.#byActor) {
      own.sort((a, b) => a.id.counter - b.id.counter);
      if (own.every(({ saw }, i) => i === 0 || covers(saw, own[i - 1]!.saw))) this.#growing.add(actor);
    }
  }

  get all(): Iterable<UpdateRecord> {
    return this.#byName.values();
  }

  get(id: UpdateId): UpdateRecord | undefined {
    return this.#byName.get(nameOf(id));
  }

  /**
   * Returns the recorded updates that are in `contents`, grouped by actor, and the number of updates in `contents` that
   * have no record.
   */
  within(contents: Contents): { readonly known: UpdateRecord[]; readonly unknown: number } {
    const known: UpdateRecord[] = [];
    let held = 0;
    for (const [actor, intervals] of contents) {
      let i = 0;
      for (let j = 0; j < intervals.length; j += 2) held += intervals[j + 1]! - intervals[j]! + 1;
      for (const update of this.#byActor.get(actor) ?? []) {
        while (i < intervals.length && intervals[i + 1]! < update.id.counter) i += 2;
        if (i < intervals.length && intervals[i]! <= update.id.counter) known.push(update);
      }
    }
    return { known, unknown: held - known.length };
  }

  /** True if `contents` is causally closed: it includes every update that any of its recorded updates had seen. */
  isClosed(contents: Contents): boolean {
    for (const [actor, intervals] of contents) {
      const own = (this.#byActor.get(actor) ?? []).filter(({ id }) => holds(contents, id));
      const telling = this.#growing.has(actor) ? own.slice(-1) : own;
      if (intervals.length > 0 && !telling.every(({ saw }) => covers(contents, saw))) return false;
    }
    return true;
  }
}

/**
 * Returns the union of the updates that these updates had observed, which are the updates that they remove or
 * overwrite.
 */
export function observedBy(updates: Iterable<UpdateRecord>): Contents {
  const observed = new Map<string, readonly number[]>();
  for (const update of updates) uniteInto(observed, update.observed ?? update.saw);
  return observed;
}

/** Returns the causally maximal updates: those that no other update in the list had observed. */
export function maximal(updates: readonly UpdateRecord[]): UpdateRecord[] {
  const observed = observedBy(updates);
  return updates.filter(({ id }) => !holds(observed, id));
}
