/** Records of a trace in words: who did what, to whom. */
import { show } from "../../../checkers/history.ts";
import type { TraceRecord } from "../../../sim/trace.ts";

type Data = { readonly [key: string]: unknown };

const WORDS: { readonly [action: string]: (data: Data) => string } = {
  "net.send": ({ type, to, content }) =>
    `sends ${type} to ${to}${content === undefined ? "" : ` ${shortened(String(content))}`}`,
  "net.deliver": ({ type, from, isCopy }) => `receives ${type} from ${from}${isCopy === true ? ", a copy" : ""}`,
  "net.drop": ({ type, to, reason }) => `loses ${type ?? "a packet"} to ${to}${because(reason)}`,
  "net.segment": ({ segment, from, length }) =>
    `receives ${segment}${length === 0 ? "" : ` of ${length} bytes`} from ${from}`,
  "net.data": ({ peer }) => `reads data from ${peer}`,
  "net.write": ({ to, length }) => `sends ${length} bytes to ${to}`,
  "net.late": ({ type, to, afterUs }) => `has ${type ?? "a packet"} to ${to} delayed for ${Number(afterUs) / 1000} ms`,
  "net.hold": ({ to }) => `has a packet to ${to} held back`,
  "disk.write": (data) => `writes ${data["length"]} bytes to ${fileIn(data)}`,
  "disk.sync": (data) => `syncs ${fileIn(data)}`,
  "disk.harm": ({ kind, what }) => `suffers ${kind}: ${what}`,
  "client.invoke": (data) => `asks ${operation(data)}`,
  "client.ok": (data) =>
    `is answered ${operation(data)}${data["value"] === null && data["result"] === undefined ? " -> null" : ""}`,
  "client.fail": (data) => `fails to ${operation(data)}`,
  "client.info": (data) => `does not learn whether ${operation(data)} happened`,
  "host.boot": ({ incarnation }) => (incarnation === 1 ? "boots" : `boots again (${incarnation})`),
  "host.kill": ({ reason }) => `is killed${because(reason)}`,
  "host.power-loss": ({ reason }) => `loses its power${because(reason)}`,
  "host.pause": () => "is paused",
  "host.resume": ({ waited }) => `goes on; ${waited} events had waited`,
  "host.wipe": () => "has its disk wiped",
  "host.log": ({ message, ...details }) => `logs: ${message}${rest(details)}`,
  "host.print": ({ text }) => `prints: ${text}`,
  "host.observe": ({ observed, ...fields }) => `shows ${observed}${rest(fields)}`,
  "nemesis.strike": ({ kind, hosts, links }) => `${kind} strikes ${listed(hosts)}${listed(links)}`.trimEnd(),
  "nemesis.heal": ({ kind, effects }) => `${kind} ends, ${effects} effects`,
  "nemesis.effect": ({ kind }) => `meets ${kind}`,
  "property.violated": ({ property }) => `violates ${property ?? "it"}`,
  "nemesis.miss": ({ kind, reason }) => `${kind} does not strike: ${reason}`,
};

export function describeRecord(record: TraceRecord): string {
  const data: Data = record.data ?? {};
  const words = WORDS[record.action];
  if (words !== undefined) return words(data);
  const { path, result, ...others } = data;
  const outcome = result === undefined || result === "ok" ? "" : ` -> ${result}`;
  return `${record.action}${path === undefined ? "" : ` ${path}`}${outcome}${rest(others)}`;
}

/** `  1234.567 ms  #369  n1  sends append to n2` */
export function formatRecord(record: TraceRecord): string {
  const time = `${(record.timeUs / 1000).toFixed(3)} ms`.padStart(13);
  return `${time}  ${`#${record.event}`.padEnd(7)} ${(record.host ?? "nemesis").padEnd(8)} ${describeRecord(record)}`;
}

function fileIn({ path, result }: Data): string {
  return `${path}${result === undefined || result === "ok" ? "" : ` -> ${result}`}`;
}

function because(reason: unknown): string {
  return reason === undefined ? "" : ` (${reason})`;
}

function operation({ f, key, value, result, error }: Data): string {
  const answer = result === undefined ? "" : ` -> ${show(result)}`;
  const why = error === undefined ? "" : `: ${show(error)}`;
  return `${[f, key].filter((word) => word !== undefined).join(" ")}${value === null ? "" : ` ${show(value)}`}${answer}${why}`;
}

function rest(fields: Data): string {
  const words = Object.entries(fields).map(([name, value]) => `${name} ${show(value)}`);
  return words.length === 0 ? "" : ` (${words.join(", ")})`;
}

const CONTENT_MAX = 90;

function shortened(text: string): string {
  return text.length > CONTENT_MAX ? `${text.slice(0, CONTENT_MAX - 1)}…` : text;
}

function listed(names: unknown): string {
  return Array.isArray(names) && names.length > 0 ? `${names.join(" ")} ` : "";
}
