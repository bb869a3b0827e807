/**
 * The steps of a failure of programs whose state is unknown but whose traffic is readable. The needed faults, the
 * sentences about the violation's objects and the findings of a service are always shown. Other lines count for more if
 * they carry those objects, are rare, show trouble, or are near such a line. What a host repeats is one line.
 */
import type { StoryLine } from "../reruns/explain.ts";
import type { Recording } from "../reruns/recording.ts";
import type { Suspect } from "../reruns/without.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import { counted } from "../../runtime/numbers.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { describeRecord } from "../trace/describe.ts";
import { RPC_HELLO } from "../trace/rpc-calls.ts";
import { carries, type Series, seriesOf, withoutEchoes } from "./series.ts";
import { KINDS_MAX } from "./file-steps.ts";
import { groupedBy, type Habit, isNumber } from "./habits.ts";
import type { Origin, TracedLine } from "./sources.ts";
import type { Findings } from "./service.ts";
import { stuckLines } from "./stuck.ts";
import { endLines } from "./traffic-end.ts";
import { chosenOf } from "./traffic-choice.ts";
import { focusOf, type Focus, faultLinesOf, RECEIPTS_MAX, receiptsOf } from "./traffic-focus.ts";
import { type Line, trafficLines } from "./traffic-lines.ts";
import { cut, listed, ms, STEPS_MAX } from "./words.ts";

export type TrafficFailure = {
  readonly recording: Recording;
  readonly habits: ReadonlyMap<string, Habit>;
  readonly evidence: Evidence;
  /** The record with which the run became wrong; null if something failed to happen. */
  readonly end: number | null;
  /** The faults that the failure needs. */
  readonly suspects: readonly Suspect[];
  /** The number of steps that the caller adds. */
  readonly reserved?: number;
  /** For a service. */
  readonly findings?: Findings;
};

type Place = Pick<Line, "event" | "timeUs">;

/** Besides the findings of a service, and the other requests with the violation's keys and values. */
const CONTEXT_MAX = 3;
const CHOSEN_MIN = 8;
const SENTENCES_MAX = 8;
const RESETS_MAX = 3;
const SCRIPTS_MAX = 3;

/** `participants`: hosts whose observations may be only what they achieved, as in a workload. Messages show how. */
export function isOfTraffic(recording: Recording, participants: readonly string[]): boolean {
  const { outcome, reports, journal = [], fileChanges = [] } = recording;
  const observations = reports.filter(({ fields }) => fields !== null);
  const isOfKit = journal.length > 0 || outcome.trace.some(({ data }) => data?.["type"] === RPC_HELLO);
  const worded = reports.filter(({ sentences }) => sentences.length > 0);
  const areOfParticipants = (some: typeof reports): boolean => some.every(({ host }) => participants.includes(host));
  if (isOfKit && areOfParticipants(worded)) return true;
  // A small run of datagrams is shown whole, event by event.
  if (observations.length + worded.length === 0 && (fileChanges.length > 0 || outcome.result.events > STEPS_MAX))
    return true;
  if (new Set(observations.map(({ kind }) => kind)).size > KINDS_MAX) return false;
  if ([observations, worded].some((some) => some.length > 0 && areOfParticipants(some))) return true;
  return outcome.trace.some(({ data }) => (data?.["messages"] ?? data?.["requests"]) !== undefined);
}

