/**
 * Exports a history in Jepsen's EDN format: one map per line for each event, with times in nanoseconds. `seedbed check`
 * and Jepsen's own checkers read it.
 *
 * If operations have keys, values are the [key value] pairs of jepsen.independent. A completion repeats the
 * invocation's value, as `(assoc op :type :ok)` does.
 */
import type { HistoryEvent, PlainJson } from "../../../checkers/history.ts";
import type { RunOutcome } from "../../../run/result.ts";

const KEYWORD = /^[A-Za-z][\w*!?.-]*$/;

export function toEdn({ history }: Pick<RunOutcome, "history">): string {
  /** The value of the latest invocation of each process. */
  const asked = new Map<number, PlainJson>();
  return history
    .map((event) => {
      if (event.type === "invoke") asked.set(event.process, event.value);
      return `${formatEvent(event, valueIn(event, asked.get(event.process) ?? null))}\n`;
    })
    .join("");
}

/**
 * Returns an event's `:value` for Jepsen. A completion without a value repeats the invocation's value, except that a
 * successful read keeps its result even if that is null.
 */
function valueIn({ type, f, value }: HistoryEvent, asked: PlainJson): PlainJson {
  const isRead = f === "read" || f === "get";
  return value === null && !(type === "ok" && isRead) ? asked : value;
}

function formatEvent({ index, timeUs, process, type, f, key, result, error }: HistoryEvent, value: PlainJson): string {
  // Jepsen records a compare-and-set that found a different value as `:fail`.
  const isRefused = type === "ok" && f === "cas" && result === false;
  const text = f === "txn" ? formatTransaction(value) : formatValue(value);
  const fields = [
    `:index ${index}`,
    `:time ${timeUs * 1000}`,
    `:process ${process}`,
    `:type :${isRefused ? "fail" : type}`,
    `:f ${formatName(f)}`,
    `:value ${key === undefined ? text : `[${formatValue(key)} ${text}]`}`,
    ...(result === undefined || f === "cas" ? [] : [`:result ${formatValue(result)}`]),
    ...(error === undefined ? [] : [`:error ${formatValue(error)}`]),
  ];
  return `{${fields.join(", ")}}`;
}

/**
 * Formats a transaction with keywords for its micro-operations, as the Elle checker expects: [[:append 3 1] [:r 3
 * nil]].
 */
function formatTransaction(value: PlainJson): string {
  if (!Array.isArray(value)) return formatValue(value);
  const operations = (value as readonly PlainJson[]).map((each) => {
    if (!Array.isArray(each) || typeof each[0] !== "string") return formatValue(each);
    return `[${[formatName(each[0]), ...each.slice(1).map(formatValue)].join(" ")}]`;
  });
  return `[${operations.join(" ")}]`;
}

function formatName(name: string): string {
  return KEYWORD.test(name) ? `:${name}` : JSON.stringify(name);
}

function formatValue(value: PlainJson): string {
  if (value === null) return "nil";
  if (Array.isArray(value)) return `[${value.map(formatValue).join(" ")}]`;
  if (typeof value !== "object") return JSON.stringify(value);
  return `{${Object.entries(value)
    .map(([name, field]) => `${JSON.stringify(name)} ${formatValue(field as PlainJson)}`)
    .join(", ")}}`;
}
