/**
 * Finds the fault kinds and strategies that a test requests but that no generated plan can exercise, and explains why.
 */
import { isAllowed, isShown, lackOf, profileOf } from "../nemesis/draw/fitted/hosts.ts";
import { type Stage, stageOf } from "../nemesis/draw/stage.ts";
import { whyDefault } from "../nemesis/draw/strategies.ts";
import { outsideKinds } from "../nemesis/kinds/outside.ts";
import { type FaultKind, isLasting, KINDS } from "../nemesis/kinds/registry.ts";
import { Random } from "../sim/random.ts";
import { guarded } from "./definition/checked-scenario.ts";
import { acceptsGap } from "./definition/floors.ts";
import { ScenarioError } from "./definition/scenario-error.ts";
import { underGuards } from "./definition/under-guards.ts";
import { contextOf, faultOptions } from "./resolve.ts";
import type { RunInput } from "./result.ts";
import type { Scenario } from "./scenario.ts";
import { resolveSettings } from "./settings.ts";
import { namedKindsOf } from "./definition/fault-policy.ts";

type Given = Partial<RunInput>;
type UntestableKind = { readonly kind: FaultKind; readonly role: "nodes" | "clients"; readonly reason: string };

/**
 * The number of seeds to sample. Hosts, kinds and budgets depend on the settings, so a fault kind is reported as
 * untestable only if it is so in all of them.
 */
const SEEDS = 40;

/** Returns warnings about the fault kinds that cannot be tested, with one line for each reason. */
export function kindWarnings(scenario: Scenario, given: Given): string[] {
  const kinds = new Map<string, FaultKind[]>();
  for (const { kind, role, reason } of untestableKindsOf(scenario, given)) {
    const text = `cannot be tested on the ${role}: ${reason}`;
    kinds.set(text, [...(kinds.get(text) ?? []), kind]);
  }
  return [...kinds].map(([text, all]) => `${all.join(", ")} ${text}`);
}

const learned: WeakMap<Scenario, { readonly key: string; readonly warnings: readonly string[] }> = new WeakMap();

/**
 * Returns the warnings about untestable fault kinds for a scenario with a learned profile. Runs must report them,
 * because only a campaign's workers learn the profile.
 */
export function learnedWarnings(scenario: Scenario, input: RunInput): readonly string[] {
  if (scenario.faults.profile === undefined || input.plan !== undefined) return [];
  const key = JSON.stringify(input.settings ?? {});
  if (learned.get(scenario)?.key !== key) learned.set(scenario, { key, warnings: kindWarnings(scenario, input) });
  return learned.get(scenario)!.warnings;
}

/** True if any of `warnings`, which come from `kindWarnings`, names this fault kind for this role. */
export function isWarnedOf(warnings: readonly string[], kind: FaultKind, role: UntestableKind["role"]): boolean {
  return warnings.some((line) => line.split(` cannot be tested on the ${role}`).at(-2)?.split(", ").includes(kind));
}

/**
 * Returns the requested fault kinds that cannot be tested, each with the reason. It runs no program, so more may be
 * found once the scenario has learned its profile.
 */
export function untestableKindsOf(scenario: Scenario, given: Given = {}): UntestableKind[] {
  // Skip service scenarios, whose fault kinds Seedbed chooses itself.
  if (whyNoneDrawn(scenario, given) !== null || scenario.service !== undefined) return [];
  const unlisted = scenario.faults.kindsOfParts ? "a composition has only the kinds on which all parts agree" : null;
  return inEverySeed(scenario, given, (stage) =>
    (["nodes", "clients"] as const).flatMap((role) =>
      namedKindsOf(scenario.faults, role).flatMap((kind) => {
        if (acceptsGap(scenario, "faults", kind)) return [];
        const isListed = (role === "nodes" ? stage.kinds : stage.clientKinds)?.includes(kind);
        const reason = isListed ? whyUntested(kind, stage[role], stage) : unlisted;
        return reason === null ? [] : { kind, role, reason };
      }),
    ),
  );
}

export function strategyWarnings(scenario: Scenario, given: Given): string[] {
  const { strategy = "swarm" } = given;
  if (strategy === "swarm") return [];
  const reason = whyNoneDrawn(scenario, given) ?? inEverySeed(scenario, given, (it) => [whyDefault(strategy, it)])[0];
  return reason ? [`--strategy ${strategy} has no effect on ${scenario.name}: ${reason}.`] : [];
}

function whyNoneDrawn(scenario: Scenario, { plan, settings }: Given): string | null {
  if (plan !== undefined) return "a plan is given";
  if (scenario.script?.search === false) return "it is a script without search";
  if (scenario.plan !== undefined) return "it defines its own plan";
  return String(settings?.["hasFaults"]) === "false" ? "hasFaults is false" : null;
}

function whyUntested(kind: FaultKind, all: readonly string[], stage: Stage): string | null {
  if (kind === "upgrade") return null;
  if (kind in outsideKinds) return "only an application calls outside services";
  const hosts = all.filter((host) => isAllowed(stage, kind, host));
  if (hosts.length === 0) return all.length === 0 ? "they have no hosts of their own" : "faults.spared has all of them";
  if (isLasting(kind) && !stage.mayHarm) return "faults.lastingHarmMax allows no permanent damage";
  if (kind === "group-crash" && stage.groups.length === 0) return "they are in no group";
  // Without learned timing, plans include the kind whatever the programs do, and the summary reports it if it had no
  // effect.
  if (!stage.isLearned) return null;
  const crashing = hosts.filter((host) => isShown(stage, kind, host));
  if (crashing.length === 0) return `only a crash shows the effect, so add "${KINDS[kind].pairs![0]![0]}"`;
  const lacks = crashing.map((host) => stage.fitting && lackOf(profileOf(stage, host), kind));
  return lacks.every(Boolean) ? `they did not ${lacks[0]} in a run without faults` : null;
}

function inEverySeed<T>(given: Scenario, input: Given, find: (stage: Stage) => T[]): T[] {
  const scenario = guarded(underGuards(given, "0"));
  const { profile, learnsTiming, timing, lastingHarmMax } = scenario.faults;
  const findIn = (seed: string): T[] => {
    const settings = resolveSettings(scenario, seed, input.settings ?? {});
    const options = faultOptions(scenario, contextOf(settings, scenario));
    const mayHarm = (lastingHarmMax?.(settings) ?? 0) > 0;
    const fitting = profile && { fitting: { profile, mayHarm, busyUntilUs: options.endUs } };
    const stage = stageOf(new Random(seed, "plan"), { ...options, ...fitting });
    return find({ ...stage, mayHarm, isLearned: learnsTiming === true && timing === undefined });
  };
  try {
    let found = findIn("0");
    for (let seed = 1; seed < SEEDS && found.length > 0; seed++) {
      const again = findIn(String(seed)).map((each) => JSON.stringify(each));
      found = found.filter((each) => again.includes(JSON.stringify(each)));
    }
    return found;
  } catch (error) {
    // Leave an error in the scenario's functions for its runs to report.
    if (error instanceof ScenarioError) return [];
    throw error;
  }
}
