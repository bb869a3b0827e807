/**
 * Why a run failed, from what its hosts reported: the faults that it needs and what they changed, the few steps that
 * led to the violation, and where a stalled run stands.
 */
import type { Explanation, StoryLine } from "../reruns/explain.ts";
import type { Recording } from "../reruns/recording.ts";
import { isTelling, type Suspect } from "../reruns/without.ts";
import { ACCESS } from "../../checkers/lost-updates/lost-updates.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { contextOf } from "../../run/resolve.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Settings } from "../../run/settings.ts";
import { counted } from "../../runtime/numbers.ts";
import { causalTrace } from "../trace/chain.ts";
import { allSteps } from "./all-steps.ts";
import { rankingOf } from "./choose.ts";
import { firstDifference } from "./difference.ts";
import { deedsOf, hasEffect, neededSentence, neededSentences, otherFaultsSentence, strikesOf } from "./faults.ts";
import { withFileSteps } from "./file-steps.ts";
import { habitsOf, isNumber } from "./habits.ts";
import { callsOf, leadsTo, wrongRecord } from "./leads.ts";
import { lastLossIn } from "./lost-data.ts";
import { lostUpdateSteps } from "./lost-update.ts";
import { isNamedIn } from "./objects.ts";
import { sentenceSteps } from "./sentences.ts";
import { serviceFindings } from "./service.ts";
import type { TracedLine } from "./sources.ts";
import { stallOf, waitingLines } from "./stall.ts";
import { isChange, type Step, stepsOf } from "./steps.ts";
import { GO_PROGRAM, SQLITE_STATEMENT, WITHOUT_DISK } from "../../runtime/undecided.ts";
import { Terms } from "./terms.ts";
import { isOfTraffic, trafficSteps } from "./traffic.ts";
import { focusOf } from "./traffic-focus.ts";
import { Timeline } from "./timeline.ts";
import { DECISIVE, ms } from "./words.ts";
import { failsLike } from "../../run/script/records.ts";

/** The same run without a fault that the failure may depend on. */
export type Contrast = { readonly suspect: Suspect; readonly recording: Recording };

const ADVICE = "The programs report no state. host.observe, or a guest's option `channels`, adds it to these steps.";
export const FAULTS_TOLD_MAX = 3;

/** The first property that failed. */
export function failedIn({ verdicts }: RunOutcome): { readonly name: string; readonly evidence: Evidence } {
  for (const { name, verdict } of verdicts) if (verdict.kind === "invalid") return { name, evidence: verdict.evidence };
  throw new RangeError("only a run that failed can be explained");
}