export function trafficSteps(failure: TrafficFailure): readonly TracedLine[] {
  const { recording, habits, evidence, end, suspects, findings, reserved = 0 } = failure;
  const { outcome } = recording;
  const { trace } = outcome;
  const focus = { ...focusOf(evidence, trace, end), ...(findings && { values: findings.values }) };
  const all = trafficLines(recording, habits, focus.values);
  const harmed = all.flatMap((line) => (line.fates?.length && carries(line, focus.values) ? line.at : []));
  const found = findings?.steps ?? [];
  const needed = faultLinesOf(outcome, suspects, focus.until, harmed);
  const others = (findings?.faults ?? []).filter((index) => !suspects.flat().includes(index)).map((index) => [index]);
  const faults = [...faultLinesOf(outcome, others, focus.until), ...needed];
  const last = end === null ? undefined : trace[end]!;
  // The lines of the faults and of the violation already have these.
  const told = new Set([last?.event, ...faults.map(({ places }) => trace[places[0]!]!.event)]);
  const taken = new Set([...found.map(({ at }) => at), ...(findings?.bystanders ?? [])]);
  // The requests of a service stand for its operations and its connections.
  const isImplied = ({ sort, isTrouble }: Line): boolean =>
    sort === "operation" || (sort === "connection" && !isTrouble);
  // What a power loss takes from a journal was never confirmed.
  const hasFiles = findings === undefined && !recording.journal?.length;
  const isTold = ({ sort, event, loses }: Line): boolean =>
    sort === "machine" && told.has(event) && !(hasFiles && loses === "data");
  const lines = all
    .filter((line) => line.at < focus.until && !isTold(line))
    .filter((line) => findings === undefined || !(taken.has(line.at) || isImplied(line)));
  const places = [
    ...faults.flatMap(({ places }) => places),
    ...found.map(({ at }) => at),
    ...(end === null ? [] : [end]),
  ];
  // Start-up ends with the first operation, fault or sentence. If the violation came first, it is the whole story.
  const begun = trace.findIndex(({ action }) => action === "client.invoke" || action === "nemesis.strike");
  const first = Math.min(begun < 0 ? Infinity : begun, lines.find(({ sort }) => sort === "sentence")?.at ?? Infinity);
  const started = first < focus.until ? first : 0;
  const pinned = new Set(
    findings ? [] : pinnedIn(lines, focus, places, faults.length === 0 ? started : Math.min(...places)),
  );
  const announcements = focus.missing.flatMap(
    (host) =>
      lines.findLast((line) => line.sort === "message" && line.hosts[0] === host && carries(line, [host])) ?? [],
  );
  for (const line of announcements) pinned.add(line);
  const breaks = faults.flatMap(({ places }) => places);
  const series = seriesOf(withoutEchoes(lines, pinned), focus.values, pinned, breaks);
  const isWaiting = focus.until === trace.length;
  // What a host keeps sending is a routine whatever the replies are.
  const routines = isWaiting ? seriesOf(lines, focus.values, pinned, breaks, true) : [];
  const endUs = trace.at(-1)!.timeUs;
  const endless = routines.filter(({ sort, timeUs, repeats }) => {
    const lastUs = repeats.at(-1)?.timeUs ?? 0;
    return sort === "message" && repeats.length > 1 && endUs - lastUs < (lastUs - timeUs) / 2;
  });
  const kept = series.filter(({ isPinned }) => isPinned);
  const room =
    STEPS_MAX -
    kept.length -
    faults.length -
    found.length -
    Number(end !== null) -
    reserved -
    (focus.isOfOrder ? RECEIPTS_MAX : 0);
  const choose = (some: readonly Series[], count: number): Series[] =>
    chosenOf(some, { trace, focus, places, started, endless }, count);
  const carriers = series.filter((each) => each.carries.length > 0);
  const chosen = findings
    ? [...choose(series, CONTEXT_MAX), ...choose(carriers, room - CONTEXT_MAX)]
    : choose(series, Math.max(CHOSEN_MIN, room));
  const step = (at: number, text: string, mark = "", origin?: Origin, place: Place = trace[at]!): TracedLine => {
    const { event, timeUs } = place;
    return { part: "step", text, step: { event, timeUs, mark }, origin, at };
  };
  const shown = series.filter((each) => each.isPinned || chosen.includes(each));
  const single = shown.filter(({ repeats }) => repeats.length === 0);
  const steps = [
    ...shown.map((each) => withCaller(step(each.at, textOf(each), "", each.origin, each), each)),
    ...found.map(({ at, text, mark, origin }) => step(at, text, mark, origin)),
    ...(focus.isOfOrder ? receiptsOf(single, trace, focus) : []).map(({ at, text }) => step(at, text)),
    ...faults.map((each) => step(each.places[0]!, each.text, needed.includes(each) ? "fault" : "")),
  ].sort((x, y) => x.at! - y.at!);
  if (last !== undefined)
    steps.push(step(end!, cut(`${last.host} ${describeRecord(last)}`, 200), "violation", { isLast: true }));
  const left = series.reduce((sum, each) => sum + (shown.includes(each) ? 0 : 1 + each.repeats.length), 0);
  // If no single fault is needed, the first loss of state stands for one.
  const reset = kept.find(({ loses, opens }) => loses !== undefined || opens === "again");
  const turn =
    needed.length > 0 || reset === undefined
      ? { at: needed.at(-1)?.places[0] ?? 0, name: "the fault" }
      : { at: reset.at, name: `#${reset.event}` };
  const note = `Left out: ${counted(left, "other step")}. \`explain --all\` lists them.`;
  return [
    ...steps,
    ...(isWaiting ? stuckLines(recording, focus.hosts) : []),
    ...announcements.filter(({ timeUs }) => isWaiting && timeUs < endUs / 2).map(silenceAfter),
    ...endLines(routines, { shown, endless }, focus, endUs, turn),
    ...scriptNotes(trace, shown),
    ...(left === 0 ? [] : [{ part: "note", text: note, step: null } as const]),
  ];
}

