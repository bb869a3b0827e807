/** Everything that hosts did, as lines: messages, connections, stored data, records and operations. */
import type { FileChange } from "../reruns/file-changes.ts";
import type { Recording, Report } from "../reruns/recording.ts";
import { REPLY_OF, WITHOUT_DISK } from "../../runtime/undecided.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { reconnectionsIn } from "../trace/breaks.ts";
import { describeRecord } from "../trace/describe.ts";
import { brief } from "./brief.ts";
import type { Fact } from "./facts.ts";
import type { Habit } from "./habits.ts";
import { messageLines, shapeOf } from "./message-lines.ts";
import type { Origin } from "./sources.ts";
import { stepsOf } from "./steps.ts";
import { storedIn } from "./stored-lines.ts";
import { ms, stepText } from "./words.ts";

export type Line = {
  /** Its place in the trace. A report comes before the record at its `at`. */
  readonly at: number;
  readonly event: number;
  readonly timeUs: number;
  /** The host that acts, and then its peers. */
  readonly hosts: readonly string[];
  readonly sort:
    | "message"
    | "connection"
    | "machine"
    | "log"
    | "sentence"
    | "record"
    | "stored"
    | "receipt"
    | "operation";
  /** Only for display: steps are chosen by the other fields. */
  readonly text: string;
  /** What the program sent, logged or observed, uncut. */
  readonly data: string;
  readonly origin?: Origin;
  readonly caller?: Pick<FileChange, "source" | "stack">;
  /** The hosts that did the same. */
  readonly others?: readonly string[];
  /** It writes data. */
  readonly isChange?: boolean;
  /** It opens a connection: a new one, or in the place of one that ended. */
  readonly opens?: "new" | "again";
  /** A host restarts without its memory, or its disk loses or damages data. */
  readonly loses?: "memory" | "data" | undefined;
  /** Lines with one shape differ only in their hosts, numbers and ids. */
  readonly shape: string;
  /** For a message: its beginning, its shape without its reply and its fate, and the events in which it or its reply arrived. */
  readonly request?: { readonly head: string; readonly shape: string; readonly events: number[] };
  /** An error, or a message that was lost or late. */
  readonly isTrouble: boolean;
  /** For a message: its shape with its reply, but without its fate. */
  readonly exchange?: string;
  /** For a request: the text of its reply. */
  readonly reply?: string | undefined;
  readonly fates?: readonly ("lost" | "late")[];
};

const RECORD_MAX = 200;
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
  const isPlain = ({ kind }: Report): boolean =>
    !worded.has(kind) && kind !== WITHOUT_DISK && !kind.endsWith(".journal-replaced");
  const { steps } = stepsOf({ outcome, reports: reports.filter(isPlain) }, habits);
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
  const stored = storedIn(recording).map(({ host, parts, ...facts }): Line => {
    const text = `${host} ${parts.with(1, brief(parts[1], RECORD_MAX, values)).join(" ")}`;
    const [at, data] = [facts.at - 0.5, parts.join(" ")];
    return { ...facts, at, hosts: [host], sort: "stored", text, data, shape: shapeOf(data), isTrouble: false };
  });
  return [sentences, records, others, stored, messageLines(recording, values)].flat().sort((x, y) => x.at - y.at);
}

function isConnectionNews({ action, data = {} }: TraceRecord): boolean {
  if (action === "net.open") return data["isAccepted"] !== true;
  return action === "net.end" || action === "net.refused" || (action === "net.close" && "error" in data);
}
