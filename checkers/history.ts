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
  const pairing = new Pairing();
  for (const event of events) pairing.add(event);
  return pairing.finish();
}

/** Does the work of `pairOperations` one event at a time. It holds no event except the open invocations. */
export class Pairing {
  /** One slot for each invocation: its event while it is open, and then its operation, or undefined if it failed. */
  readonly #slots: (HistoryEvent | Operation | undefined)[] = [];
  // Maps each process to the slot of its open invocation. Entries are set to undefined instead of being deleted,
  // because deletions make a Map reallocate its table.
  readonly #open = new Map<number, number | undefined>();
  readonly #retired = new Set<number>();
  #last = Number.NEGATIVE_INFINITY;

  /** Adds the next event. Returns the invocation that it completes, if any. Throws like `pairOperations`. */
  add(event: HistoryEvent): HistoryEvent | undefined {
    const { index, process, type } = event;
    if (!(index > this.#last)) throw new HistoryError(0, `an index above ${this.#last}`, `${index} ${where(event)}`);
    this.#last = index;
    const slot = this.#open.get(process);
    if (type === "invoke") {
      if (this.#retired.has(process)) {
        throw new HistoryError(0, `no invocation by a process after its info`, `${show(event.f)} ${where(event)}`);
      }
      if (slot !== undefined) {
        throw new HistoryError(0, "the completion of the previous operation", `a second invoke ${where(event)}`);
      }
      this.#open.set(process, this.#slots.push(event) - 1);
      return undefined;
    }
    if (slot === undefined) throw new HistoryError(0, "an invoke before the completion", `${type} ${where(event)}`);
    const invocation = this.#slots[slot] as HistoryEvent;
    requireSameOperation(invocation, event);
    requireEchoedWrite(invocation, event);
    this.#slots[slot] = type === "fail" ? undefined : operationOf(invocation, type === "ok" ? event : undefined);
    this.#open.set(process, undefined);
    if (type === "info") this.#retired.add(process);
    return invocation;
  }

  /** Returns the invocations that have no completion yet. */
  openInvocations(): HistoryEvent[] {
    return [...this.#open.values()].flatMap((slot) => (slot === undefined ? [] : (this.#slots[slot] as HistoryEvent)));
  }

  /** Returns the operations, in order of invocation. No event may be added afterwards. */
  finish(): Operation[] {
    const slots = this.#slots;
    for (const slot of this.#open.values())
      if (slot !== undefined) slots[slot] = operationOf(slots[slot] as HistoryEvent, undefined);
    const operations = slots.filter((each) => each !== undefined) as Operation[];
    for (let id = 0; id < operations.length; id += 1) (operations[id] as { id: number }).id = id;
    return operations;
  }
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

/** Returns an operation, which has no id yet. It is pending unless `done`, its `ok` completion, is given. */
function operationOf(invocation: HistoryEvent, done: HistoryEvent | undefined): Operation {
  return {
    id: -1,
    process: invocation.process,
    f: invocation.f,
    key: invocation.key,
    input: invocation.value,
    output: done === undefined ? null : done.result === undefined ? done.value : done.result,
    isPending: done === undefined,
    call: invocation.index,
    return: done === undefined ? Number.POSITIVE_INFINITY : done.index,
    callUs: invocation.timeUs,
    returnUs: done === undefined ? -1 : done.timeUs,
  };
}

// V8 would store these numbers as small integers, and copy every operation after the first Infinity or late time. One
// operation with other values makes it choose a general representation from the start.
const UNTYPED = { index: null, timeUs: null } as unknown as HistoryEvent;
operationOf(UNTYPED, UNTYPED);
