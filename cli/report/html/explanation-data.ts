/** Builds the explanation of a failure for the run's HTML page. */
import type { Explanation } from "../../../explain/reruns/explain.ts";
import { firstWrong } from "../../../run/verdict/first-wrong.ts";
import { contextOf } from "../../../run/resolve.ts";
import type { RunOutcome } from "../../../run/result.ts";
import type { Scenario } from "../../../run/scenario.ts";
import type { Settings } from "../../../run/settings.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import { HEADINGS } from "../explanation.ts";
import { hasEffect } from "../../../explain/story/faults.ts";
import { failedIn, wrongRecord } from "../../../explain/story/focus/violation.ts";
import { lostUpdateSteps } from "../../../explain/story/requests/lost-update.ts";
import { serviceFindings } from "../../../explain/story/requests/service.ts";
import { stepsTo } from "../../../explain/story/selection/pipeline.ts";
import type { PageExplanation } from "./page-data.ts";

/** Maximum number of faults that `stepsPart` shows. */
const FAULTS_MAX = 3;

/**
 * Builds an explanation without reruns, from the steps of a service's failure alone. Returns null for a run without
 * decoded requests.
 */
export function stepsPart(outcome: RunOutcome, scenario: Scenario): PageExplanation | null {
  const { trace, result } = outcome;
  const wrong = firstWrong(scenario, outcome);
  const end = wrongRecord(outcome, wrong);
  const evidence = wrong?.evidence ?? failedIn(outcome).evidence;
  const ofLostUpdate = lostUpdateSteps(trace, evidence);
  if (ofLostUpdate !== null) return { lines: ofLostUpdate.map(({ text, step }) => ({ text, step })), curve: [] };
  const strikes = recordsOf(trace.slice(0, end ?? trace.length), "nemesis.strike")
    .filter(({ data }) => hasEffect(data.fault, trace))
    .slice(-FAULTS_MAX);
  const { clients } = contextOf(result.input.settings as Settings, scenario);
  const findings = serviceFindings({ trace, evidence, end, clients, strikes });
  if (findings === null) return null;
  const suspects = strikes.map(({ data }) => [data.fault]);
  const recording = { outcome, reports: [] };
  const steps = stepsTo({ recording, evidence, end, suspects, findings });
  const text = "Reruns took too long, so the last faults are shown, whether or not the failure needs them.";
  return {
    lines: [{ text, step: null }, ...steps.map(({ text, step }) => ({ text, step }))],
    curve: [],
  };
}

/**
 * Converts an explanation for the HTML page. It omits the violated property and its proof, which the top of the page
 * already shows.
 */
export function explanationPart({ story = [], curve }: Explanation): PageExplanation {
  return {
    lines: story.flatMap(({ part, text, step }, i) => {
      const heading = part === story[i - 1]?.part ? undefined : HEADINGS[part];
      return [...(heading === undefined ? [] : [{ text: heading, step: null, isHeading: true }]), { text, step }];
    }),
    curve: curve.map(({ event, timeUs, failed, futures }) => ({ event, timeUs, share: failed / futures })),
  };
}
