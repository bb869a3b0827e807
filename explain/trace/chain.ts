/** The chain of causes that ends in a record, as the messages that a reader has to know. */
import type { TraceRecord } from "../../sim/trace.ts";
import { causesOf } from "./causes.ts";
import { describeRecord } from "./describe.ts";
import { stepOf, stepsAfter } from "./steps.ts";
import { unsynced } from "./unsynced.ts";

/** A trace with what is asked of it again and again. */
export type CausalTrace = {
  readonly trace: readonly TraceRecord[];
  readonly causes: Int32Array;
  /** Hosts that ask on behalf of the workload. */
  readonly clients: ReadonlySet<string | null>;
};

export type ChainLine = {
  /** Its index in the trace. */
  readonly at: number;
  readonly text: string;
  /** Says so if it is a reply that left before what it rests on was durable. */
  readonly unsynced?: string;
};

export function causalTrace(trace: readonly TraceRecord[]): CausalTrace {
  const clients = new Set(trace.filter(({ action }) => action === "client.invoke").map(({ host }) => host));
  return { trace, causes: causesOf(trace), clients };
}

/**
 * From the first cause to the record: what a client asked, or the last time that a node acted by itself. A client that
 * tries again still does so for what it was asked; the timer of a node may have been set by anything.
 */
export function recordsTo({ trace, causes, clients }: CausalTrace, last: number): readonly number[] {
  const chain = [last];
  for (let at = last; trace[at]!.action !== "client.invoke"; ) {
    const cause = causes[at]!;
    if (cause < 0) break;
    const { action, host, timeUs } = trace[at]!;
    // What follows in the same instant is one act.
    if (trace[cause]!.timeUs < timeUs && !isArrival(action) && !clients.has(host)) break;
    at = cause;
    chain.unshift(at);
  }
  return chain;
}

/** The event began with something from outside of the program: a packet, or the answer of the disk. */
function isArrival(action: string): boolean {
  return (action.startsWith("net.") && action !== "net.send" && action !== "net.write") || action.startsWith("disk.");
}

/**
 * What a client asked, messages sent, data read from connections, copies that arrived, and the record itself. Of what a client tried several times
 * only the last time is here, with its count.
 */
export function chainTo(causal: CausalTrace, last: number): readonly ChainLine[] {
  const { trace, clients } = causal;
  const records = recordsTo(causal, last);
  const asked = records.find((at) => trace[at]!.action === "client.invoke");
  const tried = records.findLast((at) => trace[at]!.action === "net.send" && clients.has(trace[at]!.host));
  const tries = asked === undefined || tried === undefined ? 1 : timesSent(trace, asked, tried);
  const answers = answersIn(trace, records);
  return records.flatMap((at, i) => {
    const record = trace[at]!;
    if (tries > 1 && at > asked! && at < tried!) return [];
    // What else was sent in the same event led to nothing here.
    const isMoreToCome = trace[records[i + 1] ?? -1]?.event === record.event;
    if (at !== last && (!isShown(record) || (isMoreToCome && record.action === "net.send"))) return [];
    const notes = tries > 1 && at === tried ? [`attempt ${tries}`] : [];
    // Only what is read from a connection is not named by its message.
    if (record.action === "net.data") notes.push(...stepsAfter(trace, at));
    const isViolation = record.action === "property.violated";
    const step = isViolation ? stepOf(trace, at) : null;
    if (step !== null) notes.push(step);
    const promise = answers.has(at) || isViolation ? unsynced(trace, records, i) : null;
    if (promise === null) return [{ at, text: inWords(record, notes) }];
    return [{ at, text: inWords(record, [...notes, promise]), unsynced: promise }];
  });
}

/** The messages of a chain that answer the one before. */
function answersIn(trace: readonly TraceRecord[], records: readonly number[]): ReadonlySet<number> {
  const answers = new Set<number>();
  let request = "";
  for (const at of records) {
    const { action, host, data } = trace[at]!;
    if (action !== "net.send") continue;
    const isAnswer = request === `${data!["to"]}>${host}`;
    if (isAnswer) answers.add(at);
    request = isAnswer ? "" : `${host}>${data!["to"]}`;
  }
  return answers;
}

/** A record in words, without what is in a message, and without the property: an explanation begins with that. */
export function inWords(record: TraceRecord, notes: readonly string[] = []): string {
  const { content: _, property: __, ...data } = record.data ?? {};
  const words = describeRecord({ ...record, data });
  return `${record.host ?? "fault injector"} ${words}${notes.length === 0 ? "" : ` (${notes.join(", ")})`}`;
}

function isShown({ action, data }: TraceRecord): boolean {
  return SHOWN.includes(action) || (action === "net.deliver" && data!["isCopy"] === true);
}

/** What leaves over a connection has no type: it is named where it is read. */
const SHOWN: readonly string[] = ["client.invoke", "net.send", "net.data"];

/** How often a client has sent this type of message since it was asked. */
function timesSent(trace: readonly TraceRecord[], asked: number, last: number): number {
  const { host, data } = trace[last]!;
  return trace
    .slice(asked, last + 1)
    .filter((record) => record.action === "net.send" && record.host === host && record.data!["type"] === data!["type"])
    .length;
}
