/**
 * Reads and writes `history-jsonl`, Seedbed's own history format: one JSON event per line, with Jepsen's field names.
 * The reader is streaming and strict.
 */
import { type EventType, type HistoryEvent, HistoryError, type PlainJson, show } from "../history.ts";
import { exactJson } from "../marked-values.ts";
import { readLines } from "./lines.ts";
import { readOneValue } from "./nested-values.ts";

const EVENT_TYPES: readonly EventType[] = ["invoke", "ok", "fail", "info"];
const ARRIVALS: readonly PlainJson[] = ["forwarded", "open-loop"];
/** The fields that the reader accepts. The `satisfies` clause ensures that the set has every field of HistoryEvent. */
const FIELDS = new Set(
  Object.keys({
    index: true,
    timeUs: true,
    process: true,
    type: true,
    f: true,
    key: true,
    value: true,
    result: true,
    error: true,
    arrival: true,
  } satisfies Record<keyof HistoryEvent, true>),
);

/**
 * The newest version of `history-jsonl` that can be read. A line may state its version in the field `format`. Version 1
 * is written without that field, because the readers of earlier releases reject unknown fields.
 */
const VERSION = 1;

/** The highest process number accepted, because checkers store process numbers in 32-bit integers. */
const PROCESS_MAX = 1_000_000_000;

/** Yields the events of a file. Throws HistoryError at the first invalid line. */
export function* readHistoryJsonl(chunks: Iterable<string>): Generator<HistoryEvent> {
  let last = Number.NEGATIVE_INFINITY;
  for (const line of readLines(chunks)) {
    if (line.text.trim() === "") continue;
    const event = parseEvent(line.text, line.number, Math.max(0, last + 1));
    if (event.index <= last) throw new HistoryError(line.number, `an index above ${last}`, `${event.index}`);
    last = event.index;
    yield event;
  }
}

/** Serializes an event as one line of JSON, including the line feed, with its fields in a fixed order. */
export function writeHistoryEvent(event: HistoryEvent): string {
  const { index, timeUs, process, type, f, key, value, result, error } = event;
  return `${exactJson({ index, timeUs, process, type, f, key, value, result, error })}\n`;
}

export function writeHistoryJsonl(events: Iterable<HistoryEvent>): string {
  let text = "";
  for (const event of events) text += writeHistoryEvent(event);
  return text;
}

/** Parses one line as a JSON object. Throws HistoryError if the line contains anything else. */
export function parseObject(text: string, line: number): Record<string, PlainJson> {
  const parsed = readOneValue(text, "json", line);
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) {
    throw new HistoryError(line, "a JSON object", show(parsed));
  }
  return parsed as Record<string, PlainJson>;
}

export function requireVersion(format: PlainJson, line: number): void {
  if (format === VERSION) return;
  const isNewer = typeof format === "number" && format > VERSION;
  const found = isNewer ? `version ${format}, which needs a newer Seedbed` : show(format);
  throw new HistoryError(line, `version ${VERSION} as format`, found);
}

function parseEvent(text: string, line: number, nextIndex: number): HistoryEvent {
  const { format = VERSION, ...fields } = parseObject(text, line);
  requireVersion(format, line);
  for (const name of Object.keys(fields)) {
    if (!FIELDS.has(name)) throw new HistoryError(line, `only the fields ${[...FIELDS].join(", ")}`, show(name));
  }
  const { key, value, result, error, arrival } = fields;
  if (key !== undefined && typeof key !== "string") throw new HistoryError(line, "a string as key", show(key));
  if (arrival !== undefined && !ARRIVALS.includes(arrival))
    throw new HistoryError(line, `${ARRIVALS.join(" or ")} as arrival`, show(arrival));
  return {
    index: "index" in fields ? integer(fields, "index", line, 0) : nextIndex,
    timeUs: "timeUs" in fields ? integer(fields, "timeUs", line, -1) : -1,
    process: integer(fields, "process", line, 0, PROCESS_MAX),
    type: eventType(fields["type"], line),
    f: functionName(fields["f"], line),
    ...(key === undefined ? {} : { key }),
    value: value ?? null,
    ...(result === undefined ? {} : { result }),
    ...(error === undefined ? {} : { error }),
    ...(arrival === undefined ? {} : { arrival: arrival as NonNullable<HistoryEvent["arrival"]> }),
  };
}

function integer(
  fields: Record<string, PlainJson>,
  name: string,
  line: number,
  min: number,
  max = Number.MAX_SAFE_INTEGER,
): number {
  const value = fields[name];
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < min || value > max) {
    const range = max === Number.MAX_SAFE_INTEGER ? `from ${min}` : `from ${min} to ${max}`;
    throw new HistoryError(line, `an integer ${range} as ${name}`, show(value));
  }
  return value;
}

/**
 * Parses an event type, or throws HistoryError. The readers of Jepsen's formats use it too, since the four types are
 * the same.
 */
export function eventType(value: PlainJson | undefined, line: number): EventType {
  // Returns the shared constant instead of the parsed string, to save memory.
  for (const type of EVENT_TYPES) if (value === type) return type;
  throw new HistoryError(line, "invoke, ok, fail or info as type", show(value));
}

function functionName(value: PlainJson | undefined, line: number): string {
  if (typeof value === "string" && value !== "") return value;
  throw new HistoryError(line, "the name of a function as f", show(value));
}
