/**
 * The steps of a failure of guests, whose state is unknown but whose traffic is readable. The needed faults and the
 * sentences about the violation's objects are always shown. Other lines count for more if they carry those objects, are
 * rare, show trouble, or are near such a line. What a host repeats is one line.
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
  /** The same run without the first of them. */
  readonly usual: Recording | undefined;
};

/** A line, and those after it that repeat it. */
type Series = Line & { readonly repeats: Line[]; readonly carries: boolean };

/** A system with more kinds of records is better explained by those. */
const KINDS_MAX = 3;
const OF_WORKLOAD = /^(job|holder|replica\.(edit|update))$/;
const STEPS_MAX = 26;
const SENTENCES_MAX = 8;
const END_LINES_MAX = 6;
const HEADS_MAX = 3;
const SCRIPTS_MAX = 3;
const WORTH = { message: 1, connection: 1, machine: 1.3, log: 0.7, sentence: 0.7, record: 1, operation: 0.35 } as const;
/** Nearness halves over this many instants. */
const NEAR_INSTANTS = 3;
/** What is left of a line's score for each chosen one of its kind: with the same host and outcome, and any other. */
const AGAIN = { same: 0.6, other: 0.8 } as const;
const LINKED = 0.5;
const SCORE_MIN = 0.25;
/** An id that more series have leads nowhere. */
const ID_SERIES_MAX = 12;

export function isOfTraffic({ outcome, reports }: Recording): boolean {
  const kinds = new Set(reports.flatMap(({ kind, fields }) => (fields === null ? [] : kind)));
  // A workload observes what its participants achieve, and only their messages show how.
  if (kinds.size > 0 && [...kinds].every((kind) => OF_WORKLOAD.test(kind))) return true;
  return (
    kinds.size <= KINDS_MAX &&
    outcome.trace.some(({ data }) => (data?.["messages"] ?? data?.["requests"]) !== undefined)
  );
}

export function trafficSteps(failure: TrafficFailure): readonly StoryLine[] {
  const { recording, habits, evidence, end, suspects, usual } = failure;
  const { trace } = recording.outcome;
  const focus = focusOf(evidence, trace, end);
  const all = trafficLines(recording, habits, focus.values).filter(({ at }) => at < focus.until);
  const faults = faultLinesOf(trace, suspects, focus.until);
  const last = end === null ? undefined : trace[end]!;
  // The lines of the faults and of the violation already have these.
  const told = new Set([last?.event, ...faults.map(({ places }) => trace[places[0]!]!.event)]);
  const lines = all.filter(({ sort, event }) => sort !== "machine" || !told.has(event));
  const pinned = new Set(pinnedIn(lines, focus));
  const series = seriesOf(lines, focus, pinned, faults);
  const usualShapes = usual && new Set(trafficLines(usual, habits, []).map(({ shape }) => shape));
  const kept = series.filter(({ at, text }) => [...pinned].some((line) => line.at === at && line.text === text));
  const places = [...faults.flatMap(({ places }) => places), ...(end === null ? [] : [end])];
  const chosen = chosenOf(series, { focus, kept, places, usualShapes }, STEPS_MAX - kept.length - faults.length);
  const step = (at: number, { event, timeUs }: Pick<Line, "event" | "timeUs">, text: string, mark = "") => ({
    at,
    line: { part: "step", text, step: { event, timeUs, mark } } satisfies StoryLine,
  });
  const shown = [...kept, ...chosen];
  const single = shown.filter(({ repeats }) => repeats.length === 0);
  const steps = [
    // A workload reports a call when it returns, which is after the messages that it sent in that event.
    ...shown.map((each) => step(each.sort === "sentence" ? -1 : each.at, each, textOf(each))),
    ...(focus.isOfOrder ? receiptsOf(single, trace, focus) : []).map(({ at, text }) => step(at, trace[at]!, text)),
    ...faults.map(({ places: [at], text }) => step(at!, trace[at!]!, text, "fault")),
  ].sort((x, y) => x.line.step.timeUs - y.line.step.timeUs || x.line.step.event - y.line.step.event || x.at - y.at);
  if (last !== undefined) steps.push(step(end!, last, cut(`${last.host} ${describeRecord(last)}`, 200), "violation"));
  const left = lines.length - shown.reduce((sum, { repeats }) => sum + 1 + repeats.length, 0);
  const note = `Left out: ${counted(left, "other step")}. \`explain --all\` lists them.`;
  return [
    ...steps.map(({ line }) => line),
    ...(focus.until < trace.length
      ? []
      : endLines(series, shown, focus, trace.at(-1)!.timeUs, faults.at(-1)?.places[0])),
    ...scriptNotes(trace, steps.map(({ line }) => line.text).join()),
    ...(left === 0 ? [] : [{ part: "note", text: note, step: null } as const]),
  ];
}

