/**
 * Finds the lines that an explanation always shows: the violation and its event, the needed faults and the file
 * operations around them, steps that the scenario's sentences flag as wrong and their causes, the findings of a
 * service, labelled events, and the steps found by deciding.ts and trails.ts.
 */
import { isRecord, typed } from "../../../sim/trace-records.ts";
import type { Report } from "../../reruns/recording.ts";
import type { CausalTrace } from "../../trace/causes.ts";
import { describeRecord } from "../../trace/describe.ts";
import { linksOf } from "../lines/calls.ts";
import { blamedLines, throwLine } from "./blamed-call.ts";
import { lossLines } from "./follow.ts";
import { laterLines, reversalLines } from "./id-steps.ts";
import { survivalIn } from "./survival.ts";
import { shownProof } from "../focus/violation.ts";
import { brief } from "../lines/brief.ts";
import {
  chainTo,
  fileWorkIn,
  firstRequestOf,
  latenessOf,
  outagesIn,
  repliesIn,
  reportedCallsIn,
  startOf,
  stuckClientsIn,
} from "./deciding.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import { fileLines } from "../lines/file-lines.ts";
import { contendedLines, crashLines, folderLines } from "./file-steps.ts";
import type { Focus } from "../focus/focus.ts";
import { hasName, type Line, lineAt } from "../lines/line.ts";
import { agreedLines } from "../lines/lines.ts";
import { folded } from "../lines/merge.ts";
import { messageLines } from "../lines/message-lines.ts";
import type { Failure } from "./pipeline.ts";
import { trailsOf } from "./trails.ts";
import { STEPS_MAX, TEXT_MAX } from "../lines/words.ts";

export type RequiredLines = {
  /** All lines that may be shown, in the order of the run. */
  readonly lines: readonly Line[];
  /** The lines that are always shown, each with its label. An empty string means no label. */
  readonly required: ReadonlyMap<Line, string>;
  /** What the failure is about, extended by the objects of the sentence that a monitor rejected. */
  readonly focus: Focus;
  /**
   * True if the scenario's sentences identified the wrong steps and their causes, so that further lines would only
   * distract.
   */
  readonly isEnough: boolean;
};

export const FIRST_WRONG = "first wrong step";

/** Maximum number of steps flagged as wrong that are shown. The first may have no effect until a second occurs. */
const FLAWS_MAX = 2;
/**
 * Maximum number of causes shown: for the step that a monitor rejected, and for all steps flagged as wrong together.
 */
const CAUSES_MAX = { rejected: 12, flaws: 18 } as const;
const OBJECTS_MAX = 4;
const OF_EVENT_MAX = 4;

