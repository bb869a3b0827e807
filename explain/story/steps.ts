/** A run as steps: all that one host did in one event, with what made it act, what it reported and what it sent. */
import type { Recording } from "../reruns/recording.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { counted } from "../../runtime/numbers.ts";
import { concurrentSendsOf } from "../trace/concurrent-calls.ts";
import { describeRecord } from "../trace/describe.ts";
import { type Message, messagesOf, operationsOf } from "../trace/messages.ts";
import { unsyncedAt } from "../trace/unsynced.ts";
import { type Fact, FactReader, notice } from "./facts.ts";
import type { Habit } from "./habits.ts";

/** `text`: what was decoded of it. */
export type Sent = {
  readonly type: string;
  readonly to: string;
  readonly content: string;
  readonly text?: string | undefined;
};

export type Step = {
  readonly event: number;
  readonly timeUs: number;
  readonly host: string;
  /** The event that sent what arrived; 0 if nothing did. */
  cause: number;
  /** What arrived: a message's type, or "data" on a connection. Null for a timer, a boot or the disk. */
  received: {
    readonly type: string;
    readonly from: string;
    readonly isCopy: boolean;
    readonly text?: string | undefined;
    /** What is in the message, if it is from one of several concurrent calls. */
    readonly content?: string | undefined;
    /** It is one phase of an operation, so the operation's name cannot stand for it. */
    readonly isPhase?: boolean;
  } | null;
  /** The `client.invoke` of the operation that caused what arrived. */
  request: TraceRecord | null;
  /** The record in which a client invokes or completes an operation. */
  operation: TraceRecord | null;
  /** How many more such records follow it in this step. */
  otherOperations: number;
  /** These are the first reports since the host restarted. */
  isAfterRestart: boolean;
  readonly facts: Fact[];
  readonly sent: Sent[];
};

const OF_MACHINE = /^(host\.(kill|power-loss|pause|resume|wipe|stop|upgrade)|disk\.harm|nemesis\.quarantine)$/;

/** The steps up to and with the record `end`, and the reader, which knows the state of each host at that point. */
export function stepsOf(
  { outcome: { trace }, reports }: Recording,
  habits: ReadonlyMap<string, Habit>,
  end: number = trace.length,
): { readonly steps: readonly Step[]; readonly reader: FactReader } {
  const reader = new FactReader(habits);
  const steps: Step[] = [];
  const messages = messagesOf(trace);
  const requests = operationsOf(trace, messages);
  const phases = phasesOf(trace, requests);
  const textsBy = (places: (message: Message) => readonly number[]): Map<number, string> => {
    const texts = new Map<number, string>();
    for (const message of messages.filter(({ text }) => text !== null))
      for (const at of places(message))
        texts.set(at, texts.has(at) ? `${texts.get(at)}; ${message.text}` : message.text!);
    return texts;
  };
  const [written, read] = [textsBy(({ at }) => [at]), textsBy(({ arrivals }) => arrivals)];
  const concurrent = concurrentSendsOf(trace);
  const contents = new Map<number, string | undefined>();
  for (const { at, arrivals } of messages.filter(({ at }) => concurrent.has(at)))
    for (const arrival of arrivals) contents.set(arrival, trace[at]!.data!["content"] as string | undefined);
  const restarted = new Map<string, Set<string>>();
  const stepAt = ({ event, timeUs }: { event: number; timeUs: number }, host: string): Step => {
    for (let i = steps.length - 1; steps[i]?.event === event && steps[i]!.timeUs === timeUs; i--)
      if (steps[i]!.host === host) return steps[i]!;
    const nothing = {
      cause: 0,
      received: null,
      request: null,
      operation: null,
      otherOperations: 0,
      isAfterRestart: false,
    };
    steps.push({ event, timeUs, host, ...nothing, facts: [], sent: [] });
    return steps.at(-1)!;
  };
  let next = 0;
  for (let at = 0; at <= Math.min(end, trace.length); at++) {
    for (; next < reports.length && reports[next]!.at <= at; next++) {
      const report = reports[next]!;
      const fact = reader.read(report);
      const since = restarted.get(report.host);
      const isFirst = since?.has(report.kind) === false;
      since?.add(report.kind);
      if (fact === null) continue;
      const step = stepAt(report, report.host);
      step.facts.push({ ...fact, report, at: report.at - 0.5 });
      if (isFirst && since.size === 1) step.isAfterRestart = true;
    }
    const record = trace[at];
    if (record === undefined || record.host === null) continue;
    const { action, host, data = {} } = record;
    if (action === "net.deliver" || action === "net.data") {
      const from = String(data["from"] ?? data["peer"]);
      const step = stepAt(record, host);
      step.received = {
        type: String(data["type"] ?? "data"),
        from,
        isCopy: data["isCopy"] === true,
        text: read.get(at),
        content: contents.get(at),
        isPhase: phases.has(data["type"]) && data["type"] !== requests.get(at)?.data?.["f"],
      };
      step.cause = record.cause;
      step.request = requests.get(at) ?? null;
    } else if (action === "net.send" || action === "net.write") {
      const sent = { type: String(data["type"] ?? "data"), to: String(data["to"]), text: written.get(at) };
      stepAt(record, host).sent.push({ ...sent, content: String(data["content"] ?? "") });
    } else if (action.startsWith("client.")) {
      const step = stepAt(record, host);
      if (step.operation?.action === action) step.otherOperations++;
      else step.operation = record;
    } else {
      const fact = noticeOf(trace, at);
      if (fact !== null) stepAt(record, host).facts.push({ record, at, ...fact });
      if (action === "host.boot" && fact !== null) restarted.set(host, new Set());
    }
  }
  return { steps, reader };
}

