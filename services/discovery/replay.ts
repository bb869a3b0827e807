/** Sends the steps of a flow without faults, and drops the steps that do not get their expected status. */
import type { PlainJson } from "../../checkers/history.ts";
import {
  type Flow,
  isExpected,
  isMailNeeded,
  isSetup,
  isWriteStep,
  methodOf,
  pathOf,
  namesOf,
  routeOfStep,
  type Step,
} from "../flows/flow.ts";
import { jsonOrText, Session } from "../flows/session.ts";
import type { DroppedStep, ReplayedFlow } from "../probe/probe-result.ts";
import type { Call } from "./caller.ts";
import { requestResultOf } from "./discover.ts";
import { withFittingFields } from "./fit.ts";
import { routeAmong } from "./routes.ts";

/**
 * Returns the flow of the steps that succeeded, and the dropped steps. `routes` names the service's routes, and
 * `number` replaces the placeholder `$n`. With `isDraft`, references to missing response fields are corrected.
 */
export async function replay(
  flow: Flow,
  callOf: (step: Step) => Call | undefined,
  routes: readonly string[],
  number: number,
  isDraft: boolean,
): Promise<ReplayedFlow> {
  let session = new Session(number);
  const steps: Step[] = [];
  const dropped: DroppedStep[] = [];
  const bodies = new Map<string, PlainJson>();
  for (const written of flow.steps) {
    const given = isDraft ? withFittingFields(written, bodies) : written;
    const step = isSetup(given) ? given : { ...given, route: routeAmong(routes, given) };
    const request = session.requestOf(step);
    const call = callOf(step);
    const isWrite = isWriteStep(step) && (step.status ?? 200) < 400;
    const head = { isWrite, route: namesOf(step)[0] ?? routeOfStep(step), method: methodOf(step), path: pathOf(step) };
    if ("missing" in request || call === undefined) {
      const text =
        "missing" in request ? `${request.missing} has no value: ${request.why}` : "its program does not speak HTTP";
      dropped.push({ ...head, status: null, text, isSent: false, isCrash: false });
      continue;
    }
    const outcome = await call(request);
    if (isExpected(step, outcome.response) && !outcome.isCrash) {
      session = session.after(step, outcome.response);
      if ("outgoing" in outcome.response && isMailNeeded(flow, step)) await outcome.response.outgoing.untilMail();
      if (step.name !== undefined && outcome.response.status !== null)
        bodies.set(step.name, jsonOrText(outcome.response.text));
      steps.push(isSetup(step) ? step : { ...step, status: outcome.response.status! });
    } else dropped.push({ ...head, ...requestResultOf(outcome), isSent: true, isCrash: outcome.isCrash });
  }
  return { flow: { ...flow, steps }, dropped };
}