export function requiredIn(
  all: readonly Line[],
  faults: readonly FaultLine[],
  stated: Focus,
  failure: Failure,
  causal: CausalTrace,
  isNarrated: boolean,
): RequiredLines {
  const { recording, evidence, end, findings, marks = [] } = failure;
  const trace = typed(recording.outcome.trace);
  const last = end === null ? undefined : trace[end]!;
  const before = linesBefore(all, faults, stated, failure);
  const own = before.filter((line) => isInEventOf(last, line));
  const rejected = isNarrated ? rejectedLine(own, stated, failure) : undefined;
  const flaws = before.filter(({ sentence }) => sentence?.isWrong).slice(0, FLAWS_MAX);
  const { violation, focus } = violationAmong(all, before, rejected, stated, failure, causal);

  const required = new Map<Line, string>();
  const add = (lines: readonly (Line | undefined)[], mark = ""): void => {
    for (const line of lines) if (line) required.set(line, [required.get(line), mark].filter(Boolean).join(", "));
  };
  add([violation], "violation");
  if (flaws[0] !== rejected) add([flaws[0]], FIRST_WRONG);
  add([...flaws, ...statedCauses(before, flaws, rejected)]);
  add(before.filter((line) => line.sort === "log" && [last, ...flaws].some((step) => isInEventOf(step, line))));
  if (flaws.length === 0) add([own[0], ...own.slice(-OF_EVENT_MAX)].filter((line) => line?.sort !== "operation"));
  for (const { line, isNeeded } of faults) add([line], isNeeded ? "fault" : "");
  add(faults.map(({ change }) => change));
  for (const { at, text, mark, origin } of findings?.steps ?? [])
    add([lineAt(trace, at, "finding", text, origin)], mark);
  for (const { event, host, text } of flaws.length === 0 ? marks : [])
    add([before.find((line) => line.event === event && (host ?? line.host) === line.host)], text);

  // With sentences, messages and file operations have no lines yet. Build them here, because some may be required.
  const traffic = isNarrated ? [...before, ...messageLines(recording, focus)] : before;
  const files = isNarrated ? fileLines(recording, focus.values) : before;
  const folders = (flaws[0]?.sentence ?? evidence).about?.filter((name) => name.endsWith("/")) ?? [];
  const untilFlaw = trace.slice(0, Math.ceil(flaws[0]?.at ?? focus.until));
  add(folderLines(untilFlaw, flaws[0]?.host ?? last?.host, folders, files));
  add(crashLines(files, failure, focus, isNarrated));
  for (const [line, mark] of findings ? [] : survivalIn(before, recording, focus.until)) add([line], mark);
  for (const [line, mark] of findings ? [] : namedLines(all, failure, focus, flaws.length === 0))
    add([line.at === end && violation ? violation : line], mark);

  const violationAt = end ?? trace.findIndex(({ event }) => event === violation?.event);
  if (violation && violationAt >= 0) add(startOf(violationAt, traffic, causal));
  // Do not follow values and files if steps were flagged as wrong or a service has findings, since those already cover
  // them.
  const followed = flaws.length > 0 || findings !== undefined ? [] : before;
  const trails = trailsOf(followed, focus, causal);
  add([...disputedLines(failure, traffic, causal), ...trails.flatMap(({ steps }) => steps)]);
  add(contendedLines(followed));
  add(trails.slice(0, 1).flatMap(({ value }) => reversalLines(value, followed, focus)));
  const missing = trails.find(({ isMissing }) => isMissing);
  if (last && missing && !isNarrated) add(laterLines(missing.value, all, focus));
  for (const [line, mark] of blamedLines(recording, before))
    add([[...required.keys()].find(({ at, sort }) => at === line.at && sort === "finding") ?? line], mark);
  const numerous = new Set([
    ...focus.wrong.flatMap((call) => firstRequestOf(call, before) ?? []),
    ...(end === null ? [] : chainTo(end, followed, causal)),
    ...repliesIn(traffic, focus),
    ...fileWorkIn(followed, focus, causal),
    ...outagesIn(before, causal),
    ...(evidence.sort === "liveness" ? stuckClientsIn(all, focus, causal) : []),
  ]);
  const fresh = [...numerous].filter((line) => !required.has(line)).sort((x, y) => x.at - y.at);
  const markOf = (line: Line): string => latenessOf(line, focus, causal);
  add(failure.hasAllSteps ? fresh : folded(fresh, STEPS_MAX - required.size, markOf));

  // The start of a file call is uninformative, so it is shown only if required.
  const isOptional = (line: Line): boolean => !numerous.has(line) && (line.sort !== "file" || line.file !== undefined);
  const rest = before.filter((line) => required.has(line) || isOptional(line));
  const isLater = (line: Line): boolean => line.event > (last?.event ?? Infinity);
  const isLast = (line: Line): number => (line === violation && line.at === end ? 1 : isLater(line) ? 2 : 0);
  const lines = [...new Set([...rest, ...required.keys()])];
  lines.sort((x, y) => isLast(x) - isLast(y) || x.timeUs - y.timeUs || x.at - y.at);
  return { lines, required, focus, isEnough: flaws.length > 0 };
}

