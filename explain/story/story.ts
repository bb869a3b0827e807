/**
 * Assembles the text that explains why a run failed: the faults that the run needs in order to fail, the few
 * steps that led to the violation, and the final situation of a stalled run.
 */
import { ACCESS } from "../../checkers/lost-updates/lost-updates.ts";
import { contextOf } from "../../run/resolve.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { failsLike } from "../../run/script/records.ts";
import type { Settings } from "../../run/settings.ts";
import { type FirstWrong, firstWrong } from "../../run/verdict/first-wrong.ts";
import { GO_PROGRAM, SQLITE_STATEMENT, WITHOUT_DISK } from "../../runtime/engine/undecided.ts";
import { recordsOf, typed } from "../../sim/trace-records.ts";
import type { Explanation, StoryLine } from "../reruns/explain.ts";
import type { Recording } from "../reruns/recording.ts";
import { injectedBeforeFailure, isConclusive, type Suspect } from "../reruns/without.ts";
import { hasEffect, neededSentences, otherFaultsSentence, plannedStrikes } from "./faults.ts";
import { lostUpdateSteps } from "./requests/lost-update.ts";
import { type Failure, stepsTo } from "./selection/pipeline.ts";
import { serviceFindings } from "./requests/service.ts";
import type { TracedLine } from "./lines/sources.ts";
import { failedIn, wrongRecord } from "./focus/violation.ts";

/** A recording of the failing run repeated without one suspected fault, for comparison. */
export type Contrast = { readonly suspect: Suspect; readonly recording: Recording };

const ADVICE = "The programs report no state. host.observe, or a guest's option `channels`, adds it to these steps.";
export const FAULTS_DESCRIBED_MAX = 3;

type Setting = Pick<Scenario, "nodeNames" | "nodesAreClients" | "sentences" | "service">;

export function storyOf(
  explanation: Explanation,
  recording: Recording,
  contrasts: readonly Contrast[],
  scenario: Setting = {},
  hasAllSteps = false,
): readonly TracedLine[] {
  const { outcome } = recording;
  const { result } = outcome;
  const needed = contrasts.filter((each) => isNeeded(each, explanation, outcome));
  const suspects = needed.slice(0, FAULTS_DESCRIBED_MAX).map(({ suspect }) => suspect);
  // Faults beyond those with a sentence of their own are also said to be needed, so they get their steps too.
  const others = explanation.faults.filter(({ index, isNeeded }) => isNeeded && !suspects.flat().includes(index));
  const shown = [...suspects, ...others.flatMap(({ index }) => (hasEffect(index, outcome.trace) ? [[index]] : []))];
  const failure = failureOf(recording, explanation.wrong, explanation.needsNoFault ? [] : shown, scenario);
  const part = (name: StoryLine["part"], texts: readonly (string | null)[]): StoryLine[] =>
    texts.flatMap((text) => (text === null ? [] : { part: name, text, step: null }));
  const ofFaults = part("fault", [
    ...neededSentences(suspects, explanation, outcome),
    otherFaultsSentence(suspects, explanation, outcome),
  ]);
  if (hasAllSteps) return [...ofFaults, ...stepsTo({ ...failure, hasAllSteps })];

  const ofService = serviceSteps(failure, scenario);
  if (ofService !== null) return [...ofFaults, ...ofService];
  const isGo = Object.keys(result.programs ?? {}).some((name) => name.startsWith(GO_PROGRAM));
  const isSilent = recording.reports.length === 0 && !isGo && !recording.journal?.length;
  return [...ofFaults, ...stepsTo(failure), ...part("note", [isSilent ? ADVICE : null])];
}

/**
 * Returns the steps of a preliminary explanation. No rerun has yet shown which faults matter, so it marks none. It shows
 * the last faults that had an effect, preferably on the host of the violation, or else on other nodes.
 */