function textOf({ text, timeUs, repeats }: Series): string {
  if (repeats.length === 0) return text;
  const until = repeats.at(-1)!.timeUs === timeUs ? "" : ` until ${ms(repeats.at(-1)!.timeUs)}`;
  return `${text} (and ${repeats.length} more like it${until})`;
}

/** The code of the short scripts that the steps call. */
function scriptNotes(trace: readonly TraceRecord[], steps: string): StoryLine[] {
  return trace
    .flatMap(({ action, data }) => (action === "net.write" ? Object.entries(data!["scripts"] ?? {}) : []))
    .filter(([label]) => label !== "<script>" && steps.includes(label))
    .slice(-SCRIPTS_MAX)
    .map(([label, code]) => ({ part: "note", text: `${label} is: ${code}`, step: null }));
}

/** The operations of the proof, and the latest sentences about the violation's values with their messages, or else of its hosts. */
function pinnedIn(lines: readonly Line[], { values, hosts, proof }: Focus): readonly Line[] {
  const operations = lines.filter(({ sort, at }) => sort === "operation" && proof.includes(at));
  const sentences = lines.filter(({ sort }) => sort === "sentence");
  const about = sentences.filter((line) => carries(line, values));
  const ofHosts = [...groupedBy(sentences, (line) => line.hosts[0]!)].flatMap(([host, own]) =>
    values.length === 0 && (hosts.size === 0 || hosts.has(host)) ? own.slice(-2) : [],
  );
  const latest = [...about, ...ofHosts].slice(-SENTENCES_MAX);
  const sentWith = ({ event }: Line) => lines.find((line) => line.sort === "message" && line.event === event) ?? [];
  return [...operations, ...latest, ...latest.filter((line) => about.includes(line)).flatMap(sentWith)];
}

function carries({ whole }: Line, values: readonly string[]): boolean {
  return values.some((value) => whole.includes(value) && wordsIn(whole).has(value));
}

/** A series ends at a pause in it, and at anything that matters to its hosts: a fault, a sentence, a new connection. */
function seriesOf(
  lines: readonly Line[],
  { values }: Focus,
  pinned: ReadonlySet<Line>,
  faults: ReturnType<typeof faultLinesOf>,
): Series[] {
  const isBreak = (line: Line): boolean => pinned.has(line) || line.sort === "machine" || line.shape === "connects to";
  const breaks = lines.filter(isBreak);
  const places = faults.flatMap(({ places }) => places);
  const keyOf = (line: Line): string =>
    `${line.hosts} ${line.shape} ${values.filter((value) => carries(line, [value]))}`;
  const series: Series[] = [];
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
        line.timeUs - before.timeUs <= 5 * gapUs &&
        !ends.some((at) => at > before.at && at < line.at);
      if (isNext && !pinned.has(line) && !pinned.has(before) && line.sort !== "sentence") parts.at(-1)!.push(line);
      else parts.push([line]);
    }
    // Two lines are no routine, unless they are equal.
    for (const part of parts)
      for (const [first, ...repeats] of part.length === 2 && part[0]!.text !== part[1]!.text
        ? part.map((line) => [line])
        : [part])
        series.push({ ...first!, repeats, carries: carries(first!, values) });
  }
  return series.sort((x, y) => x.at - y.at);
}

type Choice = {
  readonly focus: Focus;
  /** Shown in any case. */
  readonly kept: readonly Series[];
  /** Where the faults begin and end, and where the violation is. */
  readonly places: readonly number[];
  readonly usualShapes: ReadonlySet<string> | undefined;
};

