/** Short runs, with which a campaign reaches each mechanism of the store once before it draws runs at random. */
import { type Goal, hasSettings } from "../../run/goals/goal.ts";
import type { Combination } from "../../run/settings.ts";
import { feature } from "../features.ts";
import type { KvExtension } from "./settings.ts";

export const briefRuns: KvExtension = {
  settings: {
    isBrief: feature(50_000, "a run with few clients and a short chaos phase", { chaosUs: [1_800_000], clients: [4] }),
  },
};

/**
 * Returns a goal that gets a short run with faults, on three nodes unless its features need more. The run also has each
 * setting of `others` that the scenario can draw, so that few runs reach many mechanisms. The goal is reached by a run
 * with `settings` in which the mark or count `event` occurs.
 */
export function briefGoal(what: string, event: string, settings: Combination, others: Combination = {}): Goal {
  const isChanging = (settings["changesReplicas"] ?? settings["hasMembershipChanges"])?.[0] === true;
  const prefers = { nodes: [isChanging ? 5 : 3], healing: ["all"], ...others };
  const reachedBy: Goal["reachedBy"] = ({ context, control }, { counts }) =>
    hasSettings(settings, context.settings) && (control.world.properties.marks.has(event) || (counts[event] ?? 0) > 0);
  return { what, reachedBy, settings: { ...settings, isBrief: [true], hasFaults: [true] }, prefers };
}
