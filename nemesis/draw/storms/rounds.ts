/** What the layers of a storm are drawn from, and the draws that they share. */
import type { Random } from "../../../sim/random.ts";
import { OUTAGE_US_MAX } from "../fitted/conditions.ts";
import { canAffect, profileOf } from "../fitted/hosts.ts";
import type { ProfiledPoint } from "../fitted/profile.ts";
import type { FaultKind } from "../../kinds/registry.ts";
import type { Fault, When } from "../../plan.ts";
import type { Stage } from "../stage.ts";

export type StormStage = Stage & {
  /** This run's guess at the time that the system needs to notice a silent host. */
  readonly beatUs: number;
};

/** Empty if the scenario lacks the kinds or the hosts for it. */
export type Layer = (random: Random, stage: StormStage) => readonly Fault[];
export type Span = { readonly atUs: number; readonly forUs: number };

export const HALF = 500_000;
export const THIRD = 333_000;
/** A point is rare if another one of its sort occurs this many times as often. */
const RARE_TIMES = 5;

export function beats(random: Random, { beatUs }: StormStage, min: number, max: number): number {
  return Math.min(OUTAGE_US_MAX, random.logarithmic(Math.ceil(min * beatUs), Math.ceil(max * beatUs)));
}

export function hostsFor(stage: StormStage, kind: FaultKind, among?: readonly string[]): string[] {
  return (among ?? [...stage.nodes, ...stage.clients]).filter((host) => canAffect(stage, kind, host));
}

export function throughout({ startUs, endUs }: StormStage): Span {
  return { atUs: startUs, forUs: endUs - startUs };
}

/** Fills the storm with rounds, one after another. */
export function rounds(stage: StormStage, lengthUs: () => number, draw: (round: Span) => readonly Fault[]): Fault[] {
  const faults: Fault[] = [];
  for (let atUs = stage.startUs; atUs < stage.endUs; ) {
    const forUs = Math.min(lengthUs(), stage.endUs - atUs);
    faults.push(...draw({ atUs, forUs }));
    atUs += forUs;
  }
  return faults;
}

/** The beginning of a round. The system recovers in the rest. */
export function partOf(random: Random, { atUs, forUs }: Span, percentMin: number, percentMax: number): Span {
  return { atUs, forUs: Math.ceil((forUs * random.between(percentMin, percentMax)) / 100) };
}

export type Point = Pick<ProfiledPoint, "on" | "name"> & { readonly isRare: boolean };

/** The points that any of these hosts reaches, each once. */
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

/** Rare points are preferred, because a fault at a random time meets the others anyway. */
export function pickPoint(random: Random, points: readonly Point[]): Point | null {
  if (points.length === 0) return null;
  // Each sort of point has the same chance, however many names it has.
  const sort = random.pick([...new Set(points.map(({ on }) => on))]);
  const all = points.filter(({ on }) => on === sort);
  const rare = all.filter(({ isRare }) => isRare);
  return random.pick(rare.length > 0 && random.chance(HALF) ? rare : all);
}

/** The trigger expires with its round. Otherwise those of many rounds would fire at one occurrence of a rare point. */
export function triggerIn(random: Random, { on, name, isRare }: Point, { atUs, forUs }: Span): When {
  const count = isRare && random.chance(HALF) ? 1 : random.logarithmic(1, isRare ? 2 : 4);
  // Monitors expect the records of one event to be complete, so only disk and message points interrupt an event.
  const delay = on === "disk" || on === "message" ? {} : { delayUs: 0 };
  return { on, name, count, afterUs: atUs, beforeUs: atUs + forUs, ...delay };
}
