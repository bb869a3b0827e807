/** The steps of a failure in the system's own sentences, and how much of the run they leave out. */
import type { StoryLine } from "../../../campaign/explain/explain.ts";
import type { Recording, Report } from "../../../campaign/explain/recording.ts";
import type { Evidence } from "../../../checkers/verdict.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { counted, grouped } from "../../../runtime/numbers.ts";
import { type ChainLine, inWords } from "../trace/chain.ts";
import { describeRecord } from "../trace/describe.ts";
import { notice } from "./facts.ts";
import { groupedBy } from "./habits.ts";
import { type Candidate, isNamedIn, MAIN_MAX, ranked, type Weights } from "./objects.ts";
import { noticeOf } from "./steps.ts";
import { cut, DECISIVE, listed, unquoted } from "./words.ts";

export type Failure = {
  readonly evidence: Evidence;
  /** The record with which the run became wrong; null in a liveness failure. */
  readonly end: number | null;
  /** The effects of the faults that it needs. */
  readonly deeds: readonly ChainLine[];
  /** The event at which the share of failing reruns rises. */
  readonly decisiveEvent: number | undefined;
};

type Line = Candidate & {
  /** Its place in the trace. A report comes before the record at its `at`. */
  readonly at: number;
  readonly event: number;
  readonly timeUs: number;
  readonly report: Report | null;
  /** The other hosts that did the same. */
  readonly others: string[];
};

const FILE_CHANGE = /^disk\.(write|append|sync|syncDir|truncate|rename|unlink)$/;
/** How the evidence of a failed `host.always` begins. */
const OF_ASSERTION = /^.+ at [\d.]+ ms \(event \d+\): /;
const STEPS_MAX = 14;
const TEXT_MAX = 240;
/** Of a larger record, only the sentences about named objects count. */
const BATCH_MAX = 6;
const LAYERS_MAX = 5;
/** The weight of an object that the violation's text does not name, but its record or its proof has. */
const IMPLIED = 0.7;
/** The weight of the host on which the violation showed, for sentences that are about it. */
const CULPRIT = 0.45;

/** Null if the run has no sentences, or if a monitor rejected a record without one, as of a lower layer. */
export function sentenceSteps(
  { outcome: { trace }, reports }: Recording,
  failure: Failure,
): readonly StoryLine[] | null {
  const { evidence, end, deeds, decisiveEvent } = failure;
  const until = end ?? trace.length;
  // The simulator's own marks describe the effects of faults, which have their own lines.
  const before = reports.filter(({ at, kind }) => at <= until && !/^(net|disk)\./.test(kind));
  const last = before.at(-1);
  const isAssertion = OF_ASSERTION.test(evidence.lines[0]!);
  const isOfMonitor = trace[until]?.action === "property.violated" && !isAssertion;
  const rejected = isOfMonitor && last?.at === until && last.event === trace[until]!.event ? last : null;
  if ((rejected === null ? before : [rejected]).every(({ sentences }) => sentences.length === 0)) return null;

  const all = linesOf(trace.slice(0, until), before, evidence, rejected);
  const text = evidence.lines
    .slice(0, 2)
    .join(" ")
    .replace(OF_ASSERTION, "")
    .replace(/[\d.]+ ms\b/g, "");
  const own = all.filter(({ report }) => rejected !== null && report === rejected);
  const wrong = own.findLast(({ about }) => about.some((name) => isNamedIn(text, name))) ?? own[0];
  const culprit = trace[until]?.host ?? null;
  const named = new Map([[culprit ?? "", CULPRIT], ...namedBy(text, evidence, all, wrong)]);
  const hosts = new Set(all.map(({ host }) => host));
  const involved = new Set([...hosts].filter((host) => host === culprit || isNamedIn(text, host)));
  const candidates = merged(all.filter((line) => line !== wrong && !deeds.some(({ at }) => at === line.at)));
  const decisive = candidates.findLast(({ event }) => event === decisiveEvent);
  const chosen = [decisive, ...ranked(candidates, named, involved).slice(0, STEPS_MAX - 1 - deeds.length)];

  const stepAt = ({ event, timeUs }: Line | TraceRecord, text: string, mark: string): StoryLine => ({
    part: "step",
    text: cut(text, TEXT_MAX),
    step: { event, timeUs, mark },
  });
  const steps = [
    ...candidates
      .filter((line) => chosen.includes(line))
      .map((line) => ({ at: line.at, step: stepAt(line, textOf(line), line === decisive ? DECISIVE : "") })),
    ...deeds.map(({ at, text }) => ({ at, step: stepAt(trace[at]!, text, "fault") })),
  ].sort((x, y) => x.at - y.at);
  const details = isAssertion && evidence.lines.length > 1 ? `: ${evidence.lines[1]}` : "";
  const violation = trace
    .slice(until, until + 1)
    .map((record) =>
      stepAt(record, wrong === undefined ? unquoted(inWords(record)) + details : textOf(wrong), "violation"),
    );
  const shown = new Set([...chosen, wrong].map((line) => line?.report));
  const note = leftOut(
    before.filter((report) => !shown.has(report)),
    trace.slice(0, until),
  );
  return [...steps.map(({ step }) => step), ...violation, { part: "note", text: note, step: null }];
}

