/**
 * Why a run failed, from what its hosts reported: the faults that it needs and what they changed, the few steps that
 * led to the violation, and where a stalled run stands.
 */
import { ACCESS } from "../../checkers/lost-updates/lost-updates.ts";
import { contextOf } from "../../run/resolve.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { failsLike } from "../../run/script/records.ts";
import type { Settings } from "../../run/settings.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { counted, grouped } from "../../runtime/text/numbers.ts";
import { GO_PROGRAM, SQLITE_STATEMENT, WITHOUT_DISK } from "../../runtime/engine/undecided.ts";
import { typed } from "../../sim/trace-records.ts";
import type { Explanation, StoryLine } from "../reruns/explain.ts";
import type { Recording } from "../reruns/recording.ts";
import { isTelling, type Suspect } from "../reruns/without.ts";
import { firstDifference } from "./state/difference.ts";
import { hasEffect, neededSentences, otherFaultsSentence, plannedStrikes, strikesOf } from "./faults.ts";
import { focusOf } from "./focus/focus.ts";
import { habitsOf } from "./state/habits.ts";
import { lostUpdateSteps } from "./requests/lost-update.ts";
import { type Failure, isNarratedIn, type Mark, reportsState, stepsTo } from "./selection/pipeline.ts";
import { serviceFindings } from "./requests/service.ts";
import type { TracedLine } from "./lines/sources.ts";
import { stallOf, waitingLines } from "./stalls/stall.ts";
import { stepsOf } from "./state/steps.ts";
import { failedIn, refutationIn, wrongRecord } from "./focus/violation.ts";
import { DECISIVE, ms, STEPS_MAX, stepText } from "./lines/words.ts";

/** The same run without a fault that the failure may depend on. */
export type Contrast = { readonly suspect: Suspect; readonly recording: Recording };

const ADVICE = "The programs report no state. host.observe, or a guest's option `channels`, adds it to these steps.";
export const FAULTS_TOLD_MAX = 3;

/** Sentences for one part of the story, and the events that they refer to. */
type Remarks = { readonly texts: readonly string[]; readonly marks: readonly Mark[] };

const NO_REMARKS: Remarks = { texts: [], marks: [] };

export function storyOf(
  explanation: Explanation,
  recording: Recording,
  contrasts: readonly Contrast[],
  scenario: Pick<Scenario, "nodeNames" | "nodesAreClients" | "sentences" | "service"> = {},
  hasAllSteps = false,
): readonly TracedLine[] {
  const { outcome } = recording;
  const { trace, result } = outcome;
  const heading = failedIn(outcome).evidence;
  const evidence = {
    sort: heading.sort ?? "safety",
    ...(heading.named && { named: heading.named }),
    ...(explanation.wrong ?? failedIn(outcome)).evidence,
  };
  const { clients, nodes, settings } = contextOf(result.input.settings as Settings, scenario);
  const needed = contrasts.filter((each) => isNeeded(each, explanation, outcome)).slice(0, FAULTS_TOLD_MAX);
  const suspects = needed.map(({ suspect }) => suspect);
  const end = wrongRecord(outcome, explanation.wrong);
  const failure = { recording, evidence, heading, end, suspects, clients };
  const part = (name: StoryLine["part"], texts: readonly (string | null)[]): StoryLine[] =>
    texts.flatMap((text) => (text === null ? [] : { part: name, text, step: null }));
  const ofFaults = part("fault", [
    ...neededSentences(suspects, explanation, outcome),
    otherFaultsSentence(suspects, explanation, outcome),
    tapeSentence(recording, trace[end ?? -1]?.timeUs),
  ]);
  if (hasAllSteps) return [...ofFaults, ...stepsTo({ ...failure, hasAllSteps })];

  if (isOfService(recording, scenario)) {
    const strikes = suspects.flatMap((each) => plannedStrikes(each, trace));
    const ofLostUpdate = lostUpdateSteps(trace, evidence);
    if (ofLostUpdate !== null) return [...ofFaults, ...ofLostUpdate];
    const findings = serviceFindings({ trace, evidence, end, clients, strikes });
    if (findings !== null) return [...ofFaults, ...stepsTo({ ...failure, findings })];
  }
  const isNarrated = isNarratedIn(failure);
  const difference = isNarrated ? NO_REMARKS : differenceIn(failure, needed);
  const stall = stallIn(failure, nodes, chaosEndUs(settings));
  const decision = decisionIn(failure, explanation);
  const steps = stepsTo({
    ...failure,
    marks: [...(isNarrated ? [] : stall.marks), ...difference.marks, ...decision.marks],
  });
  const isGo = Object.keys(result.programs ?? {}).some((name) => name.startsWith(GO_PROGRAM));
  const isSilent = recording.reports.length === 0 && !isGo && !recording.journal?.length;
  return [
    ...ofFaults,
    ...part("fault", difference.texts),
    ...steps.filter((line) => line.part !== "note"),
    // Sentences that name a wrong step, or no values, have no use for what the hosts keep doing.
    ...part("end", isNarrated && steps.every((line) => line.part !== "end") ? [] : stall.texts),
    ...part("note", [refutationIn(outcome, explanation.wrong)]),
    ...steps.filter((line) => line.part === "note"),
    ...part("note", steps.some(({ step }) => step?.mark.includes(DECISIVE)) ? decision.texts : []),
    ...part("note", [...effortNotes(explanation), isSilent ? ADVICE : null]),
  ];
}

