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
import type { Origin, TracedLine } from "./sources.ts";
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
  /** The same run without the first of them. */
  readonly usual: Recording | undefined;
};

/** A system with more kinds of records is better explained by those. */
const KINDS_MAX = 3;
const STEPS_MAX = 26;
const SENTENCES_MAX = 8;
const RESETS_MAX = 3;
const END_LINES_MAX = 6;
const HEADS_MAX = 3;
const SCRIPTS_MAX = 3;

/** `participants`: hosts whose observations may be only what they achieved, as in a workload. Messages show how. */
export function isOfTraffic({ outcome, reports }: Recording, participants: readonly string[]): boolean {
  const observations = reports.filter(({ fields }) => fields !== null);
  if (new Set(observations.map(({ kind }) => kind)).size > KINDS_MAX) return false;
  if (observations.length > 0 && observations.every(({ host }) => participants.includes(host))) return true;
  return outcome.trace.some(({ data }) => (data?.["messages"] ?? data?.["requests"]) !== undefined);
}

export function trafficSteps(failure: TrafficFailure): readonly TracedLine[] {
  const { recording, habits, evidence, end, suspects, usual } = failure;
  const { trace } = recording.outcome;
  const focus = focusOf(evidence, trace, end);
  const all = trafficLines(recording, habits, focus.values).filter(({ at }) => at < focus.until);
  const faults = faultLinesOf(recording.outcome, suspects, focus.until);
  const last = end === null ? undefined : trace[end]!;
  // The lines of the faults and of the violation already have these.
  const told = new Set([last?.event, ...faults.map(({ places }) => trace[places[0]!]!.event)]);
  const lines = all.filter(({ sort, event }) => sort !== "machine" || !told.has(event));
  const places = [...faults.flatMap(({ places }) => places), ...(end === null ? [] : [end])];
  // Start-up ends with the first operation, fault or sentence. If the violation came first, it is the whole story.
  const begun = trace.findIndex(({ action }) => action === "client.invoke" || action === "nemesis.strike");
  const first = Math.min(begun < 0 ? Infinity : begun, lines.find(({ sort }) => sort === "sentence")?.at ?? Infinity);
  const started = first < focus.until ? first : 0;
  const pinned = new Set(pinnedIn(lines, focus, places, faults.length === 0 ? started : Math.min(...places)));
  const series = seriesOf(lines, focus, pinned, faults);
  const usualShapes = usual && new Set(trafficLines(usual, habits, []).map(({ shape }) => shape));
  const endUs = trace.at(-1)!.timeUs;
  const endless = series.filter(({ sort, timeUs, repeats }) => {
    const lastUs = repeats.at(-1)?.timeUs ?? 0;
    return (
      focus.until === trace.length && sort === "message" && repeats.length > 1 && endUs - lastUs < (lastUs - timeUs) / 2
    );
  });
  const kept = series.filter(({ isPinned }) => isPinned);
  const chosen = chosenOf(
    series,
    { focus, places, started, usualShapes, endless },
    STEPS_MAX - kept.length - faults.length,
  );
  const step = (
    at: number,
    { event, timeUs }: Pick<Line, "event" | "timeUs">,
    text: string,
    mark = "",
    origin?: Origin,
  ) => ({
    at,
    line: { part: "step", text, step: { event, timeUs, mark }, origin } satisfies TracedLine,
  });
  const shown = series.filter((each) => each.isPinned || chosen.includes(each));
  const single = shown.filter(({ repeats }) => repeats.length === 0);
  const steps = [
    ...shown.map((each) => step(each.at, each, textOf(each), "", each.origin)),
    ...(focus.isOfOrder ? receiptsOf(single, trace, focus) : []).map(({ at, text }) => step(at, trace[at]!, text)),
    ...faults.map(({ places: [at], text }) => step(at!, trace[at!]!, text, "fault")),
  ].sort((x, y) => x.at - y.at);
  if (last !== undefined)
    steps.push(step(end!, last, cut(`${last.host} ${describeRecord(last)}`, 200), "violation", { isLast: true }));
  const left = lines.length - shown.reduce((sum, { repeats }) => sum + 1 + repeats.length, 0);
  // If no single fault is needed, the first loss of state stands for one.
  const reset = kept.find(({ loses, opens }) => loses !== undefined || opens === "again");
  const turn =
    faults.length > 0 || reset === undefined
      ? { at: faults.at(-1)?.places[0] ?? 0, name: "the fault" }
      : { at: reset.at, name: `#${reset.event}` };
  const note = `Left out: ${counted(left, "other step")}. \`explain --all\` lists them.`;
  return [
    ...steps.map(({ line }) => line),
    ...(focus.until < trace.length ? [] : endLines(series, { shown, endless }, focus, endUs, turn)),
    ...scriptNotes(trace, shown),
    ...(left === 0 ? [] : [{ part: "note", text: note, step: null } as const]),
  ];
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

/** A series ends at a pause in it, and at anything that matters to its hosts: a fault, a sentence, a new connection. */
function seriesOf(
  lines: readonly Line[],
  { values }: Focus,
  pinned: ReadonlySet<Line>,
  faults: ReturnType<typeof faultLinesOf>,
): Series[] {
  const isBreak = (line: Line): boolean => pinned.has(line) || line.sort === "machine" || line.opens !== undefined;
  const breaks = lines.filter(isBreak);
  const places = faults.flatMap(({ places }) => places);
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

/** In a run that waits in vain: what each host goes on sending, and what it has not sent since the fault. */
function endLines(
  series: readonly Series[],
  { shown, endless }: { readonly shown: readonly Series[]; readonly endless: readonly Series[] },
  { hosts }: Focus,
  endUs: number,
  fault: { readonly at: number; readonly name: string },
): StoryLine[] {
  const lastOf = (each: Series): Line => each.repeats.at(-1) ?? each;
  const byHost = groupedBy(
    series.filter(({ sort }) => sort === "message"),
    (each) => each.hosts[0]!,
  );
  const resets = series.filter(({ at, opens, loses }) => at >= fault.at && (opens === "again" || loses !== undefined));
  // Only a message that was lost, or whose receiver may have forgotten it, needs repeating. Bytes cannot be compared.
  const isDue = ({ hosts: [from, ...to], fates, data }: Line): boolean =>
    !data.startsWith("<") &&
    (fates?.includes("lost") === true ||
      resets.some(({ hosts: [host, peer], opens }) =>
        opens ? host === from && to.includes(peer!) : to.includes(host!),
      ));
  const heads = (some: readonly Line[]): string =>
    [...new Map(some.map(({ request }) => [request!.shape, request!.head])).values()].slice(-HEADS_MAX).join("; ");
  const texts = [...byHost]
    .sort(([x], [y]) => Number(hosts.has(y)) - Number(hosts.has(x)))
    .flatMap(([host, own]) => {
      const isGoing = (each: Series): boolean => endless.includes(each);
      const going = own
        .filter((each) => isGoing(each) && !(shown.includes(each) && lastOf(each).data === each.data))
        .slice(-2)
        .map((each) => `${lastOf(each).text} (${each.repeats.length + 1} like it since ${ms(each.timeUs)})`);
      const later = [...new Set(own.flatMap((each) => (lastOf(each).at > fault.at ? each.request!.shape : [])))];
      const ceased = own
        .filter((each) => isDue(each) && !later.some((shape) => isLike(shape, each.request!.shape)))
        .sort((x, y) => lastOf(x).at - lastOf(y).at);
      const silentUs = Math.max(...own.map((each) => lastOf(each).timeUs));
      return [
        ...going,
        ...(!own.some(isGoing) && silentUs < endUs / 2 ? [`${host} sends no new message after ${ms(silentUs)}`] : []),
        ...(ceased.length === 0 ? [] : [`${host} sent these before ${fault.name}, and never after: ${heads(ceased)}`]),
      ];
    });
  return texts.slice(0, END_LINES_MAX).map((text) => ({ part: "end", text, step: null }));
}

/** One shape has all the words of the other, as when a message is sent again with a further field. */
function isLike(later: string, earlier: string): boolean {
  const [now, before] = [later.split(" "), earlier.split(" ")];
  const shared = before.filter((word) => now.includes(word)).length;
  return shared === before.length || (shared === now.length && 2 * shared > before.length);
}
