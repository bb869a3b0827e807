/** Settings with `isSize`: how often a seed draws each size, and how long the chaos phase of a smaller run is. */
import { type Profile, timeoutsOf } from "../../nemesis/draw/fitted/profile.ts";
import { US_MAX } from "../definition/setting-rules.ts";
import type { Scenario } from "../scenario.ts";
import type { Setting, Settings } from "../settings.ts";

type Choice = Extract<Setting, { readonly kind: "choice" }>;

/** Sizes are percentages of a usual run. */
export const USUAL_SIZE = 100;
/** A storm needs this long for its rounds, and a fault must be able to outlast the longest timeout. */
const SHORTEST_CHAOS = { us: 2_000_000, timeouts: 1.5 };
/** What every run spends on booting, healing and checking: as much as this idle time, and this share of a usual run. */
const OVERHEAD = { us: 2_000_000, share: 0.1 };
/** How finely the chances of sizes are divided. */
const WEIGHT_OF_LARGEST = 4;

/** The scenario's settings with `isSize`, each with its largest value. */
export function sizesOf({ settings = {} }: Scenario): { name: string; setting: Choice; largest: number }[] {
  return Object.entries(settings).flatMap(([name, setting]) =>
    setting.kind === "choice" && setting.isSize ? { name, setting, largest: Math.max(...setting.of.map(Number)) } : [],
  );
}

/** The size of a run, and whether it is below the largest. A composition is as large as its largest part. */
export function sizeIn(scenario: Scenario, settings: Settings): { readonly size: number; readonly isSmall: boolean } {
  const all = sizesOf(scenario).map(({ name, largest }) => ({ size: Number(settings[name]), largest }));
  if (all.length === 0) return { size: USUAL_SIZE, isSmall: false };
  return { size: Math.max(...all.map(({ size }) => size)), isSmall: all.every(({ size, largest }) => size < largest) };
}

/** The chaos phase of a run of this size, if that of a usual run is `usualUs`. Start-up takes as long at any size. */
export function scaledChaosUs({ startUs, hosts }: Profile, usualUs: number, size: number): number {
  const shortestUs = Math.max(SHORTEST_CHAOS.us, SHORTEST_CHAOS.timeouts * (timeoutsOf(hosts).at(-1) ?? 0));
  const workUs = Math.max(0, usualUs - startUs);
  const scaledUs = Math.max((workUs * size) / USUAL_SIZE, Math.min(shortestUs, workUs));
  return Math.min(US_MAX, usualUs - workUs + Math.ceil(scaledUs));
}

/**
 * Predicts the events of a run, as a multiple of those of a usual one. `load` multiplies its operations, and `stretch`
 * its chaos phase.
 */
export function costOf(profile: Profile, size: number, load: number, stretch: number = 1): number {
  const { chaosUs, operationsPerMille = 1_000 } = profile;
  const idle = (stretch * scaledChaosUs(profile, chaosUs.max, size) + OVERHEAD.us) / (chaosUs.max + OVERHEAD.us);
  const busy = (size * load) / USUAL_SIZE;
  return OVERHEAD.share + (operationsPerMille * busy + (1_000 - operationsPerMille) * idle) / 1_000;
}

/** That of the largest size. The others have no load. */
export function meanLoad({ settings = {} }: Scenario, loadMax: number = 1): number {
  const loads = Object.values(settings).flatMap((it) => (it.kind === "choice" && it.isLoad ? it.of : []));
  return loads.reduce<number>((sum, load) => sum + Math.min(loadMax, Number(load)) / loads.length, 0) || 1;
}

/**
 * Repeats the smaller values of each size, so that every entry of `of` gets about the same number of events. This is for
 * a scenario's own `isSize` and for baselines of 0.8.0. An edition has the table of shares.ts instead.
 */
export function withWeightedSizes(scenario: Scenario, profile: Profile): Scenario {
  const load = meanLoad(scenario, profile.loadMax);
  const weighted = sizesOf(scenario).map(({ name, setting, largest }) => {
    const times = (size: number): number =>
      size === largest ? 1 : costOf(profile, largest, load) / costOf(profile, size, 1);
    const of = setting.of.flatMap((size) => Array(Math.round(WEIGHT_OF_LARGEST * times(Number(size)))).fill(size));
    return [name, { ...setting, of }];
  });
  return { ...scenario, settings: { ...scenario.settings, ...Object.fromEntries(weighted) } };
}