/** In the order of the run: the sentences, what happened to machines, and the changes of a file that is named. */
function linesOf(
  trace: readonly TraceRecord[],
  reports: readonly Report[],
  { proof, lines }: Evidence,
  rejected: Report | null,
): readonly Line[] {
  const calls = proof.map(({ process, callUs, returnUs, isPending }) => ({
    client: trace.find(({ action, data }) => action === "client.invoke" && data!["process"] === process)?.host,
    callUs,
    returnUs: isPending ? callUs : returnUs,
  }));
  const sentences = reports.flatMap((report) =>
    report.sentences.map(({ text, about }): Line => {
      const { at, event, timeUs, host, kind } = report;
      const isOfProof =
        (report === rejected && report.sentences.length <= BATCH_MAX) ||
        calls.some(
          ({ client = null, callUs, returnUs }) =>
            client !== null && (client === host || about.includes(client)) && timeUs >= callUs && timeUs <= returnUs,
        );
      const words = text.replace(/".*?"|\S*\d\S*/g, "").match(/[a-z]+/gi) ?? [];
      const label = `${kind} ${words.slice(0, 2).join(" ")}`;
      const objects = about.filter((name) => !calls.some(({ client }) => client === name));
      return { at: at - 0.5, event, timeUs, host, text, about: objects, label, isOfProof, report, others: [] };
    }),
  );
  const notices = trace.flatMap((record, at): Line[] => {
    const { event, timeUs, host, action, data } = record;
    const about = FILE_CHANGE.test(action) ? [String(data!["path"])].filter((path) => isNamedIn(lines[0]!, path)) : [];
    const fact = noticeOf(trace, at) ?? (about.length === 0 ? null : notice(action, describeRecord(record)));
    if (host === null || fact === null) return [];
    return [
      {
        at,
        event,
        timeUs,
        host,
        text: fact.head,
        about,
        label: fact.label,
        isOfProof: false,
        report: null,
        others: [],
      },
    ];
  });
  return [...sentences, ...notices].sort((x, y) => x.at - y.at);
}

function namedBy(text: string, { proof }: Evidence, lines: readonly Line[], wrong: Line | undefined): Weights {
  const ofProof = JSON.stringify(proof.map(({ key, input }) => [key, input]));
  const implied = new Set(
    lines.flatMap((line) => (line === wrong || line.isOfProof ? line.about.slice(0, MAIN_MAX) : [])),
  );
  const named = new Map<string, number>();
  for (const name of new Set(lines.flatMap(({ about }) => about)))
    if (isNamedIn(text, name)) named.set(name, 1);
    else if (implied.has(name) || isNamedIn(ofProof, name)) named.set(name, IMPLIED);
  return named;
}

/** Replicas that report the same sentence share the line of the first. */
function merged(lines: readonly Line[]): readonly Line[] {
  const firsts = new Map<string, Line>();
  return lines.filter((line) => {
    const first = line.about.length === 0 ? undefined : firsts.get(line.text);
    const isCopy = first !== undefined && ![first.host, ...first.others].includes(line.host);
    if (isCopy) first.others.push(line.host);
    else firsts.set(line.text, line);
    return !isCopy;
  });
}

function textOf({ host, text, others }: Line): string {
  return `${host} ${text}${others.length === 0 ? "" : ` (likewise ${listed(others)})`}`;
}

/** The first word of a kind names its layer: "raft" in "nested/raft.state". */
function leftOut(reports: readonly Report[], trace: readonly TraceRecord[]): string {
  const layers = [...groupedBy(reports, ({ kind }) => kind.replace(/^nested\//, "").split(/[.-]/)[0]!)]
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
