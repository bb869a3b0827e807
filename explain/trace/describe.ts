/** Describes the records of a trace in English. */
import { show } from "../../checkers/history.ts";
import { readable } from "../../checkers/marked-values.ts";
import { withEnds, withShortLists } from "../../sim/short-text.ts";
import { STALL, SQLITE } from "../../runtime/engine/undecided.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import type { Action, DataOf } from "../../sim/trace-records.ts";
import { counted } from "../../runtime/text/numbers.ts";

type Data = { readonly [key: string]: unknown };

const DROP_REASONS: { readonly [reason: string]: string } = { choice: "message fault", broken: "broken connection" };

const WORDS: { readonly [A in Action]?: (data: DataOf<A>, host: string | null, length: number) => string } = {
  "net.send": ({ type, to, content, messages }) =>
    messages !== undefined
      ? `sends ${messages} to ${to}`
      : `sends ${type} to ${to}${content === undefined ? "" : ` ${shortened(content)}`}`,
  "net.deliver": ({ type, from, isCopy }) => `receives ${type} from ${from}${isCopy === true ? " (duplicate)" : ""}`,
  "net.drop": ({ type, to, reason }) => `loses ${message(type)} to ${to}${because(DROP_REASONS[reason] ?? reason)}`,
  "net.reset": ({ peer }) => `has its connection to ${peer} reset`,
  "net.clean-close": ({ peer }) => `has its connection to ${peer} closed, as by a proxy`,
  "net.blackhole": ({ peer }) => `loses its connection to ${peer} without notice`,
  "net.segment": ({ segment, from, length }) =>
    `receives ${segment}${length === 0 ? "" : ` of ${length} bytes`} from ${from}`,
  "net.data": ({ peer }) => `reads data from ${peer}`,
  "net.open": ({ peer, peerPort, isAccepted }) =>
    isAccepted === true ? `accepts a connection from ${peer}` : `connects to ${peer}:${peerPort}`,
  "net.refused": ({ peer, peerPort, error }) => `cannot connect to ${peer}:${peerPort}${because(error)}`,
  "net.end": ({ peer }) => `learns that ${peer} has closed their connection`,
  "net.close": ({ peer, error }) =>
    error === undefined
      ? `has closed its connection with ${peer}`
      : error === "ECONNABORTED"
        ? `aborts its connection with ${peer}`
        : `loses its connection with ${peer} (${error})`,
  "net.write": ({ to, length, requests, responses, messages, code }) => {
    const texts = requests ?? responses;
    const others = messages?.join("; ");
    if (texts === undefined) return `sends ${others ?? `${length} bytes`} to ${to}`;
    const from = requests === undefined || code === undefined ? "" : ` (${code})`;
    return `${requests === undefined ? "answers" : "asks"} ${to}${from}: ${texts.join("; ")}${others === undefined ? "" : `; ${others}`}`;
  },
  "net.late": ({ type, to, afterUs }) => `has ${message(type)} to ${to} delayed for ${afterUs / 1000} ms`,
  "net.hold": ({ to }) => `has a packet to ${to} queued`,
  "disk.write": (data) => `writes ${data.length} bytes to ${fileIn(data)}`,
  "disk.sync": (data) => `syncs ${fileIn(data)}`,
  "disk.syncDir": (data) => `syncs the directory ${fileIn(data)}`,
  "disk.open": (data) => `opens ${fileIn(data)}`,
  "disk.rename": (data) => `renames ${fileIn(data)}`,
  "disk.truncate": (data) => `truncates ${fileIn(data)}`,
  "disk.unlink": (data) => `removes ${fileIn(data)}`,
  "disk.interrupted": ({ operation, path }) => `crashes before its ${operation} of ${path} has completed`,
  "disk.power-loss": ({ lost: _, ...counts }) => `disk.power-loss${rest(counts)}`,
  "disk.harm": ({ kind, what }) => `has disk fault ${kind}: ${what}`,
  "client.invoke": (data, _, length) => `invokes ${operation(data, length)}`,
  "client.ok": (data, _, length) =>
    `completes ${operation(data, length)}${data.value === null && data.result === undefined ? " -> null" : ""}`,
  "client.fail": (data, _, length) => `fails ${operation(data, length)}`,
  "client.info": (data, _, length) => `has no known outcome for ${operation(data, length)}`,
  "host.boot": ({ incarnation, version }) => {
    const on = version === undefined ? "" : ` on the ${version} version`;
    return incarnation === 1 ? `boots${on}` : `restarts${on} (boot ${incarnation})`;
  },
  "host.upgrade": ({ to }) => (to === "old" ? "is rolled back" : "is upgraded"),
  "host.kill": ({ reason, error }) => `is killed${because(error === undefined ? reason : `uncaught ${error}`)}`,
  "host.power-loss": ({ reason }) => `loses power${because(reason)}`,
  "host.pause": () => "is paused",
  "host.resume": ({ waited }) => `resumes (${counted(waited, "queued event")})`,
  "host.wipe": () => "has its disk wiped",
  "host.log": ({ message, ...details }) => {
    const { protocol, to, requests, responses, code } = details;
    if (String(message).startsWith(STALL)) return `is delayed by the simulator: ${message}`;
    if (protocol !== SQLITE) return `logs: ${message}${rest(details)}`;
    return requests === undefined
      ? `gets from ${to}: ${responses}`
      : `asks ${to}${code === undefined ? "" : ` (${code})`}: ${requests}`;
  },
  "host.print": ({ text }) => `prints: ${text}`,
  "host.observe": ({ observed, ...fields }) => `reports ${observed}${rest(fields)}`,
  "nemesis.strike": ({ kind, hosts, links }) => `injects ${kind}${targets(hosts, links)}`,
  "nemesis.heal": ({ kind, effects }) => `ends ${kind} (${counted(effects, "effect")})`,
  "nemesis.effect": ({ kind }, host) => (host === null ? `applies ${kind}` : `is affected by ${kind}`),
  "property.violated": ({ property }) => `violates ${property ?? "the property"}`,
  "nemesis.quarantine": () => "is quarantined: nothing that it sends arrives",
  "action.begin": ({ name }) => `begins the action ${name}`,
  "action.end": ({ name, error }) => `ends the action ${name}${because(error)}`,
  "host.stop": () => "is asked to stop",
  "nemesis.script": ({ text, line }) => `script: ${text}${because(line)}`,
  "nemesis.miss": ({ kind, reason }) => `skips ${kind}: ${reason}`,
};

