/**
 * Injects aimed faults (docs/simulation/nemesis.md). Every trigger point that a run reaches is a candidate for a crash,
 * a pause or an isolation, of the point's host or of that host's peer. The combinations of point and fault kind that
 * earlier runs have tried least are the most likely.
 *
 * A chosen fault is added to the plan with a trigger for exactly that point, so the resolved plan alone reproduces the
 * run.
 */
import { z } from "zod";
import type { Control } from "../../sim/control.ts";
import type { Incarnation } from "../../sim/kernel.ts";
import type { Random } from "../../sim/random.ts";
import { INTERRUPTION_US, type Interruption, interrupt, interruptionsOf } from "../draw/chains.ts";
import type { GenerateOptions } from "../draw/stage.ts";
import type { Nemesis } from "./nemesis.ts";
import type { When } from "../plan.ts";

/**
 * For each trigger point, such as "disk sync" or "peer of disk sync", the number of faults of each kind that were
 * injected there.
 */
export type PairHits = { readonly [point: string]: { readonly [kind: string]: number } };

/**
 * The coverage of aimed faults. `kinds` lists the fault kinds that could be injected, and `points` counts the
 * injections at each trigger point that was reached. Zero counts are omitted.
 */
export type AimedCoverage = { readonly kinds: readonly string[]; readonly points: PairHits };

/**
 * Options for aiming faults in one run. `earlier` counts the faults that earlier runs of the campaign injected at each
 * trigger point.
 */
export type AimingOptions = { readonly random: Random; readonly options: GenerateOptions; readonly earlier: PairHits };

export const pairHitsSchema: z.ZodType<PairHits> = z.record(z.string(), z.record(z.string(), z.int().min(0)));

export const aimedCoverageSchema: z.ZodType = z.looseObject({ kinds: z.array(z.string()), points: pairHitsSchema });

/**
 * A trigger point combined with a target (the point's host, or its peer). A fault is injected there when the number of
 * faults due per candidate, which grows with time, exceeds `threshold`.
 */
type Candidate = { readonly label: string; readonly hits: Record<string, number>; threshold: number };

type Point = { lastUs: number; own: Candidate | null; peer: Candidate | null };

/** The mean number of aimed faults in a run is drawn from this range, and scaled by the scenario's intensity. */
const FAULTS = { min: 2, max: 8 };
/**
 * Maximum weight of a rarely hit combination of trigger point and fault kind, relative to a combination with the median
 * number of hits.
 */
const WEIGHT_MAX = 16;
/**
 * Maximum number of point names tracked for each type of trigger point. Names that contain a number would otherwise
 * grow without bound, in memory and in the store.
 */
const POINTS_MAX = 250;
/**
 * The disk trigger points at which faults are aimed: syncs, and the moment after each change. A crash around a read
 * would leave the same disk state as a crash at one of these.
 */
const DISK_POINTS = /^sync|^(write|append|truncate|rename|unlink)-done$/;

export class Aiming {
  readonly #control: Control;
  readonly #nemesis: Nemesis;
  readonly #random: Random;
  readonly #options: GenerateOptions;
  readonly #kinds: readonly Interruption[];
  readonly #earlier: PairHits;
  readonly #medianHits: number;
  readonly #faultsMean: number;
  /** The trigger points seen so far, by type and name. Null marks a point at which no fault is aimed. */
  readonly #points: Map<string, Map<string, Point | null>> = new Map();
  readonly #candidates: Candidate[] = [];
  /** For each host, the other node from which it last received a message. */
  readonly #peers: Map<string, string> = new Map();
  readonly #added: { readonly index: number; readonly label: string; readonly kind: Interruption }[] = [];

