/**
 * Determines whether any write of a history succeeded. Reads of a store that never changed satisfy every model, so a
 * pass without a successful write proves nothing. Histories do not label their writes, so these are recognized by name.
 */
import { memoized } from "./formats/interning.ts";
import type { RecordedHistory } from "./formats/read-history.ts";
import type { HistoryEvent, Operation, PlainJson } from "./history.ts";

export type Writes = {
  readonly invoked: number;
  readonly hasSucceeded: boolean;
  /** The names of the write operations that were invoked, in order of first use. */
  readonly functions: readonly string[];
};

type Call = Pick<HistoryEvent, "f" | "value">;
type IsWrite = (call: Call) => boolean;

const WRITES =
  /^(write|put|post|patch|set|add|append|insert|create|edit|update|upsert|save|cas|inc|incr|increment|faa|transfer|enq|enqueue|push|send|acquire|txn)$/;
const READS = /^(r|read|get|head|options|scan|range|list|select|query|contains|peek|poll|watch|ping)$/;
const NAMES_MAX = 4;

/**
 * Returns a predicate that recognizes writes. `declared` names the functions that write; without it, they are inferred
 * from their names.
 */
export function writeTest(calls: readonly Call[], declared?: readonly string[]): IsWrite {
  return declared === undefined ? recognizer(calls) : (call) => declared.includes(call.f) && !isReadOnly(call);
}

/** True if a function is named like a read that returns data, such as get, scan or list. */
export function isNamedRead(f: string): boolean {
  return /^(r|read|get|scan|range|list|select|query|contains|peek)$/.test(firstWord(f));
}

export function writesOf(events: readonly HistoryEvent[], declared?: readonly string[]): Writes {
  const calls = events.filter(({ type }) => type === "invoke");
  const isWrite = writeTest(calls, declared);
  const functions = new Set<string>();
  let invoked = 0;
  for (const call of calls) {
    if (!isWrite(call)) continue;
    functions.add(call.f);
    invoked += 1;
  }
  // Whether each process's open call is a write. This is decided at the invocation, because a transaction's completion
  // need not repeat its micro-operations.
  const isWriting = new Map<number, boolean>();
  const hasSucceeded = events.some((event) => {
    if (event.type === "invoke") isWriting.set(event.process, isWrite(event));
    const isOfWrite = event.process < 0 ? isWrite(event) : isWriting.get(event.process) === true;
    return event.type === "ok" && isOfWrite && !isMismatch(event.f, event.result ?? event.value);
  });
  return { invoked, hasSucceeded, functions: [...functions] };
}

/** True if a call that is named like a write has succeeded. Later events then cannot change `hasSucceeded`. */
export function hasNamedWriteSucceeded(events: readonly HistoryEvent[]): boolean {
  const { hasSucceeded, functions } = writesOf(events);
  return hasSucceeded && functions.some((f) => WRITES.test(firstWord(f)));
}

/**
 * Returns the message that no write succeeded, which makes a pass meaningless. Null if one succeeded or none was
 * invoked.
 */
export function noWriteReason({ invoked, hasSucceeded, functions }: Writes): string | null {
  if (hasSucceeded || invoked === 0) return null;
  const names = [...functions.slice(0, NAMES_MAX), ...(functions.length > NAMES_MAX ? ["…"] : [])].join(", ");
  return `no write succeeded (${invoked} ${invoked === 1 ? "call" : "calls"} of ${names})`;
}

/**
 * If a history has writes but none is known to have succeeded, returns that reason, and a copy in which the pending
 * writes have failed. The copy is invalid if a read observed any of them. Otherwise returns null.
 */
export function withoutWrites(history: RecordedHistory): { reason: string; history: RecordedHistory } | null {
  const events = history.events.length > 0 ? history.events : (history.operations ?? []).flatMap(eventsOf);
  const reason = noWriteReason(writesOf(events));
  if (reason === null) return null;
  const isWrite = recognizer(events.filter(({ type }) => type === "invoke"));
  const operations = history.operations
    ?.filter(({ f, input, isPending }) => !(isPending && isWrite({ f, value: input })))
    .map((operation, id) => ({ ...operation, id }));
  return { reason, history: { ...history, operations, events: withFailures(history.events, isWrite) } };
}

function withFailures(events: readonly HistoryEvent[], isWrite: IsWrite): HistoryEvent[] {
  const open = new Map<number, HistoryEvent>();
  const failed = events.map((event): HistoryEvent => {
    if (event.type === "invoke" && isWrite(event)) open.set(event.process, event);
    else if (open.delete(event.process) && event.type === "info") return { ...event, type: "fail" };
    return event;
  });
  let index = events.at(-1)?.index ?? 0;
  for (const call of open.values()) failed.push({ ...call, type: "fail", index: ++index });
  return failed;
}

function eventsOf({ id, f, input, output, isPending }: Operation): HistoryEvent[] {
  const call = { index: id, timeUs: -1, process: id, type: "invoke", f, value: input } as const;
  return isPending ? [call] : [call, { ...call, type: "ok", result: output }];
}

/**
 * Returns a predicate that recognizes writes by name. If any call is named like a write, only such calls count, so that
 * a successful `delete` or unknown function does not hide their failure. Otherwise every call that is not a read
 * counts.
 */
function recognizer(calls: readonly Call[]): IsWrite {
  const isReadName = memoized((f) => READS.test(firstWord(f)));
  const isWriteName = memoized((f) => WRITES.test(firstWord(f)));
  const isRead: IsWrite = (call) => isReadName(call.f) || isReadOnly(call);
  const isNamed: IsWrite = (call) => isWriteName(call.f) && !isRead(call);
  return calls.some(isNamed) ? isNamed : (call) => !isRead(call);
}

/**
 * Returns the read or write verb that starts a name such as "pushBack", "get-all" or "POST /orders", or follows the
 * service in "kv/put". Empty if there is none.
 */
function firstWord(f: string): string {
  const words = f.split(/[/.]/, 2).map((part) => /^([A-Z]+\b|[A-Za-z][a-z]*)?/.exec(part)![0].toLowerCase());
  return words.find((word) => WRITES.test(word) || READS.test(word)) ?? "";
}

function isReadOnly({ f, value }: Call): boolean {
  return (
    f === "txn" && Array.isArray(value) && value.every((micro) => Array.isArray(micro) && READS.test(`${micro[0]}`))
  );
}

/** True for a compare-and-set that returned false, and so changed nothing. */
function isMismatch(f: string, result: PlainJson): boolean {
  return f === "cas" && result === false;
}