/**
 * Returns a phrase for a record, without its host, such as "syncs /wal". `length` limits the text of each value of an
 * operation.
 */
export function describeRecord(record: TraceRecord, length: number = CONTENT_MAX): string {
  const data: Data = record.data ?? {};
  const words = WORDS[record.action as Action] as
    | ((data: Data, host: string | null, length: number) => string)
    | undefined;
  if (words !== undefined) return words(data, record.host, length);
  const { path, result, ...others } = data;
  const outcome = result === undefined || result === "ok" ? "" : ` -> ${result}`;
  return `${record.action}${path === undefined ? "" : ` ${path}`}${outcome}${rest(others)}`;
}

/**
 * Formats the details of a violation as text. If the details have a string `conflict`, as from `host.agree`, returns
 * that.
 */
export function detailsText(details: unknown): string {
  const { conflict = details } = Object(details) as { readonly conflict?: unknown };
  return typeof conflict === "string" ? conflict : JSON.stringify(details);
}

/** Formats a record as a line with its time, event and host, such as `1234.567 ms #369 n1 sends append to n2`. */
export function formatRecord(record: TraceRecord): string {
  const time = `${(record.timeUs / 1000).toFixed(3)} ms`.padStart(13);
  return `${time}  ${`#${record.event}`.padEnd(7)} ${(record.host ?? "nemesis").padEnd(8)} ${describeRecord(record)}`;
}

function fileIn({ path, result }: Data): string {
  return `${path}${result === undefined || result === "ok" ? "" : ` -> ${result}`}`;
}

function message(type: unknown): string {
  return type === undefined || type === null ? "a packet" : `its ${type} message`;
}

function because(reason: unknown): string {
  return reason === undefined ? "" : ` (${reason})`;
}

function operation({ f, key, value, result, error }: Data, length: number): string {
  const show = (each: unknown): string => shortened(readable(each) ?? "nothing", length);
  const answer = result === undefined ? "" : ` -> ${show(result)}`;
  const why = error === undefined ? "" : `: ${show(error)}`;
  // Omit a null argument, and one that duplicates the result: a read may have its result in both fields.
  const argument =
    value === null || (typeof value === "object" && JSON.stringify(value) === JSON.stringify(result))
      ? ""
      : ` ${show(value)}`;
  return `${[f, key].filter((word) => word !== undefined).join(" ")}${argument}${answer}${why}`;
}

function rest(fields: Data): string {
  const words = Object.entries(fields).map(([name, value]) => `${name} ${show(value)}`);
  return words.length === 0 ? "" : ` (${words.join(", ")})`;
}

const CONTENT_MAX = 90;

function shortened(text: string, length = CONTENT_MAX): string {
  return withEnds(withShortLists(text, length), length);
}

function targets(...lists: readonly unknown[]): string {
  const names = lists.filter(Array.isArray).flat();
  return names.length === 0 ? "" : ` on ${names.join(" ")}`;
}
