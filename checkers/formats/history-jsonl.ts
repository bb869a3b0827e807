/**
 * Reads and writes `history-jsonl`, Seedbed's own history format: one JSON event per line, with Jepsen's field names.
 * The reader is streaming and strict.
 */
import { type EventType, type HistoryEvent, HistoryError, type PlainJson, show } from "../history.ts";
import { exactJson } from "../marked-values.ts";
import { readLines } from "./lines.ts";
import { jsonLineReader } from "./nested-values.ts";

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
  for (const { fields, line } of readObjects(chunks)) {
    const event = parseEvent(fields, line, Math.max(0, last + 1));
    if (event.index <= last) throw new HistoryError(line, `an index above ${last}`, `${event.index}`);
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

/** Yields the JSON object of each line that is not blank. Throws HistoryError if a line contains anything else. */
export function* readObjects(chunks: Iterable<string>): Generator<{ fields: Record<string, PlainJson>; line: number }> {
  const read = jsonLineReader();
  for (const each of readLines(chunks)) {
    const { text, number: line } = each;
    if (text.trim() === "") continue;
    const parsed = read(each);
    if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed))
      throw new HistoryError(line, "a JSON object", show(parsed));
    yield { fields: parsed as Record<string, PlainJson>, line };
  }
}

export function requireVersion(format: PlainJson, line: number): void {
  if (format === VERSION) return;
  const isNewer = typeof format === "number" && format > VERSION;
  const found = isNewer ? `version ${format}, which needs a newer Seedbed` : show(format);
  throw new HistoryError(line, `version ${VERSION} as format`, found);
}

function parseEvent(fields: Record<string, PlainJson>, line: number, nextIndex: number): HistoryEvent {
  const { format = VERSION } = fields;
  requireVersion(format, line);
  for (const name in fields) {
    if (!FIELDS.has(name) && name !== "format")
      throw new HistoryError(line, `only the fields ${[...FIELDS].join(", ")}`, show(name));
  }
  const { key, value, result, error, arrival } = fields;
  if (key !== undefined && typeof key !== "string") throw new HistoryError(line, "a string as key", show(key));
  if (arrival !== undefined && !ARRIVALS.includes(arrival))
    throw new HistoryError(line, `${ARRIVALS.join(" or ")} as arrival`, show(arrival));
  const event = eventOf({
    index: fields["index"] === undefined ? nextIndex : integer(fields["index"], "index", line, 0),
    timeUs: fields["timeUs"] === undefined ? -1 : integer(fields["timeUs"], "timeUs", line, -1),
    process: integer(fields["process"], "process", line, 0, PROCESS_MAX),
    type: eventType(fields["type"], line),
    f: functionName(fields["f"], line),
    key,
    value: value ?? null,
    result,
    error,
  });
  return arrival === undefined ? event : Object.assign(event, { arrival });
}

type OptionalField = "key" | "result" | "error";
type EventParts = Omit<HistoryEvent, OptionalField> & { readonly [Name in OptionalField]: HistoryEvent[Name] };

/** Returns an event without its undefined fields. It uses literals, because spreads make objects of twice the size. */
export function eventOf({ index, timeUs, process, type, f, key, value, result, error }: EventParts): HistoryEvent {
  const event: HistoryEvent =
    key === undefined ? { index, timeUs, process, type, f, value } : { index, timeUs, process, type, f, key, value };
  if (result !== undefined) Object.assign(event, { result });
  return error === undefined ? event : Object.assign(event, { error });
}

function integer(
  value: PlainJson | undefined,
  name: string,
  line: number,
  min: number,
  max = Number.MAX_SAFE_INTEGER,
): number {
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
