/** Checks a plan from `--plan` against the settings that seeds can draw, before any run. */
import type { Plan } from "../../nemesis/index.ts";
import { undeclaredTriggers } from "../../nemesis/parse-plan.ts";
import { boundsOf } from "../../run/resolve.ts";
import { chaosEndUs, WORKLOAD_START_US } from "../../run/timeline.ts";
import type { Scenario } from "../../run/scenario.ts";
import { resolveSettings, type SettingValue } from "../../run/settings.ts";
import type { SeedList } from "./run-plan.ts";

type Fixed = { readonly [name: string]: SettingValue };

/**
 * Maximum number of seeds checked in advance. If a later seed lacks a host of the plan, the campaign ends then, with
 * the same error.
 */
const SEEDS_CHECKED_MAX = 100;
/** The time that the suggested `chaosUs` leaves after the plan's last fault, for that fault to have an effect. */
const MARGIN_US = 1_000_000;

/** Returns one seed for each combination of node count and client count that the first seeds draw. */
export function seedsOfEachSize(scenario: Scenario, seeds: SeedList, fixed: Fixed): string[] {
  const bySize = new Map<string, string>();
  for (let i = 0; i < Math.min(seeds.length, SEEDS_CHECKED_MAX); i++) {
    const { nodes, clients } = resolveSettings(scenario, seeds.at(i), fixed, "plan");
    bySize.set(`${nodes} ${clients}`, seeds.at(i));
  }
  return [...bySize.values()];
}

/**
 * Returns warnings about a given plan's faults that may be injected at another time, or never. The plan must be valid.
 */
export function planWarnings(
  scenario: Scenario,
  { file, value }: { readonly file: string; readonly value: unknown },
  fixed: Fixed,
): string[] {
  const plan = value as Plan;
  const warnings = [
    ...undeclaredTriggers(plan, scenario.faults.points ?? {}),
    ...earlyFault(plan),
    ...lateFault(scenario, plan, fixed),
  ];
  return warnings.map((warning) => `${file}: ${warning}`);
}

/** Returns the earliest and latest time at which the chaos phase can end, or a single time if its length is fixed. */
export function chaosEndsUs(scenario: Scenario, fixed: Fixed = {}): number[] {
  const lengths = fixed["chaosUs"] === undefined ? boundsOf(scenario, "chaosUs") : [fixed["chaosUs"]];
  return [...new Set([lengths[0]!, lengths.at(-1)!])].map((chaosUs) => chaosEndUs({ chaosUs }));
}

function earlyFault({ faults }: Plan): string[] {
  const i = faults.findIndex(({ atUs }) => atUs !== undefined && atUs > 0 && atUs < WORKLOAD_START_US);
  if (i < 0) return [];
  return [
    `faults[${i}] starts at ${faults[i]!.atUs! / 1e6} s, and is delayed until clients start at ${WORKLOAD_START_US / 1e6} s. ` +
      "Times are in microseconds: a second is 1000000.",
  ];
}

function lateFault(scenario: Scenario, { faults }: Plan, fixed: Fixed): string[] {
  const startsUs = faults.map(({ atUs, when }) => atUs ?? (when?.afterUs ?? 0) + (when?.delayUs ?? 0));
  const lastUs = Math.max(...startsUs);
  const endsUs = chaosEndsUs(scenario, fixed);
  if (lastUs < endsUs[0]!) return [];
  const ends = endsUs.map((us) => us / 1e6).join(" to ");
  return [
    `faults[${startsUs.indexOf(lastUs)}] starts at ${lastUs / 1e6} s, but ${scenario.name} stops injecting faults at ${ends} s. ` +
      `Move it earlier, or add --set chaosUs=${lastUs + MARGIN_US}.`,
  ];
}
