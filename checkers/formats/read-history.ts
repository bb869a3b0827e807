/**
 * Reads a recorded history in any supported format, which the caller names or which is detected from the first
 * characters.
 *
 * The input is an iterable of text chunks and is read once. The text of the whole file is never in memory.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { CheckUsageError } from "../checker.ts";
import { type HistoryEvent, HistoryError, type Operation, type PlainJson, show } from "../history.ts";
import { readHistoryJsonl } from "./history-jsonl.ts";
import { readJepsen } from "./jepsen.ts";
import { isJepsenLog, isOldJepsenLog, readJepsenLog } from "./jepsen-log.ts";
import { readJsonlOps } from "./jsonl-ops.ts";
import { requireOperationCount } from "./limits.ts";
import { normalizeText } from "./lines.ts";
import { readPorcupineKv } from "./porcupine-kv.ts";
import type { NemesisEntry } from "./processes.ts";
import { readAwditEvents } from "../isolation/awdit-format.ts";

export const FORMATS = [
  "history-jsonl",
  "jsonl-ops",
  "jepsen-edn",
  "jepsen-json",
  "jepsen-log",
  "porcupine-kv-edn",
  "awdit-test",
] as const;

export type FormatName = (typeof FORMATS)[number];

export type RecordedHistory = {
  readonly format: FormatName;
  /** The invocations and completions. Empty for formats that record finished operations instead of events. */
  readonly events: readonly HistoryEvent[];
  /**
   * The operations, for formats that record finished operations; otherwise undefined. `operationsOf` works for every
   * format.
   */
  readonly operations: readonly Operation[] | undefined;
  /** The model that the file names, or that its format implies. */
  readonly model: string | undefined;
  /** The initial state, if the file gives one. */
  readonly init: PlainJson | undefined;
  /** The entries of the nemesis, in Jepsen's formats. */
  readonly nemesis?: readonly NemesisEntry[];
};

/** Describes a file that contains a zero byte, for the error message that rejects it. */
export const BINARY = "a binary file, such as DBCop's history.bincode or Cobra's logs";

/** Minimum number of characters that are read from the start of a file to detect its format. */
const HEAD_LENGTH = 4096;

/**
 * Reads a history from chunks of text. Throws HistoryError for a damaged or empty file, and CheckUsageError if the
 * format is unknown or cannot be detected.
 */
export function readHistory(chunks: Iterable<string>, options: { readonly format?: string } = {}): RecordedHistory {
  refuseUnknown("readHistory", options, { names: "format" });
  const stream = streamHistory(chunks, options.format);
  return { ...stream, events: [...stream.events] };
}

/** A history whose events are read as they are iterated, once. Its `nemesis` is complete only after that. */
export type HistoryStream = Omit<RecordedHistory, "events"> & { readonly events: Iterable<HistoryEvent> };

/** Like `readHistory`, but an error in an event is thrown when the iteration reaches it. */
export function streamHistory(chunks: Iterable<string>, name: string | undefined): HistoryStream {
  const { head, all } = readHead(normalizeText(chunks));
  if (head.trim() === "") throw new HistoryError(1, "a history", "an empty file");
  const format = name === undefined ? detectFormat(head) : formatNamed(name);
  if (format === undefined) {
    const other = unreadFormat(head);
    if (other !== undefined) {
      throw new CheckUsageError(
        `this looks like ${other}, which is not supported; the formats are ${FORMATS.join(", ")}`,
      );
    }
    throw new CheckUsageError(
      `the format cannot be detected from the beginning ${show(head.slice(0, 40))}; name one of ${FORMATS.join(", ")}`,
    );
  }
  return readAs(format, all, head);
}

