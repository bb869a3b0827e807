/**
 * Models a key-value store of strings with get, put and append, as in Porcupine's test data. An absent key holds "".
 *
 * kvAppendModel is the plain definition. kvAppendModelFor specializes it to one history, so that the search skips
 * orders that no get could have seen:
 * - A value that is not a prefix of any get's result can never be observed, nor can any extension of it, until the next
 *   put. All such values become one state, LOST.
 * - If the values written to a key are distinct and none is a prefix of another, a get's result identifies the writes
 *   that produced it. An append that some get saw is then legal only at the position where the get saw it.
 *
 * A history is linearizable under the specialized model exactly when it is under the plain one; a property test checks
 * that.
 */
import { type Operation, show } from "../../history.ts";
import type { Model } from "../model.ts";
import { compareText } from "../../values.ts";

/** The state that replaces every value that is not a prefix of any get's result. */
const LOST = null;
type AppendState = string | typeof LOST;

export function kvAppendModel(): Model<string> {
  return {
    ...COMMON,
    init: "",
    step: (state, operation) => stepPlain(state, operation),
    hash: (state) => state,
    describeState: show,
  };
}

/**
 * Returns the kv-append model specialized to one history, which speeds up the search. Pass all operations of all keys;
 * malformed ones are ignored here.
 */
export function kvAppendModelFor(operations: readonly Operation[]): Model<AppendState> {
  const seen = new Map<string, ReadValues>();
  const ours = operations.filter(
    (operation) => COMMON.functions.includes(operation.f) && COMMON.problemWith(operation) === undefined,
  );
  for (const [key, part] of groupByKey(ours)) seen.set(key, lookAt(part));
  return {
    ...COMMON,
    init: "",
    step: (state, operation) => stepRefined(state, operation, seen.get(operation.key ?? "")),
    hash: (state) => (state === LOST ? 0 : state),
    describeState: (state) => (state === LOST ? "a value that no get returned" : show(state)),
  };
}

const COMMON = {
  name: "kv-append",
  functions: ["get", "put", "append"],
  problemWith: (operation: Operation): string | undefined => {
    if (operation.f !== "get") return typeof operation.input === "string" ? undefined : "a string to write";
    return operation.isPending || typeof operation.output === "string" ? undefined : "a string that was read";
  },
  keyOf: (operation: Operation): string => operation.key ?? "",
  describe,
  isPure: (operation: Operation): boolean => operation.f === "get",
  isBlind: (operation: Operation): boolean => operation.f === "put",
};

function stepPlain(state: string, operation: Operation): readonly string[] {
  if (operation.f === "put") return [textOf(operation)];
  if (operation.f === "append") return [state + textOf(operation)];
  return operation.isPending || state === operation.output ? [state] : [];
}

/** What the gets of one key returned. */
type ReadValues = {
  /** The distinct results of the gets, sorted, so that those with a common prefix are adjacent. */
  readonly values: readonly string[];
  /**
   * The written strings that occur in some get's result. Undefined if the results cannot be split into writes
   * unambiguously.
   */
  readonly appended: ReadonlySet<string> | undefined;
};

function stepRefined(state: AppendState, operation: Operation, seen: ReadValues | undefined): readonly AppendState[] {
  if (operation.f === "get") return operation.isPending || state === operation.output ? [state] : [];
  const text = textOf(operation);
  const values = seen?.values ?? [];
  if (operation.f === "put") return [isPrefixOfAny(text, values) ? text : LOST];
  const next = state === LOST ? LOST : state + text;
  if (next !== LOST && isPrefixOfAny(next, values)) return [next];
  return seen?.appended?.has(text) === true ? [] : [LOST];
}

function isPrefixOfAny(text: string, values: readonly string[]): boolean {
  let low = 0;
  let high = values.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! < text) low = middle + 1;
    else high = middle;
  }
  return low < values.length && values[low]!.startsWith(text);
}

function lookAt(operations: readonly Operation[]): ReadValues {
  const returned = new Set<string>();
  const written: string[] = [];
  for (const operation of operations) {
    if (operation.f !== "get") written.push(textOf(operation));
    else if (!operation.isPending) returned.add(String(operation.output));
  }
  const values = [...returned].sort(compareText);
  written.sort(compareText);
  return { values, appended: isPrefixCode(written) ? partsOf(values, written) : undefined };
}

/**
 * True if the sorted strings are distinct and non-empty, and none is a prefix of another. A concatenation of them then
 * splits in only one way.
 */
function isPrefixCode(sorted: readonly string[]): boolean {
  if (sorted[0] === "") return false;
  for (let i = 1; i < sorted.length; i += 1) if (sorted[i]!.startsWith(sorted[i - 1]!)) return false;
  return true;
}

/** Splits each returned value into written strings, as far as possible, and returns the strings that occur. */
function partsOf(values: readonly string[], written: readonly string[]): ReadonlySet<string> {
  const known = new Set(written);
  const lengths = [...new Set(written.map((text) => text.length))].sort((left, right) => left - right);
  const parts = new Set<string>();
  for (const value of values) {
    for (let at = 0; at < value.length; ) {
      const length = lengths.find((candidate) => known.has(value.slice(at, at + candidate)));
      if (length === undefined) break;
      parts.add(value.slice(at, at + length));
      at += length;
    }
  }
  return parts;
}

function groupByKey(operations: readonly Operation[]): Map<string, Operation[]> {
  const parts = new Map<string, Operation[]>();
  for (const operation of operations) {
    const key = operation.key ?? "";
    const part = parts.get(key);
    if (part === undefined) parts.set(key, [operation]);
    else part.push(operation);
  }
  return parts;
}

/** Returns the string argument of a put or append. `problemWith` has already validated its type. */
function textOf(operation: Operation): string {
  return operation.input as string;
}

function describe(operation: Operation): string {
  const key = show(operation.key ?? "");
  if (operation.f === "get") return `get(${key}) -> ${operation.isPending ? "?" : show(operation.output)}`;
  return `${operation.f}(${key}, ${show(operation.input)})${operation.isPending ? " -> ?" : ""}`;
}
