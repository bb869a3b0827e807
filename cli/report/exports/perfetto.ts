/**
 * Chrome's trace events, which Perfetto (ui.perfetto.dev) and chrome://tracing read: a process for each host, with
 * threads for its operations and its records; faults as a process of their own; flow arrows for messages. Times are
 * microseconds, as in the run. Source: "Trace Event Format", Google, revised 2016.
 */
import type { RunOutcome } from "../../../run/result.ts";
import { runPage } from "../html/run-data.ts";
import { causesOf } from "../../../explain/trace/causes.ts";

type TraceEvent = {
  readonly ph: "X" | "M" | "s" | "f";
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  readonly ts?: number;
  readonly dur?: number;
  readonly cat?: string;
  readonly id?: number;
  readonly bp?: "e";
  readonly args?: { readonly [name: string]: unknown };
};

const OPERATIONS = 1;
const RECORDS = 2;

export function toPerfetto(outcome: RunOutcome): string {
  const { hosts, operations, faults, virtualUs } = runPage(outcome, { replay: "" }).page;
  const faultsPid = hosts.length + 1;
  const events: TraceEvent[] = [...hosts, "faults"].map((name, host) => named("process_name", host + 1, 0, name));
  for (let host = 0; host < hosts.length; host++)
    events.push(
      named("thread_name", host + 1, OPERATIONS, "operations"),
      named("thread_name", host + 1, RECORDS, "records"),
    );
  for (const { host, text, outcome: answer, callUs, untilUs } of operations) {
    if (host < 0) continue;
    const dur = untilUs - callUs;
    events.push({ ph: "X", name: text, cat: answer, pid: host + 1, tid: OPERATIONS, ts: callUs, dur });
  }
  // Faults overlap, and slices of one thread must not: each has its own.
  faults.forEach(({ kind, startUs, endUs, hosts: struck, effects }, i) => {
    const args = { hosts: struck.map((host) => hosts[host]), effects };
    const dur = (endUs ?? virtualUs) - startUs;
    events.push({ ph: "X", name: kind, cat: "fault", pid: faultsPid, tid: i + 1, ts: startUs, dur, args });
  });
  events.push(...recordsOf(outcome, hosts));
  return `${JSON.stringify({ displayTimeUnit: "ms", traceEvents: events })}\n`;
}

function named(name: string, pid: number, tid: number, of: string): TraceEvent {
  return { ph: "M", name, pid, tid, args: { name: of } };
}

/** Each record as a slice without length; an arrow from a message's send to its arrival. */
function recordsOf({ trace }: RunOutcome, hosts: readonly string[]): TraceEvent[] {
  const causes = causesOf(trace);
  const pids = new Map(hosts.map((name, host) => [name, host + 1]));
  return trace.flatMap(({ host, action, timeUs, data }, i): TraceEvent[] => {
    if (host === null) return [];
    const at = { pid: pids.get(host)!, tid: RECORDS, ts: timeUs };
    const slice: TraceEvent = { ph: "X", name: action, ...at, dur: 0, cat: action.split(".")[0]!, args: { ...data } };
    const sender = trace[causes[i]!];
    if (action !== "net.deliver" || sender === undefined || sender.host === null || sender.host === host)
      return [slice];
    const flow = { name: "message", cat: "message", id: i };
    const from = { pid: pids.get(sender.host)!, tid: RECORDS, ts: sender.timeUs };
    return [slice, { ph: "s", ...flow, ...from }, { ph: "f", bp: "e", ...flow, ...at }];
  });
}
