/**
 * Aimed faults (docs/simulation/nemesis.md): every point that a run reaches is a candidate for a crash, a pause or
 * an isolation, of its own host or of that host's peer. Pairs of point and kind that earlier runs have hit least are
 * the most likely.
 *
 * A chosen fault joins the plan with a trigger for exactly this point, so the resolved plan reproduces the run by itself.
 */
import { z } from "zod";
import type { Control } from "../../sim/control.ts";
import type { Incarnation } from "../../sim/kernel.ts";
import type { Random } from "../../sim/random.ts";
import { INTERRUPTION_US, type Interruption, interrupt, interruptionsOf } from "../draw/chains.ts";
import type { GenerateOptions } from "../draw/stage.ts";
import type { Nemesis } from "./nemesis.ts";
import type { When } from "../plan.ts";

/** For each point, such as "disk sync" or "peer of disk sync", how many faults of each kind were injected there. */
export type PairHits = { readonly [point: string]: { readonly [kind: string]: number } };

/** The points that aimed runs reached, and the kinds that could be injected at each. Pairs without a hit are omitted. */
export type AimedCoverage = { readonly kinds: readonly string[]; readonly points: PairHits };

/** `earlier`: what the campaign has hit before this run. */
export type AimingOptions = { readonly random: Random; readonly options: GenerateOptions; readonly earlier: PairHits };

export const pairHitsSchema: z.ZodType<PairHits> = z.record(z.string(), z.record(z.string(), z.int().min(0)));

export const aimedCoverageSchema: z.ZodType = z.looseObject({ kinds: z.array(z.string()), points: pairHitsSchema });

/** One point with one of its two targets. It is hit once its share of the run's faults exceeds `threshold`. */
type Candidate = { readonly label: string; readonly hits: Record<string, number>; threshold: number };

type Point = { lastUs: number; own: Candidate | null; peer: Candidate | null };

/** The mean number of aimed faults in a run is drawn from this range, and scaled by the scenario's intensity. */
const FAULTS = { min: 2, max: 8 };
/** A pair is at most this many times as likely as one with the median number of hits. */
const WEIGHT_MAX = 16;
/** Names that contain a number would otherwise fill the memory and the store. */
const POINTS_MAX = 250;
/** Syncs, and the moment after each change. A crash around a read leaves the same disk as one of these. */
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
  /** By type and name; null for a point that is never aimed at. */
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

  /** Called at every point of the run, and adds a fault to the plan at some of them. */
  offer(on: string, name: string, incarnation: Incarnation | null, sender?: string | null): void {
    // A crash marks what it has damaged, on a host that can no longer be hit.
    if (incarnation === null || !incarnation.isAlive || on === "code") return;
    const { nodes, startUs, endUs } = this.#options;
    const host = incarnation.hostName;
    if (typeof sender === "string" && sender !== host && nodes.includes(sender)) this.#peers.set(host, sender);
    const { nowUs } = this.#control;
    const point = nowUs < startUs || nowUs >= endUs ? null : this.#pointOf(on, name);
    // A trigger can name only the first occurrence of an instant.
    if (point === null || point.lastUs === nowUs) return;
    point.lastUs = nowUs;
    if (point.own === null && nodes.includes(host)) point.own = this.#candidate(`${on} ${name}`);
    if (point.peer === null && this.#peers.has(host)) point.peer = this.#candidate(`peer of ${on} ${name}`);
    const share = (this.#faultsMean * (nowUs - startUs)) / (endUs - startUs) / this.#candidates.length;
    const isOwn = isDue(point.own, share) && nodes.includes(host);
    const target = isOwn ? host : isDue(point.peer, share) ? this.#peers.get(host) : undefined;
    if (target === undefined || this.#control.stateOf(target) !== "up") return;
    if (this.#added.length >= 2 * this.#faultsMean) return;
    // Monitors expect the records of one event to be complete, so only disk and message points interrupt an event.
    const delay = on === "disk" || on === "message" ? {} : { delayUs: 0 };
    const when = { on, name, target: host, count: 1, afterUs: nowUs, ...delay } as When;
    const candidate = (isOwn ? point.own : point.peer)!; // it is due
    this.#hit(candidate, target, when);
    this.#rearm(candidate, share);
  }

  /** Counts only the faults that were injected. */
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

  /** Prefers the kinds with few hits. Always taking the rarest would give a whole generation of runs the same kind. */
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