  constructor(control: Control, nemesis: Nemesis, { random, options, earlier }: AimingOptions) {
    this.#control = control;
    this.#nemesis = nemesis;
    this.#random = random;
    this.#options = options;
    this.#kinds = interruptionsOf(options);
    this.#earlier = earlier;
    const hits = Object.values(earlier).flatMap((byKind) => this.#kinds.map((kind) => byKind[kind] ?? 0));
    this.#medianHits = hits.sort((x, y) => x - y)[hits.length >> 1] ?? 0;
    this.#faultsMean = (random.between(FAULTS.min, FAULTS.max) * (options.intensityPerMille ?? 1_000)) / 1_000;
  }

  /** Called at every trigger point of the run. At some of these points, it adds a fault to the plan. */
  offer(on: string, name: string, incarnation: Incarnation | null, sender?: string | null): void {
    // Ignore points on a dead host: a crash reports marks for the data that it damaged, but no fault can be injected
    // there any more.
    if (incarnation === null || !incarnation.isAlive || on === "code") return;
    const { nodes, startUs, endUs } = this.#options;
    const host = incarnation.hostName;
    if (typeof sender === "string" && sender !== host && nodes.includes(sender)) this.#peers.set(host, sender);
    const { nowUs } = this.#control;
    const point = nowUs < startUs || nowUs >= endUs ? null : this.#pointOf(on, name);
    // Skip repeats of a point at the same virtual time, because a trigger can identify only the first of them.
    if (point === null || point.lastUs === nowUs) return;
    point.lastUs = nowUs;
    if (point.own === null && nodes.includes(host)) point.own = this.#candidate(`${on} ${name}`);
    if (point.peer === null && this.#peers.has(host)) point.peer = this.#candidate(`peer of ${on} ${name}`);
    const share = (this.#faultsMean * (nowUs - startUs)) / (endUs - startUs) / this.#candidates.length;
    const isOwn = isDue(point.own, share) && nodes.includes(host);
    const target = isOwn ? host : isDue(point.peer, share) ? this.#peers.get(host) : undefined;
    if (target === undefined || this.#control.stateOf(target) !== "up") return;
    if (this.#added.length >= 2 * this.#faultsMean) return;
    // Monitors expect the records of one event to be complete, so only disk and message triggers interrupt an event.
    // `delayUs: 0` defers the fault until after the event.
    const delay = on === "disk" || on === "message" ? {} : { delayUs: 0 };
    const when = { on, name, target: host, count: 1, afterUs: nowUs, ...delay } as When;
    const candidate = (isOwn ? point.own : point.peer)!; // `isDue` has checked that it is not null.
    this.#hit(candidate, target, when);
    this.#rearm(candidate, share);
  }

  /**
   * Returns the number of aimed faults at each trigger point of this run. It counts only faults that were actually
   * injected.
   */
  coverage(): AimedCoverage {
    const { faults } = this.#nemesis.resolved();
    const points = Object.fromEntries(this.#candidates.map(({ label }) => [label, {} as Record<string, number>]));
    for (const { index, label, kind } of this.#added)
      if (faults[index]!.struck !== undefined) points[label]![kind] = (points[label]![kind] ?? 0) + 1;
    return { kinds: this.#kinds, points };
  }

  #pointOf(on: string, name: string): Point | null {
    let byName = this.#points.get(on);
    if (byName === undefined) {
      byName = new Map();
      this.#points.set(on, byName);
    }
    const known = byName.get(name);
    if (known !== undefined || byName.size >= POINTS_MAX) return known ?? null;
    const isAimed = this.#kinds.length > 0 && name !== "" && (on !== "disk" || DISK_POINTS.test(name));
    const point = isAimed ? { lastUs: -1, own: null, peer: null } : null;
    byName.set(name, point);
    return point;
  }

  #candidate(label: string): Candidate {
    const candidate = { label, hits: { ...this.#earlier[label] }, threshold: 0 };
    this.#rearm(candidate, 0);
    this.#candidates.push(candidate);
    return candidate;
  }

  /**
   * Adds a fault for the candidate to the plan. The fault kind is random, with a bias towards kinds with few hits.
   * Always taking the rarest kind would give the same kind to all runs that share the same earlier counts.
   */
  #hit({ label, hits }: Candidate, target: string, when: When): void {
    const draws = this.#kinds.map((each) => squared((hits[each] ?? 0) + 1) * this.#random.between(1, 1_000_000));
    const kind = this.#kinds[draws.indexOf(Math.min(...draws))]!;
    const forUs = this.#random.logarithmic(INTERRUPTION_US.min, INTERRUPTION_US.max);
    this.#added.push({ index: this.#nemesis.add(interrupt(kind, target, { when, forUs })), label, kind });
    hits[kind] = (hits[kind] ?? 0) + 1;
  }

  #rearm(candidate: Candidate, share: number): void {
    const fewest = Math.min(...this.#kinds.map((kind) => candidate.hits[kind] ?? 0));
    const weight = Math.min(WEIGHT_MAX, squared((this.#medianHits + 1) / (fewest + 1)));
    candidate.threshold = share + this.#random.below(1_000_000) / 1_000_000 / weight;
  }
}

function squared(value: number): number {
  return value * value;
}

function isDue(candidate: Candidate | null, share: number): boolean {
  return candidate !== null && candidate.threshold < share;
}
