/**
 * The clock races during a very long chain of immediates, which is taken to be polling. If the chain is chunked work,
 * that can make it miss a timeout. So a run that has raced and does not hold is repeated at an even pace.
 */
import { guestUse } from "../../runtime/guest-bridge/guest-use.ts";
import { noteProgress } from "../../runtime/processes/progress.ts";
import { behavioursOf } from "../../sim/behaviours.ts";
import type { Extension } from "../extension.ts";
import type { Confirm } from "../reruns.ts";

/** A chain that does poll never ends. Unless the scenario has its own limit, it gets this many times the events. */
const EVENTS_FACTOR = 3;

export function evenPace(): Extension {
  return { confirm };
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  const { hastenedTurns } = guestUse;
  const first = await simulate(scenario, input, options);
  const { verdict, events, input: resolved } = first.outcome.result;
  const isInDoubt = verdict !== "held" && guestUse.hastenedTurns > hastenedTurns && options.untilUs === undefined;
  if (!isInDoubt || !behavioursOf(resolved.settings).confirmsHastenedRuns) return first;
  noteProgress();
  const eventsMax = scenario.limits?.eventsMax ?? EVENTS_FACTOR * events;
  const worldBehaviours = { hastensImmediates: false };
  const second = await simulate(scenario, input, { ...options, eventsMax, worldBehaviours });
  return second.outcome.result.verdict === "held" ? second : first;
};
