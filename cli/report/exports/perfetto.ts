/**
 * Exports a run as Chrome trace events, which Perfetto (ui.perfetto.dev) and chrome://tracing read. Each host is a
 * process, with threads for its operations and its trace records. Faults form a separate process, and messages are flow
 * arrows. Times are in microseconds. Source: "Trace Event Format", Google, revised 2016.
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
  // Give each fault its own thread, because faults can overlap and the slices of one thread must not.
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

/**
 * Returns a zero-length slice for each trace record of a host, and a flow arrow from each message's send to its
 * delivery.
 */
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