/**
 * For a violation of `host.agree`, returns the first call with the disputed key, and the line that started that call's
 * event.
 */
function disputedLines(
  { recording, end }: Failure,
  traffic: readonly Line[],
  causal: CausalTrace,
): (Line | undefined)[] {
  const trace = typed(recording.outcome.trace);
  const last = trace[end ?? -1];
  const key = last?.action === "property.violated" && Object(last.data.details).about;
  return (key ? agreedLines(recording, key) : []).flatMap((line) => {
    const at = trace.findIndex(({ event }) => event === line.event);
    return [line, ...(at < 0 ? [] : startOf(at, traffic, causal))];
  });
}

/**
 * Returns the operations that the violation's heading names or lists, labelled with their numbers in the heading. With
 * `followsLoss`, it adds the steps of a lost value.
 */
function namedLines(all: readonly Line[], failure: Failure, focus: Focus, followsLoss: boolean): [Line, string][] {
  const { outcome } = failure.recording;
  const evidence = failure.heading ?? failure.evidence;
  const links = linksOf(outcome, all);
  const numbers = [...(evidence.lines[0]?.matchAll(/\b(?:transaction|entry) (\d+)/g) ?? [])];
  const entries = shownProof(evidence)
    .map(({ call }) => call)
    .concat(evidence.named?.calls ?? []);
  const named = links.calls.flatMap((call): [Line, string][] => {
    const [mark] =
      numbers.find(([, number]) => evidence.proof.length > 0 && call.entries.includes(Number(number))) ?? [];
    const isNamed = mark !== undefined || entries.includes(call.entries[0]!);
    const line = isNamed && all.find(({ at, sort }) => at === call.to && sort === "operation");
    return line ? [[line, mark ?? ""]] : [];
  });
  // Use the failure's own evidence, which ends at the first wrong result. The result in the heading may be a later one.
  const ofLoss = followsLoss ? lossLines(failure.evidence, all, links, focus) : [];
  return [...named, ...ofLoss.map((line): [Line, string] => [line, ""])];
}