/** The types of the messages of those operations that send several types. */
function phasesOf(trace: readonly TraceRecord[], requests: ReadonlyMap<number, TraceRecord>): ReadonlySet<unknown> {
  const types = new Map<TraceRecord, Set<unknown>>();
  for (const [at, call] of requests) types.set(call, (types.get(call) ?? new Set()).add(trace[at]!.data!["type"]));
  return new Set([...types.values()].flatMap((each) => (each.size > 1 ? [...each] : [])));
}

/** What the record says of a machine, its disk or its log; null for any other record. */
export function noticeOf(trace: readonly TraceRecord[], at: number): Fact | null {
  const record = trace[at]!;
  const { action, data = {} } = record;
  if (OF_MACHINE.test(action) || (action === "host.boot" && data["incarnation"] !== 1))
    return notice(action, describeRecord(record).replace(" (fault)", ""));
  if (action === "host.log" || action === "host.print") {
    if (isContinued(record, trace[at + 1])) return null;
    let text = String(data["message"] ?? data["text"]);
    for (let i = at - 1; isContinued(trace[i], trace[i + 1]); i--)
      text = `${trace[i]!.data!["text"]}${trace[i]!.data!["isPartial"] ? "" : " "}${text}`;
    const whole = action === "host.print" ? { ...record, data: { text: text.replace(/ {2,}/g, " ") } } : record;
    const label = `says ${text.replace(/\d+/g, "").slice(0, 30)}`;
    return text === "" ? null : { ...notice(label, describeRecord(whole)), record: whole };
  }
  if (action === "disk.power-loss") {
    const isHarmful = Object.entries(data).some(([name, count]) => name !== "sectorsKept" && Number(count) > 0);
    const names = Number(data["namesLost"]);
    const ofNames = names > 0 ? ` (${counted(names, "change")} of file names, whose directory was not synced)` : "";
    return isHarmful ? notice(action, `loses unsynced data${unsyncedAt(trace, at) || ofNames}`) : null;
  }
  const isFailedDisk = action.startsWith("disk.") && ["EIO", "ENOSPC"].includes(String(data["result"]));
  if (isFailedDisk) return notice(`${action} fails`, describeRecord(record));
  if (!/^net\.(open|end|refused)$/.test(action) && !(action === "net.close" && "error" in data)) return null;
  // Connections open and end all the time, so only a failure is news.
  return { ...notice(action, describeRecord(record)), ...(!("error" in data) && { sort: "step", isInput: true }) };
}

/** Whether two writes of one event belong to one line, or to one object or stack that is printed over several. */
function isContinued(write: TraceRecord | undefined, next: TraceRecord | undefined): boolean {
  if (write?.action !== "host.print" || next?.action !== "host.print") return false;
  if (write.data!["isPartial"] !== true && !/^[\s}\]]/.test(String(next.data!["text"]))) return false;
  return write.event === next.event && write.host === next.host && write.data!["stream"] === next.data!["stream"];
}

/** Whether the host's state changed or it reported something, as opposed to passing messages and naming steps. */
export function isChange({ facts }: Step): boolean {
  return facts.some(({ sort }) => sort !== "step");
}
