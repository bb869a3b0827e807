/** Everything that guests did, as lines: messages with their fates, connections, records and operations. */
import type { Recording, Report } from "../reruns/recording.ts";
import { REPLY_OF, WITHOUT_DISK } from "../../runtime/undecided.ts";
import { shownOf } from "../../servers/decoders.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { lossReasons, reconnectionsIn } from "../trace/breaks.ts";
import { describeRecord } from "../trace/describe.ts";
import { type Message, messagesOf } from "../trace/messages.ts";
import { brief } from "./brief.ts";
import type { Fact } from "./facts.ts";
import { groupedBy, type Habit } from "./habits.ts";
import type { Origin } from "./sources.ts";
import { stepsOf } from "./steps.ts";
import { listed, ms, stepText } from "./words.ts";

export type Line = {
  /** Its place in the trace. A report comes before the record at its `at`. */
  readonly at: number;
  readonly event: number;
  readonly timeUs: number;
  /** The host that acts, and then its peers. */
  readonly hosts: readonly string[];
  readonly sort: "message" | "connection" | "machine" | "log" | "sentence" | "record" | "operation";
  /** Only for display: steps are chosen by the other fields. */
  readonly text: string;
  /** What the program sent, logged or observed, uncut. */
  readonly data: string;
  readonly origin?: Origin;
  /** It opens a connection: a new one, or in the place of one that ended. */
  readonly opens?: "new" | "again";
  /** A host restarts without its memory, or its disk loses or damages data. */
  readonly loses?: "memory" | "data" | undefined;
  /** Lines with one shape differ only in their hosts, numbers and ids. */
  readonly shape: string;
  /** For a message: its beginning, its shape without its reply and its fate, and the events in which it or its reply arrived. */
  readonly request?: { readonly head: string; readonly shape: string; readonly events: readonly number[] };
  /** An error, or a message that was lost or late. */
  readonly isTrouble: boolean;
  /** For a message: its shape with its reply, but without its fate. */
  readonly exchange?: string;
  /** For a request: the text of its reply. */
  readonly reply?: string | undefined;
  readonly fates?: readonly ("lost" | "late")[];
};

const REQUEST_MAX = 200;
const HEAD_MAX = 60;
const REPLY_MAX = 110;
const RECORD_MAX = 200;
/** A message is late if it took this much longer than is usual between its hosts. */
const LATE_US = 100_000;
/** An error, or an operation without a known outcome. A host that aborts its own connection has no trouble. */
const TROUBLE = /\bE(?!CONNABORTED)[A-Z]{5,}\b|[Ee]rror|^client\.info/;
const WORDING = { lengthMax: RECORD_MAX, isWhole: true, worthOf: () => 1, isNamed: () => false };

