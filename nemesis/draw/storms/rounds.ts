/** Types and helpers that all storm patterns share. A storm repeats its faults in consecutive rounds. */
import type { Random } from "../../../sim/random.ts";
import { OUTAGE_US_MAX } from "../fitted/conditions.ts";
import { canAffect, profileOf } from "../fitted/hosts.ts";
import type { ProfiledPoint } from "../fitted/profile.ts";
import type { FaultKind } from "../../kinds/registry.ts";
import type { Fault, When } from "../../plan.ts";
import type { Stage } from "../stage.ts";

export type StormStage = Stage & {
  /**
   * This run's guess at the time that the system needs to detect an unresponsive host. Durations in a storm are
   * multiples of it.
   */
  readonly timeScaleUs: number;
  /** The points that the nodes reach without load or faults. The stage's own profile also has those of a recovery. */
  readonly usualPoints: readonly Point[];
};

/**
 * Draws one component of a storm. Returns no faults if the scenario lacks the fault kinds or the hosts that the
 * component needs.
 */
export type Layer = (random: Random, stage: StormStage) => readonly Fault[];
export type Span = { readonly atUs: number; readonly forUs: number };

export const HALF = 500_000;
export const THIRD = 333_000;
/**
 * A trigger point counts as rare if another point of the same type (such as message or disk) occurs at least this many
 * times as often.
 */
const RARE_TIMES = 5;

export function drawScaledUs(random: Random, { timeScaleUs }: StormStage, min: number, max: number): number {
  return Math.min(OUTAGE_US_MAX, random.logarithmic(Math.ceil(min * timeScaleUs), Math.ceil(max * timeScaleUs)));
}

export function hostsFor(stage: StormStage, kind: FaultKind, among?: readonly string[]): string[] {
  return (among ?? [...stage.nodes, ...stage.clients]).filter((host) => canAffect(stage, kind, host));
}

export function throughout({ startUs, endUs }: StormStage): Span {
  return { atUs: startUs, forUs: endUs - startUs };
}

/** Divides the storm's duration into consecutive rounds, and returns the faults that `draw` yields for each round. */
export function rounds(stage: StormStage, lengthUs: () => number, draw: (round: Span) => readonly Fault[]): Fault[] {
  const faults: Fault[] = [];
  for (let atUs = stage.startUs; atUs < stage.endUs; ) {
    const forUs = Math.min(lengthUs(), stage.endUs - atUs);
    faults.push(...draw({ atUs, forUs }));
    atUs += forUs;
  }
  return faults;
}

/**
 * Returns a span that starts with the round and lasts a random percentage of it. The system can recover in the rest of
 * the round.
 */
export function partOf(random: Random, { atUs, forUs }: Span, percentMin: number, percentMax: number): Span {
  return { atUs, forUs: Math.ceil((forUs * random.between(percentMin, percentMax)) / 100) };
}

export type Point = Pick<ProfiledPoint, "on" | "name"> & { readonly isRare: boolean };

/** Returns the distinct trigger points that any of these hosts reaches. */
export function pointsOf(stage: Stage, hosts: readonly string[]): Point[] {
  const all = hosts.flatMap((host) => profileOf(stage, host).points).sort((x, y) => x.gapUs - y.gapUs);
  return all
    .filter((point) => point === all.find(({ on, name }) => on === point.on && name === point.name))
    .map(({ on, name, gapUs }) => ({
      on,
      name,
      isRare: all.some((it) => it.on === on && it.gapUs * RARE_TIMES <= gapUs),
    }));
}

/**
 * Picks a trigger point at random, or returns null if there are none. Rare points are preferred, because faults at
 * random times hit the frequent ones anyway.
 */
export function pickPoint(random: Random, points: readonly Point[]): Point | null {
  if (points.length === 0) return null;
  // Each type of trigger point (message, disk, and so on) has the same chance, however many names it has.
  const sort = random.pick([...new Set(points.map(({ on }) => on))]);
  const all = points.filter(({ on }) => on === sort);
  const rare = all.filter(({ isRare }) => isRare);
  return random.pick(rare.length > 0 && random.chance(HALF) ? rare : all);
}

/**
 * Returns a trigger that waits for the point, and expires at the end of the given round. Without the expiry, the
 * triggers of many rounds would all fire at one occurrence of a rare point.
 */
export function triggerIn(random: Random, { on, name, isRare }: Point, { atUs, forUs }: Span): When {
  const count = isRare && random.chance(HALF) ? 1 : random.logarithmic(1, isRare ? 2 : 4);
  // Monitors expect the records of one event to be complete, so only disk and message triggers interrupt an event.
  // `delayUs: 0` defers the fault until after the event.
  const delay = on === "disk" || on === "message" ? {} : { delayUs: 0 };
  return { on, name, count, afterUs: atUs, beforeUs: atUs + forUs, ...delay };
}
