/**
 * Groups a run into steps. A step is everything that one host did in one event: what triggered it, what it reported and
 * what it sent.
 */
import type { TraceRecord } from "../../../sim/trace.ts";
import { isOfClient, isOfFile, isRecord, type RecordOf, typed } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { describeRecord } from "../../trace/describe.ts";
import { ownType } from "../../trace/rpc-calls.ts";
import { destroysData, lossText } from "../selection/lost-data.ts";
import { type Fact, FactReader, notice } from "./facts.ts";
import type { ObservationSchema } from "./schemas.ts";
import { outsideJournals } from "../lines/journal-lines.ts";

export type Step = {
  readonly event: number;
  readonly timeUs: number;
  readonly host: string;
  /**
   * The input that triggered the step. `type` is a message's type, or "data" on a connection. Null for a timer, a boot
   * or a disk completion.
   */
  received: { readonly type: string; readonly from: string; readonly isCopy: boolean } | null;
  /** The step's last record in which a client invokes or completes an operation. Null if there is none. */
  operation: RecordOf<`client.${"invoke" | "ok" | "fail" | "info"}`> | null;
  /** True if this step has the host's first reports since it restarted. */
  isAfterRestart: boolean;
  readonly facts: Fact[];
  readonly sent: { readonly type: string; readonly to: string }[];
};

const OF_MACHINE = /^(host\.(kill|power-loss|pause|resume|wipe|stop|upgrade)|disk\.harm|nemesis\.quarantine)$/;

/**
 * Returns the steps up to and including trace record `end`, and a reader that holds the state of each host at that
 * point.
 */
export function stepsOf(
  recording: Recording,
  schemas: ReadonlyMap<string, ObservationSchema>,
  end: number = recording.outcome.trace.length,
): { readonly steps: readonly Step[]; readonly reader: FactReader } {
  const { outcome, reports } = recording;
  const trace = typed(outcome.trace);
  const isOwnFile = outsideJournals(recording);
  const reader = new FactReader(schemas);
  const steps: Step[] = [];
  const restarted = new Set<string>();
  const stepAt = ({ event, timeUs }: { event: number; timeUs: number }, host: string): Step => {
    for (let i = steps.length - 1; steps[i]?.event === event && steps[i]!.timeUs === timeUs; i--)
      if (steps[i]!.host === host) return steps[i]!;
    steps.push({ event, timeUs, host, received: null, operation: null, isAfterRestart: false, facts: [], sent: [] });
    return steps.at(-1)!;
  };
  let next = 0;
  for (let at = 0; at <= Math.min(end, trace.length); at++) {
    for (; next < reports.length && reports[next]!.at <= at; next++) {
      const report = reports[next]!;
      const fact = reader.read(report);
      const isFirst = restarted.delete(report.host);
      if (fact === null) continue;
      const step = stepAt(report, report.host);
      step.facts.push({ ...fact, report, at: report.at - 0.5 });
      step.isAfterRestart ||= isFirst;
    }
    const record = trace[at];
    if (record === undefined || record.host === null) continue;
    const { action, host, data } = record;
    if (action === "net.deliver") {
      const type = data.type === null ? "data" : ownType(data);
      if (type !== null) stepAt(record, host).received = { type, from: data.from, isCopy: data.isCopy };
    } else if (action === "net.data") stepAt(record, host).received = { type: "data", from: data.peer, isCopy: false };
    else if (action === "net.send" || action === "net.write") {
      const type = action === "net.write" || data.type === null ? "data" : (ownType(data) ?? "rpc handshakes");
      stepAt(record, host).sent.push({ type, to: data.to });
    } else if (isOfClient(record)) stepAt(record, host).operation = record;
    else {
      const fact = noticeOf(trace, at, (path) => isOwnFile({ host, path }));
      if (fact !== null) stepAt(record, host).facts.push({ record, at, ...fact });
      if (action === "host.boot" && fact !== null) restarted.add(host);
    }
  }
  return { steps, reader };
}

/**
 * Returns the fact in trace record `at` if it is a machine event, a disk failure or a log line. Otherwise returns null.
 */
export function noticeOf(trace: readonly TraceRecord[], at: number, isOwnFile: (path: string) => boolean): Fact | null {
  const record = typed(trace)[at]!;
  const { action, data } = record;
  // Omit the reason of a crash that a fault caused, because the fault has its own line.
  const isOfFault = (action === "host.kill" || action === "host.power-loss") && data.reason === "fault";
  if (OF_MACHINE.test(action) || (action === "host.boot" && data.incarnation !== 1))
    return notice(action, describeRecord(isOfFault ? { ...record, data: {} } : record));
  if (action === "host.log" || action === "host.print") {
    if (isContinued(trace[at], trace[at + 1])) return null;
    let text = action === "host.log" ? data.message : data.text;
    for (let i = at - 1, part = trace[i]; isContinued(part, trace[i + 1]); part = trace[--i])
      text = `${part.data.text}${part.data.isPartial ? "" : " "}${text}`;
    const whole = action === "host.print" ? { ...record, data: { text: text.replace(/ {2,}/g, " ") } } : record;
    const label = `says ${text.replace(/\d+/g, "").slice(0, 30)}`;
    return text === "" ? null : { ...notice(label, describeRecord(whole)), record: whole };
  }
  if (action === "disk.power-loss") {
    const own = data.lost.filter(({ path }) => isOwnFile(path));
    const isOfJournalsAlone = own.length === 0 && data.lost.length > 0;
    return destroysData(data) && !isOfJournalsAlone ? notice(action, lossText(own)) : null;
  }
  const hasFailed = isOfFile(record) && ["EIO", "ENOSPC"].includes(record.data.result);
  return hasFailed ? notice(`${action} fails`, describeRecord(record)) : null;
}

/** True if the printed text `next` continues `write`: they form one line, or one multi-line object or stack trace. */
function isContinued(write: TraceRecord | undefined, next: TraceRecord | undefined): write is RecordOf<"host.print"> {
  if (!isRecord(write, "host.print") || !isRecord(next, "host.print")) return false;
  if (write.data.isPartial !== true && !/^[\s}\]]/.test(next.data.text)) return false;
  return write.event === next.event && write.host === next.host && write.data.stream === next.data.stream;
}

/**
 * True if the step changed the host's state or reported an event, as opposed to only passing messages and naming
 * protocol steps.
 */
export function isChange({ facts }: Pick<Step, "facts">): boolean {
  return facts.some(({ sort }) => sort !== "step");
}
