/**
 * Selects the steps that explain a failure. Everything that the hosts did becomes lines (../lines/lines.ts), of which
 * some are required (required.ts). Similar lines are merged (../lines/merge.ts), and choose.ts fills the remaining
 * room.
 */
import type { Evidence } from "../../../checkers/verdict.ts";
import { counted } from "../../../runtime/text/numbers.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { isRecord, recordsOf } from "../../../sim/trace-records.ts";
import type { StoryLine } from "../../reruns/explain.ts";
import type { Recording } from "../../reruns/recording.ts";
import type { Suspect } from "../../reruns/without.ts";
import { nodeRecordsBefore, type CausalTrace, causalTrace } from "../../trace/causes.ts";
import { silenceNote } from "./blamed-call.ts";
import { choose } from "./choose.ts";
import { latenessOf, replyArrivalText } from "./deciding.ts";
import { faultLinesOf } from "../lines/fault-lines.ts";
import { linksOf } from "../lines/calls.ts";
import { KINDS_MAX } from "../lines/file-lines.ts";
import { type Focus, focusOf } from "../focus/focus.ts";
import { hasName, involves, type Line, recordOf } from "../lines/line.ts";
import { linesOf, markLines } from "../lines/lines.ts";
import { NOT_SYNCED } from "./lost-data.ts";
import { membersOf, withEchoes, withRepeats } from "../lines/merge.ts";
import { withoutIdling } from "../focus/relevance.ts";
import { requiredIn } from "./required.ts";
import { otherElementsIn } from "./setters.ts";
import { layerOf, rejectedIn } from "./violation-line.ts";
import type { Findings } from "../requests/service.ts";
import { type Loop, loopIn } from "../stalls/loop.ts";
import { waitingLines } from "../stalls/stall.ts";
import { silenceLines } from "../stalls/silence.ts";
import type { TracedLine } from "../lines/sources.ts";
import { pendingText } from "./file-steps.ts";
import { finalLines } from "./values.ts";
import { listed, ms, STEPS_MAX } from "../lines/words.ts";

export type Failure = {
  readonly recording: Recording;
  readonly evidence: Evidence;
  /**
   * The index of the trace record at which the run became wrong. Null if the failure is that something never happened.
   */
  readonly end: number | null;
  /** The faults that the failure needs. */
  readonly suspects: readonly Suspect[];
  /**
   * The client hosts. Their observations may report only outcomes, so they do not count as reports of the system's
   * state.
   */
  readonly clients?: readonly string[];
  readonly nodes?: readonly string[];
  /** The evidence for the whole history, which the heading prints. `evidence` may end at the violation. */
  readonly heading?: Evidence;
  /** The requests that explain the failure, if the scenario tests a service. */
  readonly findings?: Findings | undefined;
  /** What the hosts keep repeating, if the failure is that something never happened. */
  readonly loop?: Loop | undefined;
  readonly hasAllSteps?: boolean;
};

const RESPONDERS_MAX = 4;
const SCRIPTS_MAX = 3;

