/**
 * Indexes the history of a partitioned log: its sends and polls with their offsets, and the order of each key's values.
 *
 * Operations are send, poll or txn, each with a list of micro-operations in the form of jepsen.tests.kafka:
 * - ["send", key, value] in an invocation, and ["send", key, [offset, value]] in a completion. The offset may be null.
 * - ["poll", {key: [[offset, value], …]}].
 *
 * assign and subscribe change the keys that a process polls. A key's offsets may have gaps, because transaction markers
 * use some, so a message's position is the rank of its offset among all observed offsets.
 */
import { HistoryError, type PlainJson, show } from "../history.ts";
import { fieldText, nameOf } from "../marked-values.ts";
import { type Call, textOf, valueOfCall } from "./support.ts";

export type Send = {
  readonly call: Call;
  readonly key: string;
  readonly value: string;
  readonly offset: number | undefined;
};
export type PolledMessage = { readonly key: string; readonly value: string; readonly offset: number };
/** The messages that one poll micro-operation returned for one key, in order. */
export type Poll = { readonly call: Call; readonly key: string; readonly messages: readonly PolledMessage[] };

export type KafkaIndex = {
  readonly sends: readonly Send[];
  /** The polls of all `ok` calls, in order of completion. */
  readonly polls: readonly Poll[];
  /** For each key and offset, the values that sends or polls observed there. */
  readonly valuesAt: ReadonlyMap<string, ReadonlyMap<number, ReadonlySet<string>>>;
  /** For each key and value, the offsets at which sends or polls observed it. */
  readonly offsetsOf: ReadonlyMap<string, ReadonlyMap<string, ReadonlySet<number>>>;
  /** For each key, maps each observed offset to its rank among the key's observed offsets. */
  readonly rankOf: ReadonlyMap<string, ReadonlyMap<number, number>>;
};

export const MESSAGE_FUNCTIONS: readonly string[] = ["send", "poll", "txn"];

/** Indexes the sends and polls of the calls. Throws HistoryError for a malformed micro-operation. */
export function indexKafka(calls: readonly Call[]): KafkaIndex {
  const sends: Send[] = [];
  const polls: Poll[] = [];
  for (const call of calls) {
    if (!MESSAGE_FUNCTIONS.includes(call.invoke.f)) continue;
    const operations = call.outcome === "ok" ? valueOfCall(call) : call.invoke.value;
    if (!Array.isArray(operations)) throw unreadable(call, "a list of sends and polls", operations);
    for (const operation of operations as readonly PlainJson[]) readOperation(call, operation, sends, polls);
  }
  polls.sort((left, right) => left.call.completion!.index - right.call.completion!.index);
  const valuesAt = new Map<string, Map<number, Set<string>>>();
  const offsetsOf = new Map<string, Map<string, Set<number>>>();
  const note = (key: string, value: string, offset: number): void => {
    addTo(entry(valuesAt, key), offset, value);
    addTo(entry(offsetsOf, key), value, offset);
  };
  for (const { key, value, offset, call } of sends) {
    if (offset !== undefined && call.outcome === "ok") note(key, value, offset);
  }
  for (const { messages } of polls) for (const { key, value, offset } of messages) note(key, value, offset);
  const rankOf = new Map<string, Map<number, number>>();
  for (const [key, offsets] of valuesAt) {
    const sorted = [...offsets.keys()].sort((left, right) => left - right);
    rankOf.set(key, new Map(sorted.map((offset, rank) => [offset, rank])));
  }
  return { sends, polls, valuesAt, offsetsOf, rankOf };
}

function entry<K, I>(maps: Map<string, Map<K, I>>, key: string): Map<K, I> {
  const known = maps.get(key) ?? new Map<K, I>();
  maps.set(key, known);
  return known;
}

function addTo<K, V>(sets: Map<K, Set<V>>, key: K, value: V): void {
  const known = sets.get(key);
  if (known === undefined) sets.set(key, new Set([value]));
  else known.add(value);
}

function unreadable(call: Call, expected: string, found: PlainJson): HistoryError {
  return new HistoryError(0, `${expected} (entry ${call.completion?.index ?? call.invoke.index})`, show(found));
}

function readOperation(call: Call, operation: PlainJson, sends: Send[], polls: Poll[]): void {
  if (!Array.isArray(operation)) throw unreadable(call, "a send or a poll", operation);
  const [f, first, second] = operation as readonly (PlainJson | undefined)[];
  if (f === "send" && first !== undefined) {
    sends.push(readSend(call, nameOf(first) ?? textOf(first), second ?? null));
    return;
  }
  if (f !== "poll") throw unreadable(call, "a send or a poll", operation);
  if (call.outcome !== "ok" || first === undefined || first === null) return;
  if (typeof first !== "object" || Array.isArray(first)) throw unreadable(call, "messages by key", first);
  for (const [key, list] of Object.entries(first)) {
    if (!Array.isArray(list)) throw unreadable(call, "a list of [offset, value]", list);
    const name = fieldText(key);
    const messages = (list as readonly PlainJson[]).map((message) => readMessage(call, name, message));
    polls.push({ call, key: name, messages });
  }
}

function readSend(call: Call, key: string, given: PlainJson): Send {
  if (call.outcome !== "ok" || !Array.isArray(given)) return { call, key, value: textOf(given), offset: undefined };
  const [offset, value] = given as readonly (PlainJson | undefined)[];
  if (value === undefined || (offset !== null && typeof offset !== "number")) {
    throw unreadable(call, "[offset, value] of a send", given);
  }
  return { call, key, value: textOf(value), offset: offset ?? undefined };
}

function readMessage(call: Call, key: string, message: PlainJson): PolledMessage {
  const [offset, value] = Array.isArray(message) ? (message as readonly (PlainJson | undefined)[]) : [];
  if (typeof offset !== "number" || value === undefined) throw unreadable(call, "[offset, value] polled", message);
  return { key, value: textOf(value), offset };
}
