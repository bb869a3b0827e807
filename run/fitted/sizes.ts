/**
 * Handles settings with `isSize`: how much a run of each size costs, and how long its chaos phase is.
 */
import { type Profile, timeoutsOf } from "../../nemesis/draw/fitted/profile.ts";
import { US_MAX } from "../definition/setting-rules.ts";
import type { Scenario } from "../scenario.ts";
import type { Setting, Settings } from "../settings.ts";

type Choice = Extract<Setting, { readonly kind: "choice" }>;

/** The size of a usual run. Sizes are percentages of it. */
export const USUAL_SIZE = 100;
/**
 * The minimum chaos phase of a small run: `us` microseconds, which a storm needs for its rounds, or `timeouts` times
 * the longest timeout, so that a fault can outlast it.
 */
const SHORTEST_CHAOS = { us: 2_000_000, timeouts: 1.5 };
/**
 * The fixed cost of a run's booting, healing and checking, modelled as `us` of idle time plus a `share` of a usual run.
 */
const OVERHEAD = { us: 2_000_000, share: 0.1 };

/** Returns the scenario's settings with `isSize`, each with its largest value. */
export function sizesOf({ settings = {} }: Scenario): { name: string; setting: Choice; largest: number }[] {
  return Object.entries(settings).flatMap(([name, setting]) =>
    setting.kind === "choice" && setting.isSize ? { name, setting, largest: Math.max(...setting.of.map(Number)) } : [],
  );
}

/**
 * Returns the size of a run, and whether it is below the largest size. A composition is as large as its largest part.
 */
export function sizeIn(scenario: Scenario, settings: Settings): { readonly size: number; readonly isSmall: boolean } {
  const all = sizesOf(scenario).map(({ name, largest }) => ({ size: Number(settings[name]), largest }));
  if (all.length === 0) return { size: USUAL_SIZE, isSmall: false };
  return { size: Math.max(...all.map(({ size }) => size)), isSmall: all.every(({ size, largest }) => size < largest) };
}

/**
 * Returns the length of the chaos phase for a run of this size, given the usual length `usualUs`. The start-up time is
 * not scaled.
 */
export function scaledChaosUs({ startUs, hosts }: Profile, usualUs: number, size: number): number {
  const shortestUs = Math.max(SHORTEST_CHAOS.us, SHORTEST_CHAOS.timeouts * (timeoutsOf(hosts).at(-1) ?? 0));
  const workUs = Math.max(0, usualUs - startUs);
  const scaledUs = Math.max((workUs * size) / USUAL_SIZE, Math.min(shortestUs, workUs));
  return Math.min(US_MAX, usualUs - workUs + Math.ceil(scaledUs));
}

/**
 * Predicts the number of events of a run, as a multiple of a usual run's. `load` multiplies the run's operations, and
 * `stretch` multiplies the length of its chaos phase.
 */
export function costOf(profile: Profile, size: number, load: number, stretch: number = 1): number {
  const { chaosUs, operationsPerMille = 1_000 } = profile;
  const idle = (stretch * scaledChaosUs(profile, chaosUs.max, size) + OVERHEAD.us) / (chaosUs.max + OVERHEAD.us);
  const busy = (size * load) / USUAL_SIZE;
  return OVERHEAD.share + (operationsPerMille * busy + (1_000 - operationsPerMille) * idle) / 1_000;
}

/**
 * Returns the mean load factor of runs of the largest size, with each load capped at `loadMax`. Smaller runs always
 * have the load 1.
 */
export function meanLoad({ settings = {} }: Scenario, loadMax: number = 1): number {
  const loads = Object.values(settings).flatMap((it) => (it.kind === "choice" && it.isLoad ? it.of : []));
  return loads.reduce<number>((sum, load) => sum + Math.min(loadMax, Number(load)) / loads.length, 0) || 1;
}
