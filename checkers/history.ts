/**
 * Histories: what clients invoked and what they were told, in the order in which it happened.
 *
 * The order of a history is the index of its events, never their time: a simulator has many ties. An invocation is
 * completed by the next event of the same process: `ok` (it happened), `fail` (it did not happen) or `info` (nobody
 * knows). An operation without a completion, or with `info`, is pending forever: it may take effect at any later
 * point, or never. Formats in which `fail` says more than that are translated by their reader (see formats/).
 */

import { readable } from "./marked-values.ts";
import { isSameValue, keyOfValue } from "./values.ts";

/** JSON, immutable. Numbers are integers wherever they are compared. */
export type PlainJson = null | boolean | number | string | readonly PlainJson[] | { readonly [key: string]: PlainJson };

export type EventType = "invoke" | "ok" | "fail" | "info";

/** One line of `history-jsonl`. */
export type HistoryEvent = {
  /** Position in the history. Strictly increasing; checkers order entries by it. */
  readonly index: number;
  /** Virtual time in microseconds; -1 if the format has none. */
  readonly timeUs: number;
  /** The client process. It has at most one open operation. */
  readonly process: number;
  /** An invocation, or a completion that took effect (`ok`), had none (`fail`), or may have one (`info`). */
  readonly type: EventType;
  /** The function: get, put, cas, read, write, enq, … */
  readonly f: string;
  /** The key, for models that are partitioned. */
  readonly key?: string;
  /** The argument at the invocation; what was read at the completion. */
  readonly value: PlainJson;
  /** What the call returned where that is not `value`: true or false of a compare-and-set, null for no result. */
  readonly result?: PlainJson;
  /** Why it ended in `fail` or `info`. */
  readonly error?: PlainJson;
  /** Another client had refused this work, or its own client did not wait for it. Checkers ignore that. */
  readonly arrival?: "forwarded" | "open-loop";
};

/** An invocation and its completion. A call that ended in `fail` had no effect and is not an Operation. */
export type Operation = {
  /** Position in the list of operations, in order of invocation. */
  readonly id: number;
  /** The client process that invoked it. */
  readonly process: number;
  /** The name of the operation, such as "read". */
  readonly f: string;
  /** The key, for models that are partitioned. */
  readonly key: string | undefined;
  /** The argument. */
  readonly input: PlainJson;
  /** The completion's `result`, or else its `value`. Null while pending. */
  readonly output: PlainJson;
  /** True if it ended in `info` or never completed, so that it may take effect at any later time. */
  readonly isPending: boolean;
  /** Index of the invocation. */
  readonly call: number;
  /** Index of the completion; Infinity when pending. */
  readonly return: number;
  /** The time of the invocation, in microseconds. */
  readonly callUs: number;
  /** -1 when pending, or where the format has no time. */
  readonly returnUs: number;
};

/** A history that cannot be read, with the place, what was expected and what was found. */
export class HistoryError extends Error {
  /** The line in the file, from 1; 0 if the error has no line. */
  readonly line: number;
  readonly expected: string;
  readonly found: string;
  constructor(line: number, expected: string, found: string) {
    super(`${line > 0 ? `line ${line}: ` : ""}expected ${expected}, found ${found}`);
    this.name = "HistoryError";
    this.line = line;
    this.expected = expected;
    this.found = found;
  }
}

/** A value as it appears in messages: JSON, cut at 80 characters. */
export function show(value: unknown): string {
  const text = readable(value) ?? "nothing";
  return text.length <= 80 ? text : `${text.slice(0, 77)}...`;
}

/**
 * Pairs invocations with completions and omits operations that ended in `fail`. Throws HistoryError if indexes do not
 * increase, a process invokes twice, or a completion has no invocation.
 */