export function storyOf(
  explanation: Explanation,
  recording: Recording,
  contrasts: readonly Contrast[],
  scenario: Pick<Scenario, "nodeNames" | "nodesAreClients" | "sentences" | "service"> = {},
  hasAllSteps = false,
): readonly TracedLine[] {
  const { outcome } = recording;
  const { trace, result } = outcome;
  const failed = failedIn(outcome);
  const evidence = explanation.wrong?.evidence ?? failed.evidence;
  const context = contextOf(result.input.settings as Settings, scenario);
  const needed = contrasts.filter((each) => isNeeded(each, explanation, outcome)).slice(0, FAULTS_TOLD_MAX);
  const habits = new Map(
    [...needed.map((each) => each.recording), recording].flatMap(({ reports }) => [...habitsOf(reports)]),
  );
  const end = wrongRecord(outcome, explanation.wrong);
  const suspects = needed.map(({ suspect }) => suspect);
  const rest = otherFaultsSentence(suspects, explanation, outcome);
  const sentences = (part: StoryLine["part"], texts: readonly string[]): StoryLine[] =>
    texts.map((text) => ({ part, text, step: null }));
  // A program without observations is explained by its requests. Those of its database do not count.
  const isObserved = recording.reports.some(
    ({ kind, fields }) => fields !== null && ![ACCESS, WITHOUT_DISK, SQLITE_STATEMENT].includes(kind),
  );
  // Servers that only speak HTTP and keep their own data go wrong in what they send each other, and when that arrives.
  const hasStore = trace.some(({ data }) => data?.["requests"] !== undefined && data["protocol"] !== "http");
  const isOfService = !isObserved && (scenario.service !== undefined || hasStore);
  const strikesBefore = suspects.flatMap((each) => strikesOf(each, trace));
  const told = neededSentences(suspects, explanation, outcome);
  const ofFaults = sentences("fault", rest === null ? told : [...told, rest]);
  if (hasAllSteps) return [...ofFaults, ...allSteps(recording, habits, end)];
  const ofLostUpdate = isOfService ? lostUpdateSteps(trace, evidence) : null;
  if (ofLostUpdate !== null) return [...ofFaults, ...ofLostUpdate];
  const focus = focusOf(evidence, trace, end);
  const withFiles = (story: readonly TracedLine[]): readonly TracedLine[] =>
    withFileSteps(story, recording, strikesBefore, focus);
  const { clients: ownClients } = context;
  const findings =
    isOfService && serviceFindings({ trace, evidence, end, clients: ownClients, strikes: strikesBefore });
  if (findings || isOfTraffic(recording, scenario.sentences === undefined ? [] : ownClients)) {
    const reserved = withFiles([]).length;
    const steps = trafficSteps({ recording, habits, evidence, end, suspects, reserved, ...(findings && { findings }) });
    const isGo = Object.keys(result.programs ?? {}).some((name) => name.startsWith(GO_PROGRAM));
    const advice = recording.reports.length === 0 && !isGo && !recording.journal?.length ? [ADVICE] : [];
    if (findings) return [...ofFaults, ...steps];
    return withFiles([...ofFaults, ...steps, ...sentences("note", [...effortNotes(explanation), ...advice])]);
  }
  const { steps, reader } = stepsOf(recording, habits, end ?? undefined);
  const causal = causalTrace(trace);
  const clients = new Set<string | null>(context.clients);
  const stepAt = (at: number | null): Step | undefined =>
    at === null
      ? undefined
      : steps.findLast(({ event, host }) => event === trace[at]!.event && host === trace[at]!.host);
  const workloadEndUs = chaosEndUs(context.settings);
  const stall =
    end === null && failed.evidence.proof.length === 0 && evidence.timeUs === undefined
      ? stallOf(steps, outcome, workloadEndUs)
      : null;
  const leads = leadsTo(causal, end, evidence.proof, callsOf(outcome, workloadEndUs, stall !== null));
  const act = stepAt(leads.act);
  const peers = context.nodes.filter((name) => name !== act?.host && isNamedIn(evidence.lines[0]!, name));
  const host = act?.host ?? null;
  const near = { before: end ?? trace.length, host, peers, events: new Set(leads.events.keys()) };
  const deeds = suspects.flatMap((suspect) => deedsOf(trace, suspect, near));
  const measured = decisiveIn(steps, explanation);
  // Reruns also fail through the call of another client, which then decided nothing about this violation.
  const isOfOther =
    measured?.operation?.action === "client.invoke" &&
    focus.calls.some(({ from }) => trace[from]!.timeUs === measured.timeUs) &&
    !focus.calls.some(({ from }) => stepAt(from) === measured);
  const decisive = isOfOther ? undefined : measured;
  const worded = sentenceSteps(recording, {
    evidence,
    end,
    values: focus.values.filter((value) => !isNumber(value)),
    deeds,
    decisiveEvent: decisive?.event,
    leads: leads.events,
    isStalled: stall !== null,
  });
  if (worded !== null) {
    const shown = worded.some(({ step }) => step?.mark === DECISIVE) ? decisive : undefined;
    // With values, the final state is there already, and only what the hosts keep doing is missing.
    const hasValues = worded.some(({ part }) => part === "end");
    const doings =
      stall === null || !hasValues
        ? []
        : waitingLines(steps, stall, { nodes: context.nodes, named: new Set() }, () => []);
    const story = [
      ...ofFaults,
      ...worded.toSpliced(
        worded.findIndex(({ part }) => part === "note"),
        0,
        ...sentences("end", doings),
      ),
      ...sentences("note", notesOf(explanation, shown, recording)),
    ];
    // Sentences say what a host stored and loaded, but not what a power loss took from it.
    return lastLossIn(trace.slice(0, focus.until)).some((each) => strikesBefore.includes(each))
      ? withFiles(story)
      : story;
  }
  const terms = new Terms(evidence, new Set([...context.nodes, ...context.clients]), act);
  const others = needed.map((each) => stepsOf(each.recording, habits).steps);
  const strikes = needed.map(({ suspect }) => strikesOf(suspect, trace));
  const anchor = steps.indexOf(stall?.onsets[0] ?? stall?.last ?? steps.at(-1)!);
  const ranking = rankingOf(steps, { terms, values: focus.values, culprit: host, leads: leads.events, anchor });
  const timeline = new Timeline(steps, ranking, terms, leads.notes);

  // An answer rests on state that the step does not change.
  const isAnswering = act !== undefined && act === stepAt(end) && act.request !== null;
  if (end !== null) timeline.addViolation(trace[end]!, stepAt(end), isAnswering ? reader.stateOf(act.host) : []);
  if (act !== undefined && act !== stepAt(end))
    timeline.add(act, "", stepsOf(recording, habits, leads.act!).reader.stateOf(act.host));
  for (const onset of stall?.onsets ?? []) timeline.add(onset, "repeats from here on");
  if (stall !== null && stall.last !== null) timeline.add(stall.last, "last change of state");
  const faults = needed.flatMap(({ suspect }, i): readonly string[] => {
    timeline.addFault(trace, suspect, near);
    const { here, there } = firstDifference(steps, others[i]!, clients, strikes[i]![0]?.timeUs ?? 0);
    const sentence = neededSentence(suspect, explanation, outcome);
    const isHereFirst = here !== null && (there === null || here.timeUs <= there.timeUs);
    if (
      here !== null &&
      (isHereFirst ||
        (i === 0 && here.facts.some(({ sort }) => sort !== "step" && sort !== "change" && sort !== "event")))
    )
      timeline.add(here, isHereFirst && needed.length === 1 ? "first difference" : "only with the fault");
    if (isHereFirst || there === null) return [sentence];
    return [sentence, `First difference, at ${ms(there.timeUs)}: without the fault, ${timeline.brief(there)}`];
  });
  if (decisive !== undefined) timeline.add(decisive, DECISIVE);
  timeline.fill();

  const waiting =
    stall === null
      ? []
      : waitingLines(steps, stall, { nodes: context.nodes, named: terms.hosts }, (host) =>
          reader.stateOf(host).toSorted((x, y) => Number(terms.names(y)) - Number(terms.names(x))),
        );
  return withFiles([
    ...sentences("fault", rest === null ? faults : [...faults, rest]),
    ...timeline.lines(),
    ...sentences("end", waiting),
    ...sentences("note", notesOf(explanation, decisive, recording)),
  ]);
}

