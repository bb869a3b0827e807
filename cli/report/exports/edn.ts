/**
 * The history as Jepsen writes it: a map for each event, a line each, times in nanoseconds. `seedbed check` and
 * Jepsen's own checkers read it.
 *
 * Where operations have keys, values are the pairs of jepsen.independent. A completion repeats what was asked, as
 * `(assoc op :type :ok)` does.
 */
import type { HistoryEvent, PlainJson } from "../../../checkers/history.ts";
import type { RunOutcome } from "../../../run/result.ts";

const KEYWORD = /^[A-Za-z][\w*!?.-]*$/;

export function toEdn({ history }: Pick<RunOutcome, "history">): string {
  /** By process: the value that it invoked with last. */
  const asked = new Map<number, PlainJson>();
  return history
    .map((event) => {
      if (event.type === "invoke") asked.set(event.process, event.value);
      return `${formatEvent(event, valueIn(event, asked.get(event.process) ?? null))}\n`;
    })
    .join("");
}

/** What an event says in Jepsen: a read that was answered holds what it read, also when that is nothing. */
function valueIn({ type, f, value }: HistoryEvent, asked: PlainJson): PlainJson {
  const isRead = f === "read" || f === "get";
  return value === null && !(type === "ok" && isRead) ? asked : value;
}

function formatEvent({ index, timeUs, process, type, f, key, result, error }: HistoryEvent, value: PlainJson): string {
  // Of a compare-and-set that found another value Jepsen says that it failed.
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

/** Elle knows micro-operations by keywords: [[:append 3 1] [:r 3 nil]]. */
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