/** Returns the line of the violation, and the focus extended by the objects and calls that this line adds. */
function violationAmong(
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
 * Returns the step at the time that the evidence names. An overlap counts as a violation only after a tolerance, so
 * this is the step at which it began.
 */
function timedLine(lines: readonly Line[], { hosts }: Focus, { evidence, clients }: Failure): Line | undefined {
  if (evidence.timeUs === undefined || (evidence.about === undefined && evidence.sort !== "safety")) return;
  const named = lines.filter(({ host }) => hosts.has(host));
  const timed = named.findLast(({ timeUs, sort }) => timeUs === evidence.timeUs && !/message|receipt/.test(sort));
  return timed ?? named.findLast(({ sentence, host }) => sentence && clients?.includes(host));
}

/**
 * Returns the lines up to the violation, omitting those that the line of a fault or a service's finding already covers.
 */
function linesBefore(all: readonly Line[], faults: readonly FaultLine[], { until }: Focus, failure: Failure): Line[] {
  const { recording, end, findings } = failure;
  const last = end === null ? undefined : recording.outcome.trace[end]!;
  const isOwn = (line: Line): boolean => line.sort === "sentence" && isInEventOf(last, line);
  // If no sentence of the violation's event precedes the violation, accept a later one: a system may summarize an event
  // at its end.
  const isSummedUp = !all.some((line) => line.at < until && isOwn(line));
  const covered = new Set([last?.event, ...faults.map(({ line }) => line.event)]);
  const isCovered = ({ sort, event, loses }: Line): boolean =>
    sort === "machine" && covered.has(event) && loses !== "memory" && (findings !== undefined || loses !== "data");
  const taken = new Set([...(findings?.steps ?? []).map(({ at }) => at), ...(findings?.hidden ?? [])]);
  // For a service, the requests make the lines of operations and of successful connections redundant.
  const isImplied = ({ at, sort, isTrouble }: Line): boolean =>
    findings !== undefined && (taken.has(at) || sort === "operation" || (sort === "connection" && !isTrouble));
  return all.filter((line) => (line.at < until || (isSummedUp && isOwn(line))) && !isCovered(line) && !isImplied(line));
}

function isInEventOf(step: { readonly event: number; readonly host: string | null } | undefined, line: Line): boolean {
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
 * Returns the sentence line of the record that a monitor rejected. If it returns undefined, the monitor's own message
 * is shown instead.
 */
function rejectedLine(ofEvent: readonly Line[], { values, hosts }: Focus, failure: Failure): Line | undefined {
  const { recording, evidence, end } = failure;
  if (recording.outcome.trace[end ?? -1]?.action !== "property.violated" || evidence.sentence === undefined) return;
  const rejected = rejectedIn(failure);
  const sentences = ofEvent.filter(({ sort }) => sort === "sentence");
  const ofRejected = sentences.filter(({ origin }) => origin?.worded === rejected);
  // If only one record of the event has sentences, use them. Otherwise use only those of the rejected record.
  const lines = new Set(sentences.map(({ origin }) => origin?.worded)).size === 1 ? sentences : ofRejected;
  const named = ({ sentence }: Line): number =>
    sentence!.about.filter((name) => hosts.has(name) || values.some((value) => hasName(name, value))).length;
  const quoted = ({ sentence }: Line): number =>
    sentence!.about.filter((name) => hasName(evidence.sentence!.toLowerCase(), name.toLowerCase())).length;
  const best = lines.filter(named).sort((x, y) => named(x) - named(y) || quoted(x) - quoted(y));
  // If the evidence names objects that no sentence has, choose no line: a missed deadline is noticed at an arbitrary,
  // unrelated record.
  const unnamed = evidence.about === undefined ? (ofRejected[0] ?? lines.at(-1)) : undefined;
  return ofRejected.findLast(({ sentence }) => sentence!.causes !== undefined) ?? best.at(-1) ?? unnamed;
}

function violationLine(lines: readonly Line[], focus: Focus, failure: Failure): Line | undefined {
  const { recording, evidence, end } = failure;
  if (end === null) return throwLine(recording) ?? timedLine(lines, focus, failure);
  const { trace } = recording.outcome;
  const record = trace[end]!;
  const details = isRecord(record, "property.violated") ? (record.data.details ?? "") : "";
  const more = details === "" ? "" : `: ${typeof details === "string" ? details : JSON.stringify(details)}`;
  // The completion of a read may hold its result in place of its argument, so take the argument from the invocation.
  const call = record.data?.["result"] === undefined ? undefined : trace[focus.wrong[0]?.from ?? -1];
  const shown = call ? { ...record, data: { ...record.data, value: call.data!["value"] } } : record;
  const text = brief(`${record.host} ${describeRecord(shown, Infinity)}${more}`, TEXT_MAX, focus.values);
  return lineAt(
    trace,
    end,
    "finding",
    text,
    evidence.sentence !== undefined && more !== "" ? undefined : { isLast: true },
  );
}

/** Returns the causes that the sentences flagged as wrong (`flaws`) list, or else the causes of the rejected line. */
function statedCauses(all: readonly Line[], flaws: readonly Line[], rejected: Line | undefined): readonly Line[] {
  const lineOf = new Map(all.map((line) => [line.sentence, line]));
  const of = (line: Line | undefined): Line[] =>
    [...new Set(line?.sentence?.causes)].flatMap((cause) => lineOf.get(cause) ?? []);
  if (flaws.length === 0) return of(rejected).slice(0, CAUSES_MAX.rejected);
  return flaws.flatMap((line) => of(line).slice(0, CAUSES_MAX.flaws / flaws.length));
}