/** Returns the chosen steps of a failure, followed by lines about the final state and by notes. */
export function stepsTo(given: Failure): readonly TracedLine[] {
  const failure = withFittingSentences(given);
  const { recording, evidence, end, suspects, findings, hasAllSteps = false } = failure;
  const { outcome, reports } = recording;
  const objects = new Set(reports.flatMap(({ sentences }) => sentences.flatMap(({ about }) => about)));
  const stated = {
    ...focusOf(evidence, outcome.trace, end, [...objects]),
    ...(findings && { values: findings.values }),
  };
  const isNarrated = !hasAllSteps && isNarratedIn(failure);
  const all = linesOf(recording, stated, isNarrated);
  const faults = faultLinesOf(outcome, suspects, findings?.faults ?? [], all, stated);
  const causal = causalTrace(outcome.trace);
  const isStalled = end === null && evidence.sort === "liveness" && !hasAllSteps;
  const observed = isStalled && isNarrated ? [...all, ...markLines(recording)].sort((x, y) => x.at - y.at) : all;
  const loop = isStalled ? loopIn(observed, outcome, stated, causal) : undefined;
  const { lines, required, anchors, focus, room, isEnough } = requiredIn(
    all,
    faults,
    stated,
    { ...failure, loop },
    causal,
    isNarrated,
  );
  const marked = (line: Line, shown?: readonly Line[]): TracedLine => {
    const marks = [line.isUnsynced && NOT_SYNCED, required.get(line), latenessOf(line, focus)];
    if (line.event > (outcome.trace[end ?? -1]?.event ?? Infinity)) marks.push("afterwards");
    const pending =
      shown === undefined
        ? ""
        : pendingText(line, shown, all, focus, outcome.trace) +
          (latenessOf(line, focus) ? "" : replyArrivalText(line, shown, outcome.trace));
    return stepOf({ ...line, words: () => line.words() + pending }, outcome.trace, marks.filter(Boolean).join(", "));
  };
  if (hasAllSteps) return lines.map((line) => marked(line));

  const responders = respondersOf(causal, focus, end, lines);
  const breaks = faults.flatMap(({ places }) => places);
  const isApart = (line: Line): boolean =>
    required.has(line) ||
    focus.calls.some(({ host, from, to }) => line.at >= from && line.at <= to && involves(line, host));
  const staysAlone = (line: Line): boolean => isApart(line) || responders.has(line.host);
  const hasValue = ({ data }: Line): boolean => focus.values.some((each) => hasName(data, each));
  // The steps of a failed call are left out, because that call had no effect. They stay if the violation is about the
  // call's value, or is that something never happened.
  const { callOf } = linksOf(outcome, all);
  const isRefused = (line: Line): boolean =>
    end !== null &&
    outcome.trace[callOf(line)?.to ?? -1]?.action === "client.fail" &&
    !line.changes &&
    !line.loses &&
    !focus.values.some((each) => !focus.keys.includes(each) && hasName(line.data, each));
  // Other clients often read while one read misses a lost value. The steps of those other reads are left out. They
  // belong to another call, and contain the key but no written value.
  const missing = evidence.named?.isLost ? focus.wrong[0] : undefined;
  const isOfOtherRead = (line: Line): boolean =>
    missing !== undefined &&
    line.timeUs >= outcome.trace[missing.from]!.timeUs &&
    callOf(line)?.from !== missing.from &&
    !line.loses &&
    focus.keys.some((key) => hasName(line.data, key)) &&
    ![...focus.written.keys()].some((value) => hasName(line.data, value));
  const others = otherElementsIn(lines, focus, causal);
  const isCandidate = (line: Line): boolean =>
    (line.sort !== "file" || hasValue(line)) && !isRefused(line) && !isOfOtherRead(line) && !others.has(line);
  const candidates = lines.filter((line) => required.has(line) || isCandidate(line));
  const merged =
    candidates.length <= STEPS_MAX
      ? candidates
      : withRepeats(withEchoes(withoutIdling(candidates, focus, isApart), staysAlone), breaks, isApart);
  const isAnalysed = findings !== undefined;
  const isWhole = merged.length - required.size <= room && !isAnalysed;
  const chosen = isWhole
    ? new Set(merged)
    : choose(merged, { focus, causal, responders, required: [...required.keys()], anchors, room, isAnalysed });
  const shown = withRepeats(
    merged.filter((line) => chosen.has(line)),
    breaks,
    (line) => !!required.get(line) || line.sort === "operation" || hasValue(line) || !!latenessOf(line, focus),
  );
  const ends = isEnough ? [] : [...finalLines(outcome.trace, all, focus, evidence, responders)];
  if (evidence.sort !== "safety" && !reportsState(failure))
    ends.push(...silenceLines(recording, all, shown, focus, faults));
  if (isStalled && findings === undefined) {
    const nodes = (failure.nodes ?? []).toSorted((x, y) => Number(focus.hosts.has(y)) - Number(focus.hosts.has(x)));
    // If the scenario has sentences, `finalLines` has already listed the state of each node.
    ends.unshift(...waitingLines(recording, focus.until, nodes, !isNarrated));
  }
  const notes = [
    ...silenceNote(recording),
    ...notesOn(recording, shown, lines.length - shown.flatMap(membersOf).length, isNarrated),
  ];
  return [
    ...shown.map((line) => marked(line, shown)),
    ...(loop?.round ?? []).map((line): TracedLine => ({ ...stepOf(line, outcome.trace, ""), part: "loop" })),
    ...ends.map((text): StoryLine => ({ part: "end", text, step: null })),
    ...notes.map((text): StoryLine => ({ part: "note", text, step: null })),
  ];
}

/**
 * Removes all sentences if a monitor rejected a record of a layer that has none, so that all layers are shown alike, by
 * their fields.
 */
