/** Pairs each seed of a baseline with the run that has the same input today. */
import { inputHashOf } from "../../run/costs/costs.ts";
import { learnTiming } from "../../run/execute.ts";
import { needsProfile } from "../../run/fitted/draws.ts";
import { fittedTo } from "../../run/fitted/learn.ts";
import { resolveInput, type WholeInput } from "../../run/resolve.ts";
import { correctionsAfter } from "../../sim/behaviours.ts";
import { loadScenario, type ScenarioRef } from "../catalog.ts";
import { inputOf, narrowed, type RunChoice } from "../runs/choose.ts";
import type { PlannedRun } from "../runs/run-plan.ts";
import type { SavedScenario } from "./baseline-file.ts";
import type { Sample } from "./samples.ts";

/** `after` is absent if the seed has no comparable run, and `lack` then has the reason. */
export type Pair = { readonly before: Sample; readonly after?: Sample; readonly lack?: "input" | "failure" | "time" };

export type BaselineRun = PlannedRun & { readonly name: string; readonly input: WholeInput };

/** Null stands for a seed whose input is no longer the same. */
export type Draw = (before: Sample) => BaselineRun | null;

/**
 * Draws whole inputs as the baseline's campaign did: with its profile, because an edit can change the learned timing and
 * so every plan, and with the behaviours of its release.
 */
export async function drawer(ref: ScenarioRef, saved: SavedScenario, choice: RunChoice): Promise<Draw> {
  const { profile } = saved;
  const given = await loadScenario(ref);
  const scenario = profile !== undefined && needsProfile(given) ? fittedTo(given, profile) : await learnTiming(given);
  const [entry = { ref, scenario }] = narrowed([{ ref, scenario }], choice.kinds, () => {});
  const later = correctionsAfter(saved.behaviours);
  const settings = { ...choice.settings, ...Object.fromEntries(later.map((name) => [name, "false"])) };
  // That release had neither these corrections, nor the features that require one.
  const features = Object.entries(scenario.settings ?? {}).filter(
    ([, setting]) => setting.kind === "boolean" && later.some((name) => setting.requires?.[name] !== undefined),
  );
  const unknown = [...later, ...features.map(([name]) => name)];
  const openInput = inputOf({ ...choice, settings });
  return ({ seed, inputHash }) => {
    try {
      const input = resolveInput(entry.scenario, openInput(entry, seed));
      const earlier = Object.entries(input.settings).filter(([name]) => !unknown.includes(name));
      if (inputHashOf({ ...input, settings: Object.fromEntries(earlier) }) !== inputHash) return null;
      return { entry, input, name: seed, origin: "baseline", isCorpus: false };
    } catch {
      // The profile of another release, or of a test with other hosts, may not fit.
      return null;
    }
  };
}
