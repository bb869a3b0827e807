/** Finds the line of a failure's violation, and the lines that precede it. */
import { isRecord } from "../../../sim/trace-records.ts";
import type { Report } from "../../reruns/recording.ts";
import type { CausalTrace } from "../../trace/causes.ts";
import { describeRecord, detailsText } from "../../trace/describe.ts";
import type { Focus } from "../focus/focus.ts";
import { brief } from "../lines/brief.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import { hasName, type Line, lineAt } from "../lines/line.ts";
import { TEXT_MAX } from "../lines/words.ts";
import { throwLine } from "./blamed-call.ts";
import { reportedCallsIn } from "./deciding.ts";
import type { Failure } from "./pipeline.ts";

const OBJECTS_MAX = 4;

/**
 * Returns the line that shows the violation. Also returns the focus (what the failure is about): a copy of `stated`,
 * extended by the objects and calls that the violation involves.
 */
export function violationAmong(
  all: readonly Line[],
  before: readonly Line[],
  rejected: Line | undefined,
  stated: Focus,
  failure: Failure,
  { clients }: CausalTrace,
): { readonly violation: Line | undefined; readonly focus: Focus } {
  const objects = (rejected?.sentence?.about ?? [])
    .slice(0, OBJECTS_MAX)
    .filter((name) => !all.some(({ host }) => host === name));
  const focus = { ...stated, values: [...new Set([...stated.values, ...objects])] };
  const violation = rejected ?? violationLine(before, focus, failure);
  if (failure.end !== null) return { violation, focus };
  const reported = before.filter(({ at, host }) => at <= (violation?.at ?? 0) && clients.has(host));
  return { violation, focus: { ...focus, wrong: reportedCallsIn(reported, focus, failure.recording) } };
}

/**
 * Returns the step at the evidence's `timeUs`, which may precede the report of the violation. For example, two holders
 * of a lock are reported only after their overlap has exceeded a tolerance.
 */
function timedLine(lines: readonly Line[], { hosts }: Focus, { evidence, clients }: Failure): Line | undefined {
  if (evidence.timeUs === undefined || (evidence.about === undefined && evidence.sort !== "safety")) return;
  const named = lines.filter(({ host }) => hosts.has(host));
  const timed = named.findLast(({ timeUs, sort }) => timeUs === evidence.timeUs && !/message|receipt/.test(sort));
  return timed ?? named.findLast(({ sentence, host }) => sentence && clients?.includes(host));
}

/** Returns the lines up to the violation, except those that a fault's line, a finding or the loop already shows. */
export function linesBefore(
  all: readonly Line[],
  faults: readonly FaultLine[],
  { until }: Focus,
  failure: Failure,
): Line[] {
  const { recording, end, findings, loop } = failure;
  const last = end === null ? undefined : recording.outcome.trace[end]!;
  const isOwn = (line: Line): boolean => line.sort === "sentence" && isInEventOf(last, line);
  // A system may report a summary at the end of an event, after the violation in that event. If the event has no
  // earlier sentence from the scenario, include those later sentences.
  const isSummedUp = !all.some((line) => line.at < until && isOwn(line));
  const covered = new Set([last?.event, ...faults.map(({ line }) => line.event)]);
  const isCovered = ({ sort, event, loses }: Line): boolean =>
    sort === "machine" && covered.has(event) && loses !== "memory" && (findings !== undefined || loses !== "data");
  const taken = new Set([...(findings?.steps ?? []).map(({ at }) => at), ...(findings?.hidden ?? [])]);
  // For a service, the steps show requests, which makes the lines of operations and successful connections redundant.
  const isImplied = ({ at, sort, isTrouble }: Line): boolean =>
    findings !== undefined && (taken.has(at) || sort === "operation" || (sort === "connection" && !isTrouble));
  return all.filter(
    (line) =>
      (line.at < until || (isSummedUp && isOwn(line))) &&
      !isCovered(line) &&
      !isImplied(line) &&
      !loop?.repeated.has(line),
  );
}