function chosenOf(series: readonly Series[], { focus, kept, places, usualShapes }: Choice, count: number): Series[] {
  const shapes = groupedBy(
    series.flatMap((each) => [each, ...each.repeats]),
    ({ shape }) => shape,
  );
  const firsts = new Set(
    [...groupedBy(series, (each) => `${each.hosts[0]} ${each.shape}`).values()].map(([first]) => first),
  );
  const carriers = series.filter((each) => each.carries);
  const idsOf = ({ whole }: Line): string[] =>
    [...new Set(whole.match(/[\w:|.-]{4,}/g))].filter((word) => /\d/.test(word));
  const spread = groupedBy(series.flatMap(idsOf), (id) => id);
  // The id under which the system knows a value, such as that of a job.
  const ids = new Set(
    carriers
      .slice(0, 3)
      .flatMap(idsOf)
      .filter((id) => spread.get(id)!.length <= ID_SERIES_MAX),
  );
  // A burst of messages counts as one instant.
  const instants = [...new Map(series.map(({ timeUs, at }) => [timeUs, at])).values()];
  const instantOf = (at: number): number => instants.findLastIndex((last) => last < at) + 1;
  const anchors = [
    ...places.map((at) => instantOf(at) - 0.5),
    ...[...kept, ...carriers.slice(0, 2), ...carriers.slice(-1)].map(({ at }) => instantOf(at)),
  ];
  let left = series.flatMap((each) => {
    if (kept.includes(each)) return [];
    const i = instantOf(each.at);
    const rarity = 1 / (1 + 0.35 * Math.log(shapes.get(each.shape)!.length));
    const nearness = 1 / (1 + Math.min(...anchors.map((anchor) => Math.abs(anchor - i))) / NEAR_INSTANTS);
    const about = each.carries ? 1.2 : idsOf(each).some((id) => ids.has(id)) ? 0.6 : 0;
    const isUnusual = usualShapes?.has(each.shape) === false && !each.whole.startsWith("<");
    const news = (isUnusual ? 0.4 : 0) + (each.isTrouble ? 0.4 : 0);
    const where = focus.hosts.size === 0 || each.hosts.some((host) => focus.hosts.has(host)) ? 1 : 0.6;
    const weight = WORTH[each.sort] * where * (0.35 + 0.65 * rarity);
    return { each, weight, linked: 0, score: (firsts.has(each) ? 0.5 : 0.25) + nearness + about + news };
  });
  // What a shown line caused, and what caused it.
  const link = (shown: Line): void => {
    for (const other of left)
      if (shown.request?.events.includes(other.each.event) || other.each.request?.events.includes(shown.event))
        other.linked = LINKED;
  };
  for (const each of kept) link(each);
  const worthOf = ({ score, linked, weight }: (typeof left)[number]): number => (score + linked) * weight;
  const chosen: Series[] = [];
  while (chosen.length < count && left.length > 0) {
    const best = left.reduce((x, y) => (worthOf(y) > worthOf(x) ? y : x));
    if (worthOf(best) < SCORE_MIN) break;
    chosen.push(best.each);
    left = left.filter((other) => other !== best);
    link(best.each);
    for (const other of left) other.weight *= shareLeft(other.each, best.each);
  }
  return chosen;
}

/** What is left of a line's worth once `shown` is chosen. */
function shareLeft(line: Line, shown: Line): number {
  const isOwn = line.hosts[0] === shown.hosts[0];
  const isBurst = isOwn && line.timeUs === shown.timeUs && line.whole.split(" ", 1)[0] === shown.whole.split(" ", 1)[0];
  if (isBurst || (isOwn && line.shape === shown.shape)) return AGAIN.same;
  return (line.request?.shape ?? line.shape) === (shown.request?.shape ?? shown.shape) ? AGAIN.other : 1;
}

/** In a run that waits in vain: what each host goes on sending, and what it has not sent since the fault at `faultAt`. */
function endLines(
  series: readonly Series[],
  shown: readonly Series[],
  { hosts }: Focus,
  endUs: number,
  faultAt = 0,
): StoryLine[] {
  const lastOf = (each: Series): Line => each.repeats.at(-1) ?? each;
  const byHost = groupedBy(
    series.filter(({ sort }) => sort === "message"),
    (each) => each.hosts[0]!,
  );
  const heads = (some: readonly Line[]): string =>
    [...new Set(some.map(({ request }) => request!.head))].slice(-HEADS_MAX).join("; ");
  const texts = [...byHost]
    .sort(([x], [y]) => Number(hosts.has(y)) - Number(hosts.has(x)))
    .flatMap(([host, own]) => {
      const isGoing = (each: Series): boolean =>
        each.repeats.length > 1 && endUs - lastOf(each).timeUs < (lastOf(each).timeUs - each.timeUs) / 2;
      const going = own
        .filter((each) => isGoing(each) && !(shown.includes(each) && lastOf(each).text === each.text))
        .slice(-2)
        .map((each) => `${lastOf(each).text} (${each.repeats.length + 1} like it since ${ms(each.timeUs)})`);
      const later = new Set(own.flatMap((each) => (lastOf(each).at > faultAt ? each.request!.shape : [])));
      const ceased = own
        .filter(({ request }) => !later.has(request!.shape))
        .sort((x, y) => lastOf(x).at - lastOf(y).at);
      const silentUs = Math.max(...own.map((each) => lastOf(each).timeUs));
      return [
        ...going,
        ...(!own.some(isGoing) && silentUs < endUs / 2 ? [`${host} sends no new message after ${ms(silentUs)}`] : []),
        ...(ceased.length === 0 ? [] : [`${host} sent these before the fault, and never after: ${heads(ceased)}`]),
      ];
    });
  return texts.slice(0, END_LINES_MAX).map((text) => ({ part: "end", text, step: null }));
}