/** The same run without the fault decides where the reruns could not, or where the fault had no effect in this run. */
function isNeeded({ suspect, recording }: Contrast, explanation: Explanation, outcome: RunOutcome): boolean {
  const part = suspect === "messages" ? explanation.messages! : explanation.faults[suspect[0]!]!;
  const isEffective = suspect === "messages" || suspect.some((fault) => hasEffect(fault, outcome.trace));
  const isGroup = suspect !== "messages" && explanation.redundant !== null;
  if (isEffective && (isGroup || isTelling(part.with, part.without))) return true;
  const broken = recording.outcome.result.properties.filter(({ verdict }) => verdict === "invalid");
  const original = outcome.result.properties.find(({ verdict }) => verdict === "invalid")!; // it failed
  return !broken.some((each) => failsLike(original, each) || each.name === "bounded");
}

/** An event in which no host receives or changes anything only draws a random number, which tells a reader nothing. */
function decisiveIn(steps: readonly Step[], { decision }: Explanation): Step | undefined {
  const started = steps.find(({ received }) => received !== null)?.event ?? 0;
  return steps.find(
    (step) =>
      step.event === decision?.event &&
      (step.operation !== null || (step.event >= started && (step.received !== null || isChange(step)))),
  );
}

function notesOf(explanation: Explanation, decisive: Step | undefined, { reports }: Recording): readonly string[] {
  const { decision } = explanation;
  const notes: string[] = [];
  if (decision !== null && decisive !== undefined) {
    const { before, after, timeUs } = decision;
    notes.push(
      `Timing decides at ${ms(timeUs)}: ${after.failed} of ${after.of} reruns fail if they keep that step, ${before.failed} if not.`,
    );
  }
  notes.push(...effortNotes(explanation));
  if (reports.length === 0)
    notes.push("The system reports no state, so these steps are its messages. host.observe adds state changes.");
  return notes;
}

/** Only if a question got no reruns. The answer to any other says how many it had. */
function effortNotes({ effort, whole, faults, messages }: Explanation): readonly string[] {
  const open = faults.filter(({ failsWithout }) => failsWithout === undefined);
  const shares = [whole, ...[...open, ...(messages === undefined ? [] : [messages])].map(({ without }) => without)];
  if (effort?.isCutShort !== true || shares.every(({ of }) => of > 0)) return [];
  const what =
    effort.reruns === 0
      ? "This run is too long for reruns"
      : `The reruns were cut short after ${counted(effort.reruns, "run")}`;
  return [`${what}, to bound the time. A smaller run allows more.`];
}