function withCaller(line: TracedLine, { caller: { source, stack } = {} }: Line): TracedLine {
  return { ...line, ...(stack && { stack }), step: { ...line.step!, ...(source && { source }) } };
}

function silenceAfter({ hosts: [host], event, timeUs }: Line): StoryLine {
  const text = `${host} last names itself in a message at ${ms(timeUs)} (#${event}), and never again`;
  return { part: "end", text, step: null };
}

function textOf({ text: own, others = [], timeUs, repeats }: Series): string {
  const text = others.length === 0 ? own : `${own} (likewise ${listed(others)})`;
  if (repeats.length === 0) return text;
  const until = repeats.at(-1)!.timeUs === timeUs ? "" : ` until ${ms(repeats.at(-1)!.timeUs)}`;
  return `${text} (and ${repeats.length} more like it${until})`;
}

/** The code of the short scripts that the steps call. */
function scriptNotes(trace: readonly TraceRecord[], shown: readonly Line[]): StoryLine[] {
  return trace
    .flatMap(({ action, data }) => (action === "net.write" ? Object.entries(data!["scripts"] ?? {}) : []))
    .filter(([label]) => label !== "<script>" && shown.some(({ data }) => data.includes(label)))
    .slice(-SCRIPTS_MAX)
    .map(([label, code]) => ({ part: "note", text: `${label} is: ${code}`, step: null }));
}

/**
 * The calls of the proof, and the latest sentences about the violation's values with their messages, or else of
 * its hosts. After `from`, also the restarts, reconnections and losses of data nearest to these and to `places`: they discard state silently.
 */
function pinnedIn(
  lines: readonly Line[],
  { values, hosts, calls }: Focus,
  places: readonly number[],
  from: number,
): readonly Line[] {
  const operations = calls.flatMap(({ host, from, to }) => {
    const own = lines.filter((line) => line.hosts[0] === host && line.at >= from && line.at <= to);
    const sent = own.filter(({ sort }) => sort === "message");
    const opening = sent.find((line) => line.event === own[0]!.event && carries(line, values)) ?? sent[0] ?? own[0];
    return own.filter((line) => line === opening || line.at === to);
  });
  const sentences = lines.filter(({ sort }) => sort === "sentence");
  const about = sentences.filter((line) => carries(line, values));
  const ofHosts = [...groupedBy(sentences, (line) => line.hosts[0]!)].flatMap(([host, own]) =>
    values.every(isNumber) && (hosts.size === 0 || hosts.has(host)) ? own.slice(-2) : [],
  );
  const latest = [...about, ...ofHosts].slice(-SENTENCES_MAX);
  const sentWith = ({ event }: Line) => lines.find((line) => line.sort === "message" && line.event === event) ?? [];
  const pinned = [...operations, ...latest, ...latest.filter((line) => about.includes(line)).flatMap(sentWith)];
  const anchors = [...places, ...pinned.map(({ at }) => at)];
  const distanceOf = ({ at }: Line): number => Math.min(...anchors.map((anchor) => Math.abs(anchor - at)));
  const nearest = (some: readonly Line[]): Line[] =>
    some
      .filter(({ at }) => at >= from)
      .toSorted((x, y) => distanceOf(x) - distanceOf(y))
      .slice(0, RESETS_MAX);
  const isInvolved = (line: Line): boolean => hosts.size === 0 || line.hosts.some((host) => hosts.has(host));
  const peers = new Set(lines.filter(isInvolved).flatMap((line) => line.hosts));
  return [
    ...pinned,
    ...nearest(lines.filter((line) => line.loses === "memory" && peers.has(line.hosts[0]!))),
    ...nearest(lines.filter((line) => line.opens === "again" && isInvolved(line))),
    ...nearest(lines.filter(({ loses }) => loses === "data")).slice(0, 1),
  ];
}