/** `values` stay visible in a text that is cut. */
export function trafficLines(
  recording: Recording,
  habits: ReadonlyMap<string, Habit>,
  values: readonly string[],
): Line[] {
  const { outcome, reports } = recording;
  const { trace } = outcome;
  const worded = new Set(reports.flatMap(({ kind, sentences }) => (sentences.length > 0 ? kind : [])));
  const line = (
    { at, event, timeUs }: Pick<Line, "at" | "event" | "timeUs">,
    facts: Pick<Line, "hosts" | "sort" | "origin" | "opens" | "loses">,
    words: string,
    parts: readonly unknown[],
  ): Line => {
    const data = parts.map((part) => (typeof part === "object" ? JSON.stringify(part) : part)).join(" ");
    const text = brief(facts.hosts[0] + words, RECORD_MAX, values);
    const isTrouble = facts.sort !== "sentence" && TROUBLE.test(data);
    return { at, event, timeUs, origin: {}, ...facts, text, data, shape: shapeOf(data), isTrouble };
  };
  const partsOf = ({ kind, fields }: Report): unknown[] => [kind, ...Object.values(fields ?? {})];
  const sentences = reports.flatMap((report) =>
    report.sentences.map(({ text, about }) => {
      const facts = { hosts: [report.host], sort: "sentence", origin: { worded: report } } as const;
      return line({ ...report, at: report.at - 0.5 }, facts, ` ${text}`, [...partsOf(report), ...about]);
    }),
  );
  const steps = stepsOf(
    { outcome, reports: reports.filter(({ kind }) => !worded.has(kind) && kind !== WITHOUT_DISK) },
    habits,
  ).steps;
  const records = steps.flatMap((step) => {
    // Connections have lines of their own, and the checksum of a reply is there only to compare runs.
    const facts = step.facts.filter(
      ({ record }) => !record?.action.startsWith("net.") && !String(record?.data?.["message"]).startsWith(REPLY_OF),
    );
    // What a program prints at its first start is the same in every run.
    if (facts.length === 0 || (step.timeUs === 0 && facts.every(({ sort }) => sort === "notice"))) return [];
    const { text, origin } = stepText({ ...step, facts, received: null, operation: null, sent: [] }, WORDING);
    const isLog = ({ record }: Fact): boolean => record?.action === "host.log" || record?.action === "host.print";
    const isOfMachine = !isLog(facts[0]!) && facts[0]!.record?.action.startsWith("host.");
    const sort = isOfMachine ? "machine" : facts.every(isLog) ? "log" : "record";
    const parts = facts.flatMap(({ report, record }) =>
      record === undefined ? partsOf(report!) : [record.action, ...Object.values(record.data ?? {})],
    );
    const has = (action: string): boolean => facts.some(({ record }) => record?.action === action);
    const loses = has("disk.power-loss") || has("disk.harm") ? "data" : has("host.boot") ? "memory" : undefined;
    const place = { ...step, at: facts[0]!.at! };
    return line(place, { hosts: [step.host], sort, origin, loses }, isLog(facts[0]!) ? text.slice(1) : text, parts);
  });
  const closed = new Set<string>();
  const reconnections = reconnectionsIn(trace);
  const others = trace.flatMap((record, at) => {
    const { action, host, data = {} } = record;
    const { port, peer, peerPort, f, key, value, result, error } = data;
    // Sentences say what an operation did, but not that it failed.
    const isOperation = action.startsWith("client.") && (worded.size === 0 || "error" in data);
    if (!isOperation && !isConnectionNews(record)) return [];
    // A reset shows at both ends at once.
    if (action === "net.close" && closed.has(`${record.timeUs} ${peer}:${peerPort} ${host}:${port}`)) return [];
    if (action === "net.close") closed.add(`${record.timeUs} ${host}:${port} ${peer}:${peerPort}`);
    const endedUs = reconnections.get(at);
    const opens = endedUs === undefined ? "new" : "again";
    const facts: Parameters<typeof line>[1] = isOperation
      ? { hosts: [host!], sort: "operation" }
      : { hosts: [host!, String(peer)], sort: "connection", ...(action === "net.open" && { opens }) };
    const again = endedUs === undefined ? "" : ` again (its connection had ended at ${ms(endedUs)})`;
    const parts = isOperation ? [action, f, key, value, result, error] : [action, opens, peer, error];
    return line({ ...record, at }, facts, ` ${describeRecord(record)}${again}`, parts);
  });
  return [...sentences, ...records, ...others, ...messageLines(trace, values)].sort((x, y) => x.at - y.at);
}

function isConnectionNews({ action, data = {} }: TraceRecord): boolean {
  if (action === "net.open") return data["isAccepted"] !== true;
  return action === "net.end" || action === "net.refused" || (action === "net.close" && "error" in data);
}

