/**
 * The steps of a failure in the system's own sentences, and how much of the run they leave out.
 *
 * If sentences mark steps as wrong, the first two of them are shown with their causes, the faults and the violation.
 * Otherwise the violation's own event, the message that began it and the last changes of its objects are always shown,
 * and the remaining lines go to the sentences that objects.ts ranks highest. What a host logged in the event of the
 * violation, or of a wrong step, is always shown. Hosts that report the same sentence share a line.
 */
import type { StoryLine } from "../reruns/explain.ts";
import type { Recording, Report } from "../reruns/recording.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { counted, grouped } from "../../runtime/numbers.ts";
import { type ChainLine, inWords } from "../trace/chain.ts";
import { groupedBy } from "./habits.ts";
import { type Line, linesOf, merged, textOf } from "./lines.ts";
import { IMPLIED, type Naming, namingOf, OF_ASSERTION } from "./naming.ts";
import { isNamedIn, MAIN_MAX, ranked, type Weights } from "./objects.ts";
import type { TracedLine } from "./sources.ts";
import { finalLines, type Track, tracksAbout, tracksOf } from "./values.ts";
import { cut, DECISIVE, listed, STEPS_MAX, unquoted } from "./words.ts";
import { causesOf, FIRST_WRONG, fileChanges, flawsIn, foldersOf, logsOf, rejectedLine } from "./wrong-steps.ts";
import { CHOSEN_MAX } from "./timeline.ts";

export type Failure = {
  readonly evidence: Evidence;
  /** The record with which the run became wrong; null in a liveness failure. */
  readonly end: number | null;
  /** The keys and values of the violation. A sentence that mentions one is about it. */
  readonly values: readonly string[];
  /** The effects of the faults that it needs. */
  readonly deeds: readonly ChainLine[];
  /** The event at which the share of failing reruns rises. */
  readonly decisiveEvent: number | undefined;
  /** By event, how directly it led to the failure. */
  readonly leads: ReadonlyMap<number, number>;
  /** The run failed because something never happened. */
  readonly isStalled: boolean;
};

/** After these, a host has only what was on its disk. */
const LOSS = /^(host\.(boot|wipe)|disk\.(power-loss|harm))$/;
const TEXT_MAX = 400;
const LAYERS_MAX = 5;
/** The weight of the host on which the violation showed, for sentences that are about it. */
const CULPRIT = 0.45;
/** The weight of a host that the violation does not name: if it lists its objects, and if not. */
const BYSTANDER = { listed: 0.4, guessed: 0.85 } as const;
/** The sentences of the violation's own event, and the last changes of its objects, that are always shown. */
const OWN_MAX = 4;
const CHANGES_MAX = 7;
/** The fewest lines that are left for other sentences: if the rejected one names its causes, and if not. */
const RANKED_MIN = { withCauses: 3, without: 7 } as const;

