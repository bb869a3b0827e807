/**
 * Reads Jepsen's histories in EDN (`jepsen-edn`) or JSON (`jepsen-json`): maps of operations, either in one vector or
 * one after another.
 *
 * `fail` means that the operation had no effect, even for a cas (unlike in the 2014 layout of `jepsen-log`). Times in
 * the file are nanoseconds. Processes are integers or names, and the nemesis's events are set aside. Some published
 * histories lack fields, which have these fallbacks:
 * - :process falls back to :client, or -1.
 * - :f falls back to "txn" if the value is a list of micro-operations.
 *
 * An event's index is always its position in the file. :index is optional, and is only checked to increase.
 *
 * The fields of `history-jsonl` are also understood, because a file of that format is read here if it is an array or
 * omits `timeUs`. All other fields are ignored.
 */
import { type HistoryEvent, HistoryError, type PlainJson, show } from "../history.ts";
import { nameOf, numberOf, readable, unmarked } from "../marked-values.ts";
import { canonicalText } from "../values.ts";
import { eventOf, eventType, requireVersion } from "./history-jsonl.ts";
import { memoized } from "./interning.ts";
import { readNestedValues, type Syntax } from "./nested-values.ts";
import { type NemesisEntry, ProcessNames } from "./processes.ts";

export type Fields = { readonly [name: string]: PlainJson };

/**
 * Yields the clients' events, and adds those of the nemesis to `nemesis`. Throws HistoryError if the input is truncated,
 * damaged or out of order.
 */
export function* readJepsen(
  chunks: Iterable<string>,
  syntax: Syntax,
  keyOf: (fields: Fields, line: number) => string | undefined = anyKeyOf,
  nemesis: NemesisEntry[] = [],
): Generator<HistoryEvent> {
  const processes = new ProcessNames();
  let lastIndex = Number.NEGATIVE_INFINITY;
  let position = 0;
  for (const { value, line } of readNestedValues(chunks, syntax)) {
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      throw new HistoryError(line, "a map for each operation", show(value));
    }
    const fields = value as Fields;
    if (syntax === "json" && typeof fields["format"] === "number") requireVersion(fields["format"], line);
    const key = keyOf(fields, line);
    const given = fields["index"];
    if (given !== undefined && given !== null) {
      if (typeof given !== "number" || !Number.isSafeInteger(given)) {
        throw new HistoryError(line, "an integer as index", show(given));
      }
      if (given <= lastIndex) throw new HistoryError(line, `an index above ${lastIndex}`, `${given}`);
      lastIndex = given;
    }
    const process = processes.numberOf(fields["process"] ?? fields["client"], line);
    if (process !== undefined) yield toEvent(fields, { process, index: position, key }, line);
    else {
      const { f, value: argument = null } = fields;
      const text = argument === null ? "" : readable(argument)!;
      nemesis.push({ index: position, timeUs: timeOf(fields), f: nameOf(f) ?? show(f), value: text });
    }
    position += 1;
  }
}

function toEvent(
  fields: Fields,
  { process, index, key }: { readonly process: number; readonly index: number; readonly key: string | undefined },
  line: number,
): HistoryEvent {
  const { result, error = null } = fields;
  const value = fields["value"] ?? null;
  const timeUs = timeOf(fields);
  const type = eventType(sharedNameOf(fields["type"]) ?? fields["type"], line);
  const f = functionOf(fields["f"], value, line);
  return eventOf({
    index,
    timeUs,
    process,
    type,
    f,
    key,
    value,
    result,
    error: error === null ? undefined : unmarked(error),
  });
}

const nameOfText = memoized(nameOf);

/** Like `nameOf`, but all events share the resulting string. */
function sharedNameOf(value: PlainJson | undefined): string | undefined {
  return typeof value === "string" ? nameOfText(value) : undefined;
}

function timeOf({ time, timeUs }: Fields): number {
  const timeNs = numberOf(time);
  return timeNs === undefined ? (typeof timeUs === "number" ? timeUs : -1) : Math.floor(timeNs / 1000);
}

function anyKeyOf({ key = null }: Fields): string | undefined {
  return key === null ? undefined : keyText(key);
}

/**
 * Converts a key to text. A string stays as it is, but is quoted if it could be mistaken for a value of another type.
 * Any other value becomes its canonical text.
 */
export function keyText(key: PlainJson): string {
  if (typeof key !== "string") return typeof key === "number" ? `${key}` : canonicalText(key);
  return /^(-?\d|[[{"]|true$|false$|null$)/.test(key) ? JSON.stringify(key) : key;
}

function functionOf(f: PlainJson | undefined, value: PlainJson, line: number): string {
  const name = sharedNameOf(f);
  if (name !== undefined && name !== "") return name;
  if (f === undefined && Array.isArray(value) && value.every((item) => Array.isArray(item))) return "txn";
  throw new HistoryError(line, "the name of a function as f", show(f));
}
