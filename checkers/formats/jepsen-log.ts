/**
 * Reads `jepsen-log`: the lines that Jepsen logs about operations. The layout has changed over the years:
 *
 *     INFO  jepsen.util - 3 :invoke :cas [4 2]                                            2014, first etcd tests
 *     INFO [2024-01-30 20:00:09,733] jepsen worker 3 - jepsen.util 3 :invoke :write 64    jepsen.log
 *     2024-08-10 23:29:43,970{GMT} INFO [jepsen worker 7] jepsen.util: 7 :invoke :write 4 jepsen.log of 2018 to 2024
 *     3 :invoke :write 64                                                                 history.txt
 *
 * Fields are separated by tabs or runs of spaces. The argument is EDN, and an error may follow it. Other lines (of the
 * databases, stack traces) are skipped, but a file without any operation is an error.
 *
 * `fail` means that the operation had no effect, as in Jepsen's other formats. Only the layout of 2014 differs:
 * - A failed cas means that the comparison failed. That reveals the state, so it is read as `ok` with the result false.
 * - A read that timed out is logged as `fail`. It returned nothing and changed nothing, so it stays a `fail`.
 */
import { type HistoryEvent, HistoryError, type PlainJson, show } from "../history.ts";
import { marked, nameOf, unmarked } from "../marked-values.ts";
import { eventType } from "./history-jsonl.ts";
import { memoized } from "./interning.ts";
import { readLines } from "./lines.ts";
import { readFirstValue } from "./nested-values.ts";
import { type NemesisEntry, ProcessNames } from "./processes.ts";

const OLD_MARK = /^INFO\s+jepsen\.util - (.*)$/;
const OLD_FIELDS = /^(\d+)\s+:([a-z]+)\s+:([a-z]+)\s+(\S.*)$/;
const OLD_NEMESIS = /^:nemesis(?:\s+:\w+\s+:(\S+))?(?:\s+(.*)|$)/;

/** Matches the logger's prefix before the process number. The prefix is optional, because history.txt has none. */
const PREFIX = /^(?:.*?\bjepsen\.util(?::|\s-)?\s+)?/;
const OPERATION = new RegExp(
  `${PREFIX.source}(:?[\\w.-]+)\\s+:(invoke|ok|fail|info)\\s+:([^\\s"()\\[\\]{}]+)(?:\\s+(\\S.*))?$`,
);
/**
 * Matches any log line that mentions an operation. If such a line cannot be parsed, it is an error and is not skipped.
 */
const MENTIONS_OPERATION = /\bjepsen\.util:?\s.*\s:(invoke|ok|fail|info)\b/;

/**
 * Recognizes a damaged operation among the unparsable lines of history.txt: a process number followed by a keyword or
 * by an event type, or an event type followed by a keyword.
 */
const DAMAGED = /^\s*\d+\s+(:\S|(invoke|ok|fail|info)\b)|^\s*\S*\s*:?(invoke|ok|fail|info)\s+:\S/i;

/** True if `head`, the beginning of a file, looks like a Jepsen log or history.txt. */
export function isJepsenLog(head: string): boolean {
  if (/^INFO\s+jepsen\.util - /m.test(head) || MENTIONS_OPERATION.test(head)) return true;
  if (/^\s*(\d+|:nemesis)\s+:(invoke|ok|fail|info)\s+:/.test(head)) return true;
  return /^(INFO|WARN|ERROR|DEBUG)\s+\[\d{4}-\d\d-\d\d /.test(head) || /^\d{4}-\d\d-\d\d [\d:,.]+\{\w+\}\s/.test(head);
}

/** True if the file has the layout of Jepsen's logs of 2014, whose operations are those of a cas-register. */
export function isOldJepsenLog(head: string): boolean {
  return /^INFO\s+jepsen\.util - /m.test(head);
}

/**
 * Yields the clients' events, and adds those of the nemesis to `nemesis`. Throws HistoryError for a truncated or damaged
 * line, or if the file has no operation.
 */
export function* readJepsenLog(chunks: Iterable<string>, nemesis: NemesisEntry[] = []): Generator<HistoryEvent> {
  const processes = new ProcessNames();
  let index = 0;
  let operations = 0;
  let last = 0;
  for (const line of readLines(chunks)) {
    last = line.number;
    const old = OLD_MARK.exec(line.text)?.[1];
    const event =
      old === undefined ? readLine(line.text, index, line.number, processes) : readOldLine(old, index, line.number);
    if (event !== "other") operations += 1;
    else if (!line.isWhole && line.text.trim() !== "")
      throw new HistoryError(line.number, "a whole line", show(line.text));
    if (typeof event === "string") continue;
    if ("process" in event) {
      yield event;
      index += 1;
    } else nemesis.push(event);
  }
  if (operations === 0) {
    throw new HistoryError(
      0,
      "lines with process, :type and :function, as Jepsen logs them",
      `none in ${last} line${last === 1 ? "" : "s"}`,
    );
  }
}

type Read = HistoryEvent | NemesisEntry | "other";

/** Returns one string for all events of a function, to save memory. */
const sharedName = memoized((name) => name);

function nemesisEntry(index: number, f = "nemesis", value = "nil"): NemesisEntry {
  return { index, timeUs: -1, f, value: value.trim() === "nil" ? "" : value.trim() };
}

function readLine(text: string, index: number, line: number, processes: ProcessNames): Read {
  const fields = OPERATION.exec(text.trim());
  if (fields === null) {
    if (!MENTIONS_OPERATION.test(text) && !DAMAGED.test(text)) return "other";
    throw new HistoryError(line, "process, type, function and argument", show(text));
  }
  const [, who, type, f, rest = "nil"] = fields as unknown as [string, string, string, string, string?];
  const name = /^\d+$/.test(who) ? Number(who) : who.startsWith(":") ? marked(who) : who;
  const process = processes.numberOf(name, line);
  if (process === undefined) return nemesisEntry(index, f, rest);
  const { value, rest: after } = readFirstValue(rest, "edn", line);
  const error = after.trim();
  return {
    index,
    timeUs: -1,
    process,
    type: eventType(type, line),
    f: sharedName(f),
    value,
    ...(error === "" ? {} : { error }),
  };
}

function readOldLine(text: string, index: number, line: number): Read {
  const fault = OLD_NEMESIS.exec(text);
  if (fault !== null) return nemesisEntry(index, fault[1], fault[2]);
  const fields = OLD_FIELDS.exec(text.trimEnd());
  if (fields === null) throw new HistoryError(line, "process, type, function and argument", show(text));
  const type = eventType(fields[2], line);
  const f = fields[3]!; // defined, as OLD_FIELDS has four groups
  const argument = fields[4]!;
  const common = { index, timeUs: -1, process: Number(fields[1]), f };
  const value = readFirstValue(argument, "edn", line).value;
  if (nameOf(value) === "timed-out") {
    if (type === "fail" && f !== "read") {
      throw new HistoryError(line, "info for a write that timed out", `fail ${show(f)}`);
    }
    if (type === "invoke" || type === "ok") throw new HistoryError(line, "a value", show(argument));
    return { ...common, type, value: null, error: unmarked(value as PlainJson) };
  }
  if (type === "fail" && f === "cas") return { ...common, type: "ok", value, result: false };
  return { ...common, type, value };
}