export function draftOf(recording: Recording, scenario: Scenario): readonly TracedLine[] {
  const { trace } = recording.outcome;
  const base = failureOf(recording, firstWrong(scenario, recording.outcome), [], scenario);
  const { end, nodes = [] } = base;
  const strikes = recordsOf(trace, "nemesis.strike").filter(({ at }) => at < (end ?? Infinity));
  const own = nodes.filter((node) => node === trace[end ?? -1]?.host);
  const rankOf = (fault: number): number => {
    const { hosts = nodes } = strikes.find(({ data }) => data.fault === fault)!.data;
    return [own, nodes].filter((some) => some.some((node) => hosts.includes(node))).length;
  };
  const faults = injectedBeforeFailure(recording.outcome)
    .filter((each) => strikes.some(({ data }) => data.fault === each) && hasEffect(each, trace))
    .sort((x, y) => rankOf(x) - rankOf(y));
  const failure = {
    ...base,
    suspects: [...faults.slice(-FAULTS_DESCRIBED_MAX).map((each) => [each]), "messages" as const],
  };
  return (serviceSteps(failure, scenario) ?? stepsTo(failure)).map((line) =>
    line.step?.mark === "fault" ? { ...line, step: { ...line.step, mark: "" } } : line,
  );
}

function failureOf(
  recording: Recording,
  wrong: FirstWrong | null,
  suspects: readonly Suspect[],
  scenario: Setting,
): Failure {
  const { outcome } = recording;
  const heading = failedIn(outcome).evidence;
  const evidence = {
    sort: heading.sort ?? "safety",
    ...(heading.named && { named: heading.named }),
    ...(wrong?.evidence ?? heading),
  };
  const { clients, nodes } = contextOf(outcome.result.input.settings as Settings, scenario);
  return { recording, evidence, heading, end: wrongRecord(outcome, wrong), suspects, clients, nodes };
}

/** Returns the steps of a service's failure that can be explained by its requests, or null for any other failure. */
function serviceSteps(failure: Failure, scenario: Setting): readonly TracedLine[] | null {
  const { recording, evidence, end, suspects, clients = [] } = failure;
  if (!isOfService(recording, scenario)) return null;
  const { trace } = recording.outcome;
  const ofLostUpdate = lostUpdateSteps(trace, evidence);
  if (ofLostUpdate !== null) return ofLostUpdate;
  const strikes = suspects.flatMap((each) => plannedStrikes(each, trace));
  const findings = serviceFindings({ trace, evidence, end, clients, strikes });
  return findings && stepsTo({ ...failure, findings });
}

/**
 * True if the run should be explained by its requests: it uses a service or a data store, and the program makes no
 * observations. Observations made by its database do not count.
 */
function isOfService({ reports, outcome }: Recording, { service }: Pick<Scenario, "service">): boolean {
  const isObserved = reports.some(
    ({ kind, fields }) => fields !== null && ![ACCESS, WITHOUT_DISK, SQLITE_STATEMENT].includes(kind),
  );
  // HTTP traffic alone does not count as a store. Servers that keep their own data are better explained by their
  // messages and arrival times.
  const hasStore = typed(outcome.trace).some(({ action, data }) =>
    action === "net.write" ? data.requests && data.protocol !== "http" : action === "host.log" && data["requests"],
  );
  return !isObserved && (service !== undefined || hasStore);
}

/**
 * True if the failure needs the suspected fault. If the reruns were inconclusive, or the fault had no effect in this
 * run, the single run without the fault decides.
 */
function isNeeded({ suspect, recording }: Contrast, explanation: Explanation, outcome: RunOutcome): boolean {
  const part = suspect === "messages" ? explanation.messages! : explanation.faults[suspect[0]!]!;
  const isEffective = suspect === "messages" || suspect.some((fault) => hasEffect(fault, outcome.trace));
  const isGroup = suspect !== "messages" && explanation.redundant !== null;
  if (isEffective && (isGroup || isConclusive(part.with, part.without))) return true;
  const broken = recording.outcome.result.properties.filter(({ verdict }) => verdict === "invalid");
  // A failed run has an invalid property.
  const original = outcome.result.properties.find(({ verdict }) => verdict === "invalid")!;
  return !broken.some((each) => failsLike(original, each) || each.name === "bounded");
}
