/**
 * The steps of a failure of guests, whose state is unknown but whose traffic is readable. The needed faults, the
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
import { wordsIn } from "./carriers.ts";
import { groupedBy, type Habit } from "./habits.ts";
import type { Origin, TracedLine } from "./sources.ts";
import type { Findings } from "./service.ts";
import { stuckLines } from "./stuck.ts";
import { endLines } from "./traffic-end.ts";
import { chosenOf, type Series } from "./traffic-choice.ts";
import { focusOf, type Focus, faultLinesOf, receiptsOf } from "./traffic-focus.ts";
import { type Line, medianOf, trafficLines } from "./traffic-lines.ts";
import { cut, ms } from "./words.ts";

export type TrafficFailure = {
  readonly recording: Recording;
  readonly habits: ReadonlyMap<string, Habit>;
  readonly evidence: Evidence;
  /** The record with which the run became wrong; null if something failed to happen. */
  readonly end: number | null;
  /** The faults that the failure needs. */
  readonly suspects: readonly Suspect[];
  /** For a service. */
  readonly findings?: Findings;
};

type Place = Pick<Line, "event" | "timeUs">;

/** A system with more kinds of records is better explained by those. */
const KINDS_MAX = 3;
const STEPS_MAX = 26;
/** Besides the findings of a service, which are most of its story. */
const CONTEXT_MAX = 3;
const SENTENCES_MAX = 8;
const RESETS_MAX = 3;
const SCRIPTS_MAX = 3;

/** `participants`: hosts whose observations may be only what they achieved, as in a workload. Messages show how. */
export function isOfTraffic({ outcome, reports }: Recording, participants: readonly string[]): boolean {
  const observations = reports.filter(({ fields }) => fields !== null);
  if (new Set(observations.map(({ kind }) => kind)).size > KINDS_MAX) return false;
  if (observations.length > 0 && observations.every(({ host }) => participants.includes(host))) return true;
  return outcome.trace.some(({ data }) => (data?.["messages"] ?? data?.["requests"]) !== undefined);
}

