/** What the CRDT checkers judge: updates that replicas took, with what they had seen, and what replicas showed. */
import type { PlainJson } from "../history.ts";
import { type Contents, covers, holds, nameOf, uniteInto, type UpdateId } from "./contents.ts";

/** A client's call, named as in its type: add, remove, increment, insert, move, …. */
export type Call = { readonly f: string; readonly key: string | null; readonly value: PlainJson };

export type UpdateRecord = {
  readonly id: UpdateId;
  readonly replica: string;
  readonly call: Call;
  /** What the replica chose and returned: the timestamp of a write, or the neighbours of an insert. */
  readonly told: PlainJson;
  /** The updates that the replica had before it applied this one. */
  readonly saw: Contents;
  /** The updates that the client had read. This update removes only those. Default: all that the replica had. */
  readonly observed?: Contents;
};

export type ReadRecord = {
  readonly replica: string;
  readonly holds: Contents;
  readonly value: PlainJson;
  /** A digest of the whole state; null where the recorder has none. */
  readonly state: string | null;
  /** Identifies the history that was trimmed. States are compared only if this is equal. */
  readonly trimmed: string;
  /** Virtual time, for display only. */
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
  /** What the replica held when it decided. */
  readonly saw: Contents;
  /** The updates that the client had read, as in UpdateRecord. */
  readonly observed?: Contents;
};

/** The context in which a declined call is checked. */
export type DeclinedView = {
  /** What the replica held, in the order of `updates` of the history. */
  readonly updates: readonly UpdateRecord[];
  /** The updates that the call applies to. */
  readonly spoken: readonly UpdateRecord[];
};

/** The context in which a read is checked: the replica's updates and their causal order. */
export type View = {
  /** In the order of `updates` of the history. */
  readonly updates: readonly UpdateRecord[];
  /** Empty when every update held is known. */
  readonly unanswered: readonly Call[];
};

/** The specification of a CRDT. Its messages have no subject: "shows 3, expected 5". */
export type CrdtSpec = {
  readonly name: string;
  /** Describes why `value` is wrong for the causally closed updates in the view, or returns null. */
  judge(view: View, value: PlainJson): string | null;
  /** The value that these updates give, where there is only one. A violation then shows how the read differs from it. */
  expected?(view: View): PlainJson;
  /** The time of an update, by which replicas trim history. Absent for types without history. */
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

/** The updates by name, and what follows from how they saw each other. */
export class UpdateIndex {
  readonly #byName: Map<string, UpdateRecord> = new Map();
  /** Ascending by counter. */
  readonly #byActor: Map<string, UpdateRecord[]> = new Map();
  /** Actors each of whose updates had seen all that the one before had: their last update speaks for all. */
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

  /** The updates held that are known, by actor, and how many are not. */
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

  /** True when the contents hold all that the known updates among them had seen. */
  isClosed(contents: Contents): boolean {
    for (const [actor, intervals] of contents) {
      const own = (this.#byActor.get(actor) ?? []).filter(({ id }) => holds(contents, id));
      const telling = this.#growing.has(actor) ? own.slice(-1) : own;
      if (intervals.length > 0 && !telling.every(({ saw }) => covers(contents, saw))) return false;
    }
    return true;
  }
}

/** Everything that one of these updates speaks about: what they take away or replace, if they do. */
export function observedBy(updates: Iterable<UpdateRecord>): Contents {
  const observed = new Map<string, readonly number[]>();
  for (const update of updates) uniteInto(observed, update.observed ?? update.saw);
  return observed;
}

/** The updates of a group that no other of the group speaks about. */
export function maximal(updates: readonly UpdateRecord[]): UpdateRecord[] {
  const observed = observedBy(updates);
  return updates.filter(({ id }) => !holds(observed, id));
}