const LATENCIES_MAX = 3;

/** The latencies that a tape sets before the violation. */
function tapeSentence({ latencies = [] }: Recording, untilUs = Infinity): string | null {
  const own = latencies.filter(({ timeUs }) => timeUs <= untilUs).sort((x, y) => y.us - x.us);
  const texts = own.slice(0, LATENCIES_MAX).map(({ kind, timeUs, us }) => {
    const [, sort, hosts = "", name] = /^(\w+)\/(\S+) (.*)$/.exec(kind) ?? [];
    const what = sort === "disk" ? `a ${name} on the disk of ${hosts}` : `a packet from ${hosts.replace(">", " to ")}`;
    return `${ms(us)} for ${what} at ${ms(timeUs)}`;
  });
  const count = `${grouped(own.length)} ${own.length === 1 ? "latency" : "latencies"}`;
  const which = own.length > LATENCIES_MAX ? ", of which the longest are" : ":";
  return own.length === 0 ? null : `Its tape sets ${count}${which} ${texts.join("; ")}. All others are the median.`;
}

/** A program without observations is explained by its requests. Those of its database do not count. */
function isOfService({ reports, outcome }: Recording, { service }: Pick<Scenario, "service">): boolean {
  const isObserved = reports.some(
    ({ kind, fields }) => fields !== null && ![ACCESS, WITHOUT_DISK, SQLITE_STATEMENT].includes(kind),
  );
  // Servers that only speak HTTP and keep their own data go wrong in what they send each other, and when that arrives.
  const hasStore = typed(outcome.trace).some(({ action, data }) =>
    action === "net.write" ? data.requests && data.protocol !== "http" : action === "host.log" && data["requests"],
  );
  return !isObserved && (service !== undefined || hasStore);
}

/** Where the run first differs from the same run without each needed fault. */
function differenceIn(failure: Failure, needed: readonly Contrast[]): Remarks {
  const { recording, end, clients } = failure;
  const { trace, result } = recording.outcome;
  const isSmall = result.events <= STEPS_MAX;
  if (needed.length === 0 || !(isSmall || reportsState(failure))) return NO_REMARKS;
  const habits = new Map(
    [...needed.map((each) => each.recording), recording].flatMap(({ reports }) => [...habitsOf(reports)]),
  );
  const { steps } = stepsOf(recording, habits, end ?? undefined);
  const texts: string[] = [];
  const marks: Mark[] = [];
  for (const { suspect, recording: other } of needed) {
    const fromUs = strikesOf(suspect, trace)[0]?.timeUs ?? 0;
    const { here, there } = firstDifference(steps, stepsOf(other, habits).steps, new Set(clients), fromUs, isSmall);
    const isHereFirst = here !== null && (there === null || here.timeUs <= there.timeUs);
    if (isHereFirst) marks.push({ ...here, text: needed.length === 1 ? "first difference" : "only with the fault" });
    else if (there !== null)
      texts.push(`First difference, at ${ms(there.timeUs)}: without the fault, ${stepText(there, [])}`);
  }
  return { texts: [...new Set(texts)], marks };
}

/** If something never happens to nodes that report their state: where progress stopped, and what each does from then on. */
function stallIn(failure: Failure, nodes: readonly string[], healedUs: number): Remarks {
  const { recording, evidence, end } = failure;
  if (end !== null || evidence.sort === "safety" || !reportsState(failure)) return NO_REMARKS;
  const { steps, reader } = stepsOf(recording, habitsOf(recording.reports));
  const stall = stallOf(steps, recording.outcome, healedUs);
  const named = focusOf(evidence, recording.outcome.trace, null).hosts;
  const marks = stall.onsets.map((step) => ({ ...step, text: "repeats from here on" }));
  if (stall.last !== null) marks.push({ ...stall.last, text: "last change of state" });
  // Sentences give the final state in their own words.
  const isNarrated = isNarratedIn(failure);
  return {
    texts: waitingLines(steps, stall, { nodes, named }, (host) => (isNarrated ? [] : reader.stateOf(host))),
    marks,
  };
}

/** The event at which the share of failing reruns rises. */
function decisionIn({ recording, evidence, end }: Failure, { decision }: Explanation): Remarks {
  if (decision === null) return NO_REMARKS;
  const { trace } = recording.outcome;
  const { event, before, after, timeUs } = decision;
  const call = trace.find((record) => record.event === event && record.action === "client.invoke");
  const calls = focusOf(evidence, trace, end).calls.map(({ from }) => trace[from]!);
  // Reruns also fail through the call of another client, which then decided nothing about this violation.
  if (calls.some((each) => each.timeUs === call?.timeUs) && !calls.some((each) => each.event === event))
    return NO_REMARKS;
  // Before the first message, an event only draws a random number, which tells a reader nothing.
  const started = trace.find(({ action }) => action === "net.deliver" || action === "net.data")?.event ?? 0;
  if (call === undefined && event < started) return NO_REMARKS;
  const shares = `${after.failed} of ${after.of} reruns fail if they keep that step, ${before.failed} if not`;
  return { texts: [`Timing matters at ${ms(timeUs)}: ${shares}.`], marks: [{ event, text: DECISIVE }] };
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