/** Null if the run has no sentences, or if a monitor rejected a record of a layer that has none. */
export function sentenceSteps(
  { outcome: { trace }, reports }: Recording,
  failure: Failure,
): readonly TracedLine[] | null {
  const { evidence, end, deeds, decisiveEvent } = failure;
  const late = trace.findIndex(({ timeUs }) => timeUs > (evidence.timeUs ?? Infinity));
  const until = end ?? (late < 0 ? trace.length : late);
  const record = end === null ? undefined : trace[end]!;
  // The simulator's own marks describe the effects of faults, which have their own lines.
  const ofSystem = reports.filter(({ kind }) => !/^(net|disk)\./.test(kind));
  const last = ofSystem.findLast(({ at }) => at <= until);
  const isAssertion = OF_ASSERTION.test(evidence.lines[0]!);
  const isOfMonitor = record?.action === "property.violated" && !isAssertion;
  const rejected = isOfMonitor && last?.at === until && last.event === record.event ? last : null;
  const isOwn = ({ event, host }: Report | Line): boolean => event === record?.event && host === record.host;
  // A system may sum up an event in a record that follows the violation.
  const isSummedUp = !ofSystem.some((each) => each.at <= until && isOwn(each) && each.sentences.length > 0);
  const before = ofSystem.filter((each) => each.at <= until || (isSummedUp && isOwn(each)));
  const isWorded = (each: Report): boolean =>
    each.sentences.length > 0 && (rejected === null || layerOf(each) === layerOf(rejected));
  if (!before.some(isWorded)) return null;

  const folders = foldersOf(before, evidence);
  const all = linesOf(trace.slice(0, until), before, evidence, failure.leads, rejected, folders, failure.values);
  const naming = namingOf(evidence);
  const own = all.filter((line) => isOwn(line) && line.report !== null);
  const wrong = isOfMonitor ? rejectedLine(own, rejected, naming, evidence) : undefined;
  const flaws = flawsIn(all);
  const [flaw] = flaws;
  const culprit = record?.host ?? null;
  const named = new Map([[culprit ?? "", CULPRIT], ...namedBy(naming, evidence, all, wrong)]);
  const hosts = new Set(all.map(({ host }) => host));
  const ofProof = all.filter((line) => line.isOfProof || line === flaw).map(({ host }) => host);
  const involved = new Set(
    [...hosts].filter((host) => host === culprit || naming.hasHost(host) || ofProof.includes(host)),
  );
  const bystander = evidence.about === undefined ? BYSTANDER.guessed : BYSTANDER.listed;
  const weightOf = (host: string): number => (involved.size === 0 || involved.has(host) ? 1 : bystander);

  const names = [...(evidence.about ?? []), ...[...named].sort(([, x], [, y]) => y - x).map(([name]) => name)];
  const tracks = tracksAbout(
    tracksOf(flaw === undefined ? all : []).filter(({ host }) => failure.isStalled || weightOf(host) === 1),
    names.filter((name) => !hosts.has(name)),
    evidence.about !== undefined && evidence.proof.length === 0,
  );
  // A wrong step explains more than the event in which a check noticed its effect.
  const isOfEvent = evidence.about === undefined || own.some(({ about }) => about.some(naming.weightOf));
  const isOwnShown = flaw === undefined && (wrong !== undefined || !isOfMonitor || isOfEvent);
  const trigger = triggerOf(trace, record, isOwnShown && own.length > 0);
  const causes = causesOf(all, flaws, wrong);
  const required = new Set([
    ...(wrong === undefined ? [] : [wrong]),
    ...causes,
    ...(isOwnShown
      ? [...own.slice(0, 1), ...own.filter(({ about }) => about.some((name) => named.has(name))).slice(-OWN_MAX)]
      : []),
    ...logsOf(all, trace, [record, ...flaws]),
    ...fileChanges(
      all.filter(({ host, at }) => host === (flaw?.host ?? culprit) && at < (flaw?.at ?? until)),
      folders,
    ),
    ...all.filter(({ host, label }) => involved.has(host) && LOSS.test(label)).slice(-2),
    ...all.filter((line) => line.isOfProof && line.report !== rejected).slice(-OWN_MAX),
    ...all.filter(({ event }) => event === trace[trigger]?.event).slice(-1),
    ...lastChanges(
      tracks
        .filter(({ host }) => weightOf(host) === 1)
        .toSorted((x, y) => Number(y.host === culprit) - Number(x.host === culprit)),
      all,
    ),
  ]);
  const others = all.filter((line) => !deeds.some(({ at }) => at === line.at));
  const candidates = flaw === undefined ? merged(others, required) : others;
  const decisive = candidates.findLast((line) => line.event === decisiveEvent && line !== wrong);
  const room = Math.max(
    CHOSEN_MAX - 1 - deeds.length - required.size,
    RANKED_MIN[causes.length > 0 ? "withCauses" : "without"],
  );
  const best = ranked(flaw === undefined ? candidates.filter((line) => line !== wrong) : [], named, weightOf);
  const chosen = [decisive, ...required, ...best.filter((line) => !required.has(line)).slice(0, room)];
  if (flaw === undefined && candidates.length + deeds.length + 2 <= STEPS_MAX) chosen.push(...candidates);
  const markOf = (line: Line): string =>
    line === wrong ? "violation" : line === flaw ? FIRST_WRONG : line === decisive ? DECISIVE : "";

  const stepAt = (of: Line | TraceRecord, text: string, mark: string): TracedLine => ({
    part: "step",
    text: cut(text, TEXT_MAX),
    step: { event: of.event, timeUs: of.timeUs, mark },
    ...(mark !== "fault" &&
      !(of === record && isOfMonitor) && {
        origin: "report" in of ? { worded: of.report } : { isLast: of === record },
      }),
  });
  const isTriggerSilent =
    trigger >= 0 && !all.some(({ event, text }) => event === trace[trigger]!.event && isNamedIn(text, record!.host!));
  const steps = [
    ...candidates
      .filter((line) => chosen.includes(line))
      .map((line) => ({ at: line.at, step: stepAt(line, textOf(line), markOf(line)) })),
    ...deeds.map(({ at, text }) => ({ at, step: stepAt(trace[at]!, text, "fault") })),
    ...(isTriggerSilent ? [{ at: trigger, step: stepAt(trace[trigger]!, inWords(trace[trigger]!), "") }] : []),
  ].sort((x, y) => x.at - y.at);
  const details = isAssertion && evidence.lines.length > 1 ? `: ${evidence.lines[1]}` : "";
  const wordsOf = (each: TraceRecord): string =>
    isOfMonitor && typeof each.data!["details"] === "string"
      ? `${each.host} violates ${each.data!["property"]}: ${each.data!["details"]}`
      : unquoted(inWords(each)) + details;
  const violation = record === undefined || wrong !== undefined ? [] : [stepAt(record, wordsOf(record), "violation")];
  const shown = new Set(chosen.map((line) => line?.report));
  const legends = new Set(chosen.flatMap((line) => line?.legend ?? []));
  const note = leftOut(
    before.filter((report) => !shown.has(report)),
    trace.slice(0, until),
  );
  return [
    ...steps.map(({ step }) => step),
    ...violation,
    ...finalLines(tracks).map((text): StoryLine => ({ part: "end", text, step: null })),
    ...[...legends, note].map((text): StoryLine => ({ part: "note", text, step: null })),
  ];
}

