/** Converts the clients' history, and the stores' own observations, into the records that the CRDT checkers verify. */
import { type Contents, parseContents } from "../../checkers/crdt/contents.ts";
import type { Call, DeclinedRecord, ReadRecord, ReplicaHistory, UpdateRecord } from "../../checkers/crdt/record.ts";
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import type { Clock } from "../../systems/crdt/index.ts";
import {
  countsOf,
  type UpdateCounts,
  type UpdateRecord as UpdateStage,
} from "../../systems/crdt/replication/observation.ts";
import type { Backend } from "../../systems/crdt-store/backend.ts";
import type { OwnUpdate } from "../../systems/crdt-store/kind.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";

/** The value of a planned operation: the store to call (`at`), and the call's argument. */
export type StoreRequest = {
  readonly at: string;
  readonly value?: PlainJson;
  /**
   * If set, the call is based on its client's last read, from any store. If the client has not read yet, the call
   * applies to the store's current state.
   */
  readonly isOfRead?: true;
};

/** The result that the history records for a successful operation on a store. */
export type StoreAnswer = {
  readonly id?: readonly [string, number] | null;
  readonly told?: PlainJson;
  readonly held: PlainJson;
  /** The updates that the client's earlier read had seen, if the call carried that read's causal context. */
  readonly observed?: PlainJson;
  /** The call's argument as it was sent, if it was rewritten to name elements from an earlier read. */
  readonly asked?: PlainJson;
  readonly shown?: PlainJson;
  readonly state?: string;
  readonly trimmed?: string;
};

const READS = ["read", "final"];

export function isRead(f: string): boolean {
  return READS.includes(f);
}

export function callOf({ f, key, value }: Pick<HistoryEvent, "f" | "key" | "value">): Call {
  return { f, key: key ?? null, value: (value as StoreRequest).value ?? null };
}

/**
 * Builds the checkers' input from the clients' history alone. Update calls without a response are listed separately,
 * because reads may still include their effects.
 */
export function historyOfClients(events: readonly HistoryEvent[]): ReplicaHistory {
  const updates: UpdateRecord[] = [];
  const reads: ReadRecord[] = [];
  const open = new Map<number, HistoryEvent>();
  for (const event of events) {
    if (event.f === "agree") continue;
    if (event.type === "invoke") open.set(event.process, event);
    if (event.type === "fail") open.delete(event.process);
    if (event.type !== "ok") continue;
    open.delete(event.process);
    const { at } = event.value as StoreRequest;
    const { id, told, held, shown, state, trimmed, observed, asked } = event.result as unknown as StoreAnswer;
    if (isRead(event.f)) {
      const value = shown ?? null;
      const contents = { holds: parseContents(held), state: state ?? null, trimmed: trimmed ?? "" };
      reads.push({ replica: at, ...contents, value, timeUs: event.timeUs });
    } else if (id !== null && id !== undefined) {
      const name = { actor: id[0], counter: id[1] };
      const call = asked === undefined ? callOf(event) : { ...callOf(event), value: asked };
      const seen = {
        saw: parseContents(held),
        ...(observed === undefined ? {} : { observed: parseContents(observed) }),
      };
      updates.push({ id: name, replica: at, call, told: told ?? null, ...seen });
    }
  }
  const unanswered = [...open.values()].filter(({ f }) => !isRead(f)).map(callOf);
  return { updates, unanswered, reads };
}

export function updateOf(replica: string, record: StoreRecord & { readonly kind: "update" }): UpdateRecord {
  const id = { actor: record.id.actor, counter: record.id.sequence };
  return { id, told: (record.told ?? null) as PlainJson, ...askedOf(replica, record) };
}

/**
 * Returns the record of an update that a replica has just made by itself, such as the inheritance of rights after a
 * restart. Returns null for any other observation.
 */
export function ownUpdateOf(
  { host, key, actor, sequence, operation }: UpdateStage,
  store: Backend,
): UpdateRecord | null {
  if (operation === null) return null;
  const { f, value, told } = operation as OwnUpdate & { readonly value: PlainJson; readonly told: PlainJson };
  // The replica already counts the update, which is not part of its own past.
  const before = { ...countsOf(store.status().objects.get(key)!), [actor]: sequence - 1 };
  const saw = contentsOfCounts(key, Object.fromEntries(Object.entries(before).filter(([, count]) => count > 0)));
  const id = { actor: nameWithin(key, actor), counter: sequence };
  return { id, replica: host, call: { f, key: store.isKeyed ? key : null, value }, told, saw };
}

export function declinedOf(replica: string, record: StoreRecord & { readonly kind: "declined" }): DeclinedRecord {
  return { actor: record.actor, error: record.error, ...askedOf(replica, record) };
}

function askedOf(
  replica: string,
  { call: { f, key, value }, held, observed }: StoreRecord & { readonly kind: "update" | "declined" },
): Omit<UpdateRecord, "id" | "told"> {
  const read = observed === null ? {} : { observed: parseContents(observed as PlainJson) };
  return { replica, call: { f, key, value: value as PlainJson }, saw: contentsOf(held), ...read };
}

/**
 * Converts a version vector into a set of updates. For an object of a keyed store, `key` is prefixed to each actor's
 * name, because every object counts its updates separately.
 */
export function contentsOf(held: Clock, key = ""): Contents {
  const contents = new Map<string, readonly number[]>();
  held.forEach((actor, counter) => void contents.set(nameWithin(key, actor), [1, counter]));
  return contents;
}

export function contentsOfCounts(key: string, counts: UpdateCounts): Contents {
  const contents = new Map<string, readonly number[]>();
  for (const actor in counts) contents.set(nameWithin(key, actor), [1, counts[actor]!]);
  return contents;
}

function nameWithin(key: string, actor: string): string {
  return key === "" ? actor : `${key}|${actor}`;
}