function withFittingSentences(failure: Failure): Failure {
  const { recording, hasAllSteps } = failure;
  if (hasAllSteps || rejectedIn(failure)?.sentences.length !== 0 || isNarratedIn(failure)) return failure;
  const reports = recording.reports.map((each) => (each.sentences.length === 0 ? each : { ...each, sentences: [] }));
  return { ...failure, recording: { ...recording, reports } };
}

/**
 * True if the nodes' own observations should be used to explain the run. If traffic is decoded, that takes more than
 * KINDS_MAX kinds of observation.
 */
function reportsState({ recording, clients = [] }: Pick<Failure, "recording" | "clients">): boolean {
  const observed = recording.reports.filter(({ fields, sentences }) => fields !== null || sentences.length > 0);
  if (observed.every(({ host }) => clients.includes(host))) return false;
  const isDecoded = recording.outcome.trace.some(
    (record) => isRecord(record, "net.send", "net.write") && ("messages" in record.data || "requests" in record.data),
  );
  return !isDecoded || new Set(observed.map(({ kind }) => kind)).size > KINDS_MAX;
}

/**
 * True if the scenario's sentences can explain the failure: the nodes have sentences, including the layer whose record
 * a monitor rejected.
 */
function isNarratedIn(failure: Pick<Failure, "recording" | "clients" | "evidence" | "end">): boolean {
  const { recording, clients = [] } = failure;
  const rejected = rejectedIn(failure);
  const worded = recording.reports.filter(({ host, sentences }) => sentences.length > 0 && !clients.includes(host));
  return worded.some((each) => rejected === null || layerOf(each) === layerOf(rejected)) && reportsState(failure);
}

/**
 * Returns the hosts to concentrate on: the nodes that produced the proof's results (the wrong result first) or the host
 * of the violation, then the hosts that the violation names. If there are none, returns all hosts that changed state.
 */
function respondersOf(
  causal: CausalTrace,
  { calls, hosts }: Focus,
  end: number | null,
  lines: readonly Line[],
): Set<string> {
  const { trace } = causal;
  const found = calls.flatMap(({ to }) => nodeRecordsBefore(causal, to).map((at) => trace[at]!.host!));
  const own = end === null || (found.length > 0 && calls[0]!.to === end) ? [] : (trace[end]!.host ?? []);
  const all = [...new Set([own, found, ...hosts].flat())].slice(0, RESPONDERS_MAX);
  return new Set(all.length > 0 ? all : lines.flatMap(({ changes }) => changes ?? []));
}

export function stepOf(line: Line, trace: readonly TraceRecord[], mark: string, length?: number): TracedLine {
  const { at, event, timeUs, host, origin, source, stack, echoes = [], repeats = [] } = line;
  const echoUs = Math.max(timeUs, ...echoes.map((each) => each.timeUs));
  const when = echoUs === timeUs ? "" : ` ${echoes.length === 1 ? "at" : "by"} ${ms(echoUs)}`;
  const likewise = echoes.length === 0 ? "" : ` (likewise ${listed(echoes.map((each) => each.host))}${when})`;
  const lastUs = repeats.at(-1)?.timeUs ?? timeUs;
  const again =
    repeats.length === 0
      ? ""
      : ` (and ${repeats.length} more like it${lastUs === timeUs ? "" : ` until ${ms(lastUs)}`})`;
  const step = { event, timeUs, ...recordOf(line, trace), mark, ...(source && { source }) };
  return { part: "step", text: line.words(length) + likewise + again, step, origin, at, host, ...(stack && { stack }) };
}

/**
 * Returns the notes below the steps: the legends of their sentences, the code of short scripts that they call, and what
 * was omitted.
 */
function notesOn({ outcome }: Recording, shown: readonly Line[], left: number, isNarrated: boolean): string[] {
  const scripts = recordsOf(outcome.trace, "net.write")
    .flatMap(({ data }) => Object.entries(data.scripts ?? {}))
    .filter(([label]) => label !== "<script>" && shown.some(({ data }) => data.includes(label)));
  const omitted = [
    left > 0 && counted(left, "other step"),
    isNarrated && "the messages and observations without a sentence",
  ].filter(Boolean);
  return [
    ...new Set(shown.flatMap(({ sentence }) => sentence?.legend ?? [])),
    ...scripts.slice(-SCRIPTS_MAX).map(([label, code]) => `${label} is: ${code}`),
    ...(omitted.length === 0 ? [] : [`Left out: ${omitted.join(", and ")}.`]),
  ];
}