/** Where the datagram was sent that began the violation's event; -1 if none did, or if that event is not shown. */
function triggerOf(trace: readonly TraceRecord[], violation: TraceRecord | undefined, isShown: boolean): number {
  const arrival = trace.find(({ event, action }) => event === violation?.event && action === "net.deliver");
  if (arrival === undefined || !isShown) return -1;
  return trace.findLastIndex(
    ({ event, action, data }) => event === arrival.cause && action === "net.send" && data!["to"] === arrival.host,
  );
}

/** The last change of every track, then the one before it, and so on. Each comes with what began its event. */
function lastChanges(tracks: readonly Track<Line>[], all: readonly Line[]): readonly Line[] {
  const changes = [1, 2, 3].flatMap((back) => tracks.flatMap((track) => track.changes.at(-back) ?? []));
  const firstOf = (line: Line): Line => all.find(({ event, host }) => event === line.event && host === line.host)!;
  return [...new Set(changes.flatMap((line) => [line, firstOf(line)]))].slice(0, CHANGES_MAX);
}

function namedBy({ weightOf }: Naming, { proof }: Evidence, lines: readonly Line[], wrong: Line | undefined): Weights {
  const ofProof = JSON.stringify(proof.map(({ key, input }) => [key, input]));
  const implied = new Set(
    lines.flatMap((line) => (line === wrong || line.isOfProof ? line.about.slice(0, MAIN_MAX) : [])),
  );
  const named = new Map<string, number>();
  for (const name of new Set(lines.flatMap(({ about }) => about))) {
    const weight = weightOf(name) || (implied.has(name) || isNamedIn(ofProof, name) ? IMPLIED : 0);
    if (weight > 0) named.set(name, weight);
  }
  return named;
}

/** The first word of a kind names its layer: "raft" in "nested/raft.state". */
function layerOf({ kind }: Report): string {
  return kind.replace(/^nested\//, "").split(/[.-]/)[0]!;
}

function leftOut(reports: readonly Report[], trace: readonly TraceRecord[]): string {
  const layers = [...groupedBy(reports, layerOf)]
    .sort(([, x], [, y]) => y.length - x.length)
    .map(([layer, { length }]) => `${layer} ${grouped(length)}`);
  const count = (actions: RegExp, noun: string): string =>
    counted(trace.filter(({ action }) => actions.test(action)).length, noun);
  return (
    `Left out: ${counted(reports.length, "observation")}${layers.length === 0 ? "" : ` (${listed(layers, LAYERS_MAX)})`}, ` +
    `${count(/^net\.(send|write)$/, "message")} and ${count(/^disk\./, "disk operation")}. ` +
    "`explain --all` lists the steps of all layers, and `show` prints the trace."
  );
}