export function trafficSteps(failure: TrafficFailure): readonly TracedLine[] {
  const { recording, habits, evidence, end, suspects, findings } = failure;
  const { outcome } = recording;
  const { trace } = outcome;
  const focus = { ...focusOf(evidence, trace, end), ...(findings && { values: findings.values }) };
  const found = findings?.steps ?? [];
  const needed = faultLinesOf(outcome, suspects, focus.until);
  const others = (findings?.faults ?? []).filter((index) => !suspects.flat().includes(index)).map((index) => [index]);
  const faults = [...faultLinesOf(outcome, others, focus.until), ...needed];
  const last = end === null ? undefined : trace[end]!;
  // The lines of the faults and of the violation already have these.
  const told = new Set([last?.event, ...faults.map(({ places }) => trace[places[0]!]!.event)]);
  const taken = new Set([...found.map(({ at }) => at), ...(findings?.bystanders ?? [])]);
  // The requests of a service stand for its operations and its connections.
  const isImplied = ({ sort, isTrouble }: Line): boolean =>
    sort === "operation" || (sort === "connection" && !isTrouble);
  const lines = trafficLines(recording, habits, focus.values)
    .filter(({ at, sort, event }) => at < focus.until && !(sort === "machine" && told.has(event)))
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
  const series = seriesOf(lines, focus, pinned, breaks, (x, y) => x.reply === y.reply);
  const isWaiting = focus.until === trace.length;
  // What a host keeps sending is a routine whatever the replies are.
  const routines = isWaiting ? seriesOf(lines, focus, pinned, breaks, () => true) : [];
  const endUs = trace.at(-1)!.timeUs;
  const endless = routines.filter(({ sort, timeUs, repeats }) => {
    const lastUs = repeats.at(-1)?.timeUs ?? 0;
    return sort === "message" && repeats.length > 1 && endUs - lastUs < (lastUs - timeUs) / 2;
  });
  const kept = series.filter(({ isPinned }) => isPinned);
  const count = findings ? CONTEXT_MAX : STEPS_MAX - kept.length - faults.length;
  const chosen = chosenOf(series, { focus, places, started, endless }, count);
  const step = (at: number, text: string, mark = "", origin?: Origin, place: Place = trace[at]!): TracedLine => {
    const { event, timeUs } = place;
    return { part: "step", text, step: { event, timeUs, mark }, origin, at };
  };
  const shown = series.filter((each) => each.isPinned || chosen.includes(each));
  const single = shown.filter(({ repeats }) => repeats.length === 0);
  const steps = [
    ...shown.map((each) => step(each.at, textOf(each), "", each.origin, each)),
    ...found.map(({ at, text, mark, origin }) => step(at, text, mark, origin)),
    ...(focus.isOfOrder ? receiptsOf(single, trace, focus) : []).map(({ at, text }) => step(at, text)),
    ...faults.map((each) => step(each.places[0]!, each.text, needed.includes(each) ? "fault" : "")),
  ].sort((x, y) => x.at! - y.at!);
  if (last !== undefined)
    steps.push(step(end!, cut(`${last.host} ${describeRecord(last)}`, 200), "violation", { isLast: true }));
  const left = lines.length - shown.reduce((sum, { repeats }) => sum + 1 + repeats.length, 0);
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

function silenceAfter({ hosts: [host], event, timeUs }: Line): StoryLine {
  const text = `${host} last names itself in a message at ${ms(timeUs)} (#${event}), and never again`;
  return { part: "end", text, step: null };
}

function textOf({ text, timeUs, repeats }: Series): string {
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
 * The operations of the proof, and the latest sentences about the violation's values with their messages, or else of
 * its hosts. After `from`, also the restarts, reconnections and losses of data nearest to these and to `places`: they discard state silently.
 */
function pinnedIn(
  lines: readonly Line[],
  { values, hosts, proof }: Focus,
  places: readonly number[],
  from: number,
): readonly Line[] {
  const operations = lines.filter(({ sort, at }) => sort === "operation" && proof.includes(at));
  const sentences = lines.filter(({ sort }) => sort === "sentence");
  const about = sentences.filter((line) => carries(line, values));
  const ofHosts = [...groupedBy(sentences, (line) => line.hosts[0]!)].flatMap(([host, own]) =>
    values.length === 0 && (hosts.size === 0 || hosts.has(host)) ? own.slice(-2) : [],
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
    ...nearest(lines.filter(({ loses }) => loses === "data")),
  ];
}

function carries({ data }: Line, values: readonly string[]): boolean {
  return values.some((value) => data.includes(value) && wordsIn(data).has(value));
}

/**
 * A series ends at a pause in it, at a line that is not alike, and at anything that matters to its hosts: a sentence, a
 * new connection, or the `places` of faults.
 */
function seriesOf(
  lines: readonly Line[],
  { values }: Focus,
  pinned: ReadonlySet<Line>,
  places: readonly number[],
  isAlike: (earlier: Line, later: Line) => boolean,
): Series[] {
  const isBreak = (line: Line): boolean => pinned.has(line) || line.sort === "machine" || line.opens !== undefined;
  const breaks = lines.filter(isBreak);
  const keyOf = (line: Line): string =>
    `${line.hosts} ${line.shape} ${values.filter((value) => carries(line, [value]))}`;
  const series = new Map<Line, Series>();
  for (const own of groupedBy(lines, keyOf).values()) {
    const gapUs = medianOf(
      own
        .slice(1)
        .map(({ timeUs }, i) => timeUs - own[i]!.timeUs)
        .filter((us) => us > 0),
    );
    const ofHosts = breaks.filter((line) => own[0]!.hosts.includes(line.hosts[0]!) && !own.includes(line));
    const ends = [...places, ...ofHosts.map(({ at }) => at)];
    const parts: Line[][] = [];
    for (const [i, line] of own.entries()) {
      const before = own[i - 1];
      const isNext =
        before !== undefined &&
        isAlike(before, line) &&
        line.timeUs - before.timeUs <= 5 * gapUs &&
        !ends.some((at) => at > before.at && at < line.at);
      if (isNext && !pinned.has(line) && !pinned.has(before) && line.sort !== "sentence") parts.at(-1)!.push(line);
      else parts.push([line]);
    }
    // Two lines are no routine, unless they are equal.
    for (const part of parts)
      for (const [first, ...repeats] of part.length === 2 &&
      (part[0]!.data !== part[1]!.data || part[0]!.fates?.includes("late"))
        ? part.map((line) => [line])
        : [part])
        series.set(first!, {
          ...first!,
          repeats,
          carries: values.filter((value) => carries(first!, [value])),
          isPinned: pinned.has(first!),
        });
  }
  return lines.flatMap((line) => series.get(line) ?? []);
}