/** Detects the format from the beginning of a file. Undefined if none matches. */
export function detectFormat(head: string): FormatName | undefined {
  if (isJepsenLog(head)) return "jepsen-log";
  const start = head.replace(/^(\s|;[^\n]*(\n|$))+/, "");
  if (unreadFormat(start) !== undefined) return undefined;
  if (/^\{\s*"/.test(start)) {
    const line = start.slice(0, start.indexOf("\n") < 0 ? start.length : start.indexOf("\n"));
    if (/"model"\s*:/.test(line) && !/"process"\s*:/.test(line)) return "jsonl-ops";
    return /"timeUs"\s*:/.test(line) ? "history-jsonl" : "jepsen-json";
  }
  if (/^\[\s*(\{\s*"|\]|$)/.test(start)) return "jepsen-json";
  if (/^\{/.test(start) && /^[^}]*:key\s+"/.test(start)) return "porcupine-kv-edn";
  if (/^[[({#]/.test(start)) return "jepsen-edn";
  if (/^[rw] -?\d+ -?\d+\s/.test(start)) return "awdit-test";
  return undefined;
}

/**
 * Recognizes unsupported formats of other tools. Returns a description for the error message, or undefined if none
 * matches.
 */
function unreadFormat(head: string): string | undefined {
  if (/^\s*[rw]\(-?\d+,\s*-?\d+,\s*-?\d+,\s*-?\d+\)/.test(head))
    return "the text of Plume and PolySI, r(key,value,session,txn)";
  if (/^\s*#\s*(stack|queue|priorityqueue|set|deque|rmw)\b/.test(head)) return "a log of PolyLin or LiMo";
  if (/^\s*[[{][\s\S]*"(ClientID|ClientId|clientId)"\s*:[\s\S]*"(Input|Call)"\s*:/.test(head)) {
    return "the operations.json of etcd's robustness tests";
  }
  if (head.includes("\0")) return BINARY;
  return undefined;
}

function formatNamed(name: string): FormatName {
  const found = FORMATS.find((format) => format === name || (name === "awdit" && format === "awdit-test"));
  if (found === undefined) throw new CheckUsageError(`no format ${show(name)}; the formats are ${FORMATS.join(", ")}`);
  return found;
}

function readHead(chunks: Iterable<string>): { head: string; all: Iterable<string> } {
  const iterator = chunks[Symbol.iterator]();
  let head = "";
  while (head.length < HEAD_LENGTH) {
    const next = iterator.next();
    if (next.done === true) break;
    head += next.value;
  }
  function* all(): Generator<string> {
    yield head;
    for (let next = iterator.next(); next.done !== true; next = iterator.next()) yield next.value;
  }
  return { head, all: all() };
}

function readAs(format: FormatName, chunks: Iterable<string>, head: string): HistoryStream {
  const known = { format, operations: undefined, model: undefined, init: undefined };
  const nemesis: NemesisEntry[] = [];
  switch (format) {
    case "history-jsonl":
      return { ...known, events: limited(readHistoryJsonl(chunks)) };
    case "jsonl-ops":
      return { format, events: [], ...readJsonlOps(chunks) };
    case "jepsen-edn":
      return { ...known, events: limited(readJepsen(chunks, "edn", undefined, nemesis)), nemesis };
    case "jepsen-json":
      return { ...known, events: limited(readJepsen(chunks, "json", undefined, nemesis)), nemesis };
    case "jepsen-log":
      return {
        ...known,
        events: limited(readJepsenLog(chunks, nemesis)),
        nemesis,
        model: isOldJepsenLog(head) ? "cas-register" : undefined,
      };
    case "awdit-test":
      return { ...known, events: limited(readAwditEvents(chunks)) };
    case "porcupine-kv-edn":
      return { ...known, events: limited(readPorcupineKv(chunks)), model: "kv-append" };
  }
}

/**
 * Yields the events, and throws HistoryError as soon as there are too many operations. The limit applies to invocations
 * and to completions, because some formats record only completions.
 */
function* limited(events: Iterable<HistoryEvent>): Generator<HistoryEvent> {
  let invocations = 0;
  let completions = 0;
  for (const event of events) {
    requireOperationCount(event.type === "invoke" ? ++invocations : ++completions);
    yield event;
  }
}