/** A request shares its line with its reply, and a message with its copies for other hosts. */
function messageLines(trace: readonly TraceRecord[], values: readonly string[]): Line[] {
  const all = messagesOf(trace).flatMap((message) => {
    // A `Host` program's datagram is an object, of which a long run has only the type.
    const { content, type } = trace[message.at]!.data!;
    const text = message.text ?? content ?? type;
    return typeof text === "string" ? { ...message, text } : [];
  });
  const tookUs = ({ at, arrivals }: Message): number => trace[arrivals[0] ?? at]!.timeUs - trace[at]!.timeUs;
  const usualUs = new Map(
    [...groupedBy(all, ({ from, to }) => `${from} ${to}`)].map(([link, own]) => [link, medianOf(own.map(tookUs))]),
  );
  const fateOf = (message: Message): "lost" | "late" | null => {
    const { at, arrivals, from, to } = message;
    const lateUs = LATE_US + 2 * usualUs.get(`${from} ${to}`)!;
    // At the end of the run, it may only be on its way.
    if (arrivals.length === 0) return trace.at(-1)!.timeUs - trace[at]!.timeUs > lateUs ? "lost" : null;
    return arrivals.length > 1 || tookUs(message) > lateUs ? "late" : null;
  };
  const whyLost = lossReasons(trace);
  const fateText = (message: Message, subject = ""): string => {
    if (fateOf(message) === null) return "";
    const times = listed(message.arrivals.map((each) => ms(trace[each]!.timeUs)));
    return ` (${subject}${times === "" ? whyLost(message) : `arrives at ${times}`})`;
  };
  const shown = all.filter((message) => !message.isReply && !isCeremony(trace, message, fateOf(message) === null));
  let requests = 0;
  const copies = groupedBy(withTransactions(trace, shown), ({ at, from, text, isRequest }) =>
    isRequest ? `${requests++}` : `${trace[at]!.timeUs} ${from} ${text}`,
  );
  const latest = new Map<string, string>();
  const briefly = (text: string, length: number, kind: string): string => {
    const short = brief(text, length, values, latest.get(kind));
    latest.set(kind, text);
    return short;
  };
  return [...copies.values()].map((group): Line => {
    const { at, from, text, isRequest, reply } = group[0]!;
    const { event, timeUs, data } = trace[at]!;
    const sender = data!["code"] === undefined ? from : `${from} (${data!["code"]})`;
    const fates = [...group, ...(reply === null ? [] : [reply])].flatMap((each) => fateOf(each) ?? []);
    const receivers = listed(group.map((each) => `${each.to}${group.length > 1 ? fateText(each) : ""}`));
    const kind = shapeOf(text!.slice(0, HEAD_MAX / 2));
    const said = briefly(text!, REQUEST_MAX, kind);
    const answer = reply?.text?.replace(/^\S+ reply /, "");
    const waitedUs = reply === null ? 0 : trace[reply.at]!.timeUs - trace[group[0]!.arrivals[0] ?? at]!.timeUs;
    const replied =
      reply === null
        ? `${fates.length === 0 ? " -> no reply" : ""}`
        : ` -> ${briefly(answer!, REPLY_MAX, `${kind} ->`)}${waitedUs > LATE_US ? ` (the reply is sent at ${ms(trace[reply.at]!.timeUs)})` : ""}${fateText(reply, "the reply ")}`;
    const words = isRequest
      ? `${sender} to ${receivers}: ${said}${fateText(group[0]!)}${replied}`
      : `${sender} sends ${said} to ${receivers}${group.length > 1 ? "" : fateText(group[0]!)}`;
    const arrivals = [...group, reply].flatMap((each) => each?.arrivals ?? []);
    // Scripts and commands report success and failure as 1 and 0.
    const outcome = isRequest ? ` -> ${answer === "0" || answer === undefined ? answer : shapeOf(answer)}` : "";
    // For bytes that are sent as a list of numbers, only the size distinguishes an empty message from a full one.
    const sizes = text!.match(/\[(?:\d+,)+/g)?.map((list) => Math.round(Math.log2(list.split(",").length))) ?? "";
    const exchange = `${shapeOf(text!)}${sizes}${outcome}`;
    const isTrouble = fates.length > 0 || (isRequest ? isError(answer ?? "") : /\berror\b/i.test(text!));
    return {
      at,
      event,
      timeUs,
      hosts: [from, ...group.map(({ to }) => to)],
      sort: "message",
      text: words,
      data: `${text} ${answer ?? ""}`,
      // A decoded request names its sender's line if that is known. Other lines of its event sent other things.
      ...(!isRequest && sender === from && { origin: {} }),
      shape: `${exchange} ${[...new Set(fates)]}`,
      exchange,
      reply: answer,
      request: {
        head: brief(text!, HEAD_MAX, []),
        shape: shapeOf(text!),
        events: arrivals.map((each) => trace[each]!.event),
      },
      isTrouble,
      fates,
    };
  });
}

/** The commands that Redis queues from MULTI to EXEC are one request, with the reply to EXEC. */
function withTransactions(trace: readonly TraceRecord[], messages: readonly Message[]): Message[] {
  const joined: Message[] = [];
  let open: Message | null = null;
  for (const message of messages) {
    const { event, data } = trace[message.at]!;
    const first = open === null ? undefined : trace[open.at]!;
    if (first?.event === event && first.data!["connection"] === data!["connection"])
      Object.assign(open!, message, { at: open!.at, text: `${open!.text}; ${message.text}` });
    else {
      joined.push({ ...message });
      open = data!["protocol"] === "redis" && message.text === "MULTI" ? joined.at(-1)! : null;
    }
    if (message.text === "EXEC" || message.text === "DISCARD") open = null;
  }
  return joined;
}

/** An HTTP status, or an error's code with its sentence. The tag of an SQL command, such as "DELETE 0", is neither. */
function isError(reply: string): boolean {
  return /^(?:[45]\d\d\b|ERROR\b|[A-Z]{3,}:? [A-Za-z].*[a-z])|\b[Ee]rror\b/.test(reply);
}

/** What a driver sends on each new connection, if it was answered. */
function isCeremony(
  trace: readonly TraceRecord[],
  { at, text, isRequest, reply }: Message,
  isOnTime: boolean,
): boolean {
  const { protocol } = trace[at]!.data!;
  if (/^\(pushed\) \[\w*subscribe,/.test(text!)) return true;
  if (!isRequest || typeof protocol !== "string" || !isOnTime) return false;
  if (reply?.text === "101") return true;
  return shownOf(protocol).statement(text!).role === "housekeeping" && reply !== null;
}

function shapeOf(text: string): string {
  const words = text.replace(/(?<=id\\?":)\\?"[^"]*"/gi, "").match(/[\w-]+/g);
  return [...new Set(words?.filter((word) => !isId(word)))].slice(0, 24).join(" ");
}

/** A word with a digit, or with capitals where no name in camel case has them. */
export function isId(word: string): boolean {
  return /\d|[a-z][A-Z]{2,}[a-z].*[A-Z]|[A-Z][a-z][A-Z].*[A-Z]|^[a-z][A-Z].*[A-Z]/.test(word);
}

export function medianOf(numbers: readonly number[]): number {
  return numbers.toSorted((x, y) => x - y)[numbers.length >> 1] ?? 0;
}
