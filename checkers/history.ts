/**
 * Defines histories: the operations that clients invoked and the responses that they received, in order.
 *
 * Events are ordered by their index, never by their time, because many events of a simulation have the same time. An
 * invocation is completed by the next event of the same process: `ok` (it took effect), `fail` (it had no effect) or
 * `info` (the outcome is unknown). An operation without a completion, or with `info`, is pending forever: it may take
 * effect at any later point, or never. If `fail` has another meaning in a format, that format's reader translates it
 * (see formats/).
 */

import { readable } from "./marked-values.ts";
import { isSameValue, keyOfValue } from "./values.ts";

/** An immutable JSON value. Numbers that checkers compare are expected to be integers. */
export type PlainJson = null | boolean | number | string | readonly PlainJson[] | { readonly [key: string]: PlainJson };

export type EventType = "invoke" | "ok" | "fail" | "info";

/** An invocation or a completion in a history. It is one line of a `history-jsonl` file. */
export type HistoryEvent = {
  /** Position in the history. Strictly increasing; checkers order entries by it. */
  readonly index: number;
  /** Virtual time in microseconds; -1 if the format has none. */
  readonly timeUs: number;
  /** The client process. It has at most one open operation. */
  readonly process: number;
  /** An invocation, or a completion that took effect (`ok`), had none (`fail`), or may have one (`info`). */
  readonly type: EventType;
  /** The name of the operation, such as get, put, cas, read, write or enq. */
  readonly f: string;
  /** The key that the operation accesses, for models that check each key separately. */
  readonly key?: string;
  /** In an invocation, the argument. In a completion, the value that was read, or the argument again. */
  readonly value: PlainJson;
  /**
   * The call's return value, if `value` does not hold it: for example, true or false for a compare-and-set. Null means
   * that the call returned nothing.
   */
  readonly result?: PlainJson;
  /** The reason why the operation ended in `fail` or `info`. */
  readonly error?: PlainJson;
  /**
   * How the operation reached its client, if not in the usual way. `forwarded`: another client refused it first.
   * `open-loop`: the client does not wait for one call before it makes the next. Checkers ignore this field.
   */
  readonly arrival?: "forwarded" | "open-loop";
};

/** An invocation and its completion. A call that ended in `fail` had no effect and is not an Operation. */
export type Operation = {
  /** Position in the list of operations, in order of invocation. */
  readonly id: number;
  /** The client process that invoked the operation. */
  readonly process: number;
  /** The name of the operation, such as "read". */
  readonly f: string;
  /** The key that the operation accesses, for models that check each key separately. */
  readonly key: string | undefined;
  /** The argument of the invocation. */
  readonly input: PlainJson;
  /** The completion's `result`, or else its `value`. Null while pending. */
  readonly output: PlainJson;
  /**
   * True if the operation ended in `info` or never completed, so that it may take effect at any later time, or never.
   */
  readonly isPending: boolean;
  /** The index of the invocation in the history. */
  readonly call: number;
  /** The index of the completion in the history, or Infinity if the operation is pending. */
  readonly return: number;
  /** The time of the invocation, in microseconds. */
  readonly callUs: number;
  /** The time of the completion, in microseconds; -1 if the operation is pending or the format has no times. */
  readonly returnUs: number;
  /**
   * The time at which the operation completed with the status `fail`, in microseconds. Failed operations appear only in
   * the evidence for a violation. They have no result, so they are also marked as pending.
   */
  readonly failedUs?: number;
};

/** Thrown for a malformed history. It has the line, what was expected and what was found. */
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

/** Formats a value for a message: as JSON, truncated to 80 characters. */
export function show(value: unknown): string {
  const text = readable(value) ?? "nothing";
  return text.length <= 80 ? text : `${text.slice(0, 77)}...`;
}

/**
 * Pairs invocations with completions and omits operations that ended in `fail`. Throws HistoryError if indexes do not
 * increase, a process invokes twice, or a completion has no invocation.
 */
export function pairOperations(events: readonly HistoryEvent[]): Operation[] {
  // Maps each process to the position of its open invocation. Entries are set to undefined instead of being deleted,
  // because deletions make a Map reallocate its table.
  const open = new Map<number, number | undefined>();
  const completions = new Int32Array(events.length).fill(-1);
  const retired = new Set<number>();
  let last = Number.NEGATIVE_INFINITY;
  for (let position = 0; position < events.length; position += 1) {
    const event = events[position]!; // defined, as position is in range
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
    requireEchoedWrite(events[invocation]!, event);
    completions[invocation] = position;
    open.set(event.process, undefined);
    if (event.type === "info") retired.add(event.process);
  }
  return buildOperations(events, completions);
}

/**
 * Throws HistoryError if a completion names another function or key than its invocation. The completion may omit the
 * key.
 */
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

/**
 * Throws HistoryError if a transaction's completion has a key that its invocation lacks. The order of the
 * micro-operations may differ.
 */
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

/**
 * Throws HistoryError if the `ok` completion of a write has a non-null `value` other than the invoked one. Any other
 * return value belongs in `result`.
 */
function requireEchoedWrite(invocation: HistoryEvent, completion: HistoryEvent): void {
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