export function pairOperations(events: readonly HistoryEvent[]): Operation[] {
  // Entries stay: a map that is deleted from keeps allocating new tables.
  const open = new Map<number, number | undefined>();
  const completions = new Int32Array(events.length).fill(-1);
  const retired = new Set<number>();
  let last = Number.NEGATIVE_INFINITY;
  for (let position = 0; position < events.length; position += 1) {
    const event = events[position]!; // position < length
    if (!(event.index > last)) throw new HistoryError(0, `an index above ${last}`, `${event.index} ${where(event)}`);
    last = event.index;
    if (event.type === "invoke") {
      if (retired.has(event.process)) {
        throw new HistoryError(0, `no invocation by a process after its info`, `${show(event.f)} ${where(event)}`);
      }
      if (open.get(event.process) !== undefined) {
        throw new HistoryError(0, "the completion of the previous operation", `a second invoke ${where(event)}`);
      }
      open.set(event.process, position);
      continue;
    }
    const invocation = open.get(event.process);
    if (invocation === undefined) {
      throw new HistoryError(0, "an invoke before the completion", `${event.type} ${where(event)}`);
    }
    requireSameOperation(events[invocation]!, event);
    demandEcho(events[invocation]!, event);
    completions[invocation] = position;
    open.set(event.process, undefined);
    if (event.type === "info") retired.add(event.process);
  }
  return buildOperations(events, completions);
}

/** Throws HistoryError when a completion names another function or key than its invocation. It may omit the key. */
export function requireSameOperation(invocation: HistoryEvent, completion: HistoryEvent): void {
  const { f, key } = invocation;
  if (completion.f !== f) {
    throw new HistoryError(0, `the completion of ${show(f)}`, `${show(completion.f)} ${where(completion)}`);
  }
  if (completion.key !== undefined && completion.key !== key) {
    const expected = `${key === undefined ? "no key" : `key ${show(key)}`}, as in the invocation`;
    throw new HistoryError(0, expected, `key ${show(completion.key)} ${where(completion)}`);
  }
  if (f === "txn") requireSameKeys(invocation, completion);
}

const KEYED_MICRO_OPERATIONS: ReadonlySet<PlainJson> = new Set(["r", "w", "append", "read", "write"]);

/** A transaction may complete its micro-operations in another order, but only on the keys that it was invoked with. */
function requireSameKeys(invocation: HistoryEvent, completion: HistoryEvent): void {
  const invoked = microKeys(invocation.value);
  const completed = microKeys(completion.value);
  if (invoked.length === 0 || invoked.includes(null) || completed.every((key, i) => key === invoked[i])) return;
  const known = new Set(invoked.map(keyOfValue));
  const other = completed.find((key) => !known.has(keyOfValue(key)));
  if (other === undefined) return;
  throw new HistoryError(
    0,
    `the keys ${show(invoked)}, as in the invocation`,
    `key ${show(other)} ${where(completion)}`,
  );
}

function microKeys(transaction: PlainJson): PlainJson[] {
  if (!Array.isArray(transaction)) return [];
  return transaction
    .filter((micro) => Array.isArray(micro) && micro.length > 1 && KEYED_MICRO_OPERATIONS.has(micro[0]))
    .map((micro) => micro[1]);
}

/** A write that is answered repeats what was written, if anything; another answer goes into `result`. */
function demandEcho(invocation: HistoryEvent, completion: HistoryEvent): void {
  if (completion.type !== "ok" || completion.result !== undefined || completion.value === null) return;
  if (invocation.f !== "write" && invocation.f !== "put") return;
  if (!isSameValue(invocation.value, completion.value)) {
    throw new HistoryError(
      0,
      `${show(invocation.value)}, as it was invoked`,
      `${show(completion.value)} ${where(completion)}`,
    );
  }
}

function where(event: HistoryEvent): string {
  return `(entry ${event.index}, process ${event.process})`;
}

function buildOperations(events: readonly HistoryEvent[], completions: Int32Array): Operation[] {
  const operations: Operation[] = [];
  for (let position = 0; position < events.length; position += 1) {
    const event = events[position]!;
    if (event.type !== "invoke") continue;
    const at = completions[position]!;
    const completion = at < 0 ? undefined : events[at]!;
    if (completion?.type === "fail") continue;
    const done = completion?.type === "ok" ? completion : undefined;
    operations.push({
      id: operations.length,
      process: event.process,
      f: event.f,
      key: event.key,
      input: event.value,
      output: done === undefined ? null : done.result === undefined ? done.value : done.result,
      isPending: done === undefined,
      call: event.index,
      return: done === undefined ? Number.POSITIVE_INFINITY : done.index,
      callUs: event.timeUs,
      returnUs: done === undefined ? -1 : done.timeUs,
    });
  }
  return operations;
}