export function isInEventOf(
  step: { readonly event: number; readonly host: string | null } | undefined,
  line: Line,
): boolean {
  return line.event === step?.event && line.host === step.host;
}

/** Returns the observation that a monitor rejected, or null. Only a monitor's evidence has a `sentence`. */
export function rejectedIn({
  recording,
  evidence,
  end,
}: Pick<Failure, "recording" | "evidence" | "end">): Report | null {
  const record = recording.outcome.trace[end ?? -1];
  if (record?.action !== "property.violated" || evidence.sentence === undefined) return null;
  // Skip the simulator's own `net.` and `disk.` marks, which describe the effects of faults.
  const last = recording.reports.findLast(({ at, kind }) => at <= end! && !/^(net|disk)\./.test(kind));
  return last?.at === end && last.event === record.event ? last : null;
}

/**
 * Returns the layer of the system that made a report, which is the first word of its kind: "raft" for
 * "nested/raft.state".
 */
export function layerOf({ kind }: Report): string {
  return kind.replace(/^nested\//, "").split(/[.-]/)[0]!;
}

/**
 * Returns the line with the scenario's description of the observation that a monitor rejected. If this returns
 * undefined, the monitor's own message is shown instead.
 */
export function rejectedLine(ofEvent: readonly Line[], { values, hosts }: Focus, failure: Failure): Line | undefined {
  const { recording, evidence, end } = failure;
  if (recording.outcome.trace[end ?? -1]?.action !== "property.violated" || evidence.sentence === undefined) return;
  const rejected = rejectedIn(failure);
  const sentences = ofEvent.filter(({ sort }) => sort === "sentence");
  const ofRejected = sentences.filter(({ origin }) => origin?.worded === rejected);
  // If the scenario's sentences describe only one observation of this event, choose among all of them. Otherwise choose
  // among the sentences on the observation that the monitor rejected.
  const lines = new Set(sentences.map(({ origin }) => origin?.worded)).size === 1 ? sentences : ofRejected;
  const named = ({ sentence }: Line): number =>
    sentence!.about.filter((name) => hosts.has(name) || values.some((value) => hasName(name, value))).length;
  const quoted = ({ sentence }: Line): number =>
    sentence!.about.filter((name) => hasName(evidence.sentence!.toLowerCase(), name.toLowerCase())).length;
  const best = lines.filter(named).sort((x, y) => named(x) - named(y) || quoted(x) - quoted(y));
  // Fall back to a line that mentions none of the evidence's objects only if the evidence names no objects. A monitor
  // notices a missed deadline at an arbitrary observation, whose line would be unrelated to the failure.
  const unnamed = evidence.about === undefined ? (ofRejected[0] ?? lines.at(-1)) : undefined;
  return ofRejected.findLast(({ sentence }) => sentence!.causes !== undefined) ?? best.at(-1) ?? unnamed;
}

function violationLine(lines: readonly Line[], focus: Focus, failure: Failure): Line | undefined {
  const { recording, evidence, end } = failure;
  if (end === null) return throwLine(recording) ?? timedLine(lines, focus, failure);
  const { trace } = recording.outcome;
  const record = trace[end]!;
  const details = isRecord(record, "property.violated") ? (record.data.details ?? "") : "";
  const more = details === "" ? "" : `: ${detailsText(details)}`;
  // The completion of a read may hold its result in place of its argument, so take the argument from the invocation.
  const call = record.data?.["result"] === undefined ? undefined : trace[focus.wrong[0]?.from ?? -1];
  const shown = call ? { ...record, data: { ...record.data, value: call.data!["value"] } } : record;
  const text = brief(
    `${record.host ?? "the cluster"} ${describeRecord(shown, Infinity)}${more}`,
    TEXT_MAX,
    focus.values,
  );
  return lineAt(
    trace,
    end,
    "finding",
    text,
    evidence.sentence !== undefined && more !== "" ? undefined : { isLast: true },
  );
}
