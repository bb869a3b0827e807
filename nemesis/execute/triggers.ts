/**
 * Triggers: faults that wait for a point of the run (a disk operation, a message, a mark, a state) instead of a time.
 *
 * Points are offered in the middle of events, and most of them interest nobody: one lookup decides that.
 */
import type { Incarnation } from "../../sim/kernel.ts";
import type { StrikePoint, When } from "../plan.ts";

export type TriggerPoint = NonNullable<StrikePoint["at"]>;

type Watcher = {
  readonly when: When;
  /** The exact point, when the plan says where it struck before. */
  readonly at: TriggerPoint | null;
  readonly matches: (host: string) => boolean;
  readonly fire: (at: TriggerPoint, sender: string | null) => void;
  seen: number;
};

type WatchedPoint = {
  watchers: Watcher[];
  isReached: boolean;
  /** How many points of this name each incarnation has had. */
  readonly ordinals: Map<Incarnation, number>;
};

export class Triggers {
  /** By sort and name. For each sort that a trigger waits for, it also has every point that was reached. */
  readonly #watched: Map<string, Map<string, WatchedPoint>> = new Map();
  // A fault that strikes at a point makes points of its own (a power loss marks what it tore): they count for nobody.
  #isFiring = false;

  get isFiring(): boolean {
    return this.#isFiring;
  }

  get isEmpty(): boolean {
    return this.#watched.size === 0;
  }

  /** Returns what tells how many points have counted for this trigger. */
  add(when: When, at: TriggerPoint | null, matches: (host: string) => boolean, fire: Watcher["fire"]): () => number {
    const byName = this.#watched.get(when.on) ?? new Map<string, WatchedPoint>();
    this.#watched.set(when.on, byName);
    const watched = byName.get(when.name) ?? addPoint(byName, when.name);
    const watcher: Watcher = { when, at, matches, fire, seen: 0 };
    watched.watchers.push(watcher);
    return () => watcher.seen;
  }

  /** The names of the points of this sort that were reached since the triggers were set. */
  reached(on: When["on"]): readonly string[] {
    return [...(this.#watched.get(on) ?? [])].flatMap(([name, { isReached }]) => (isReached ? [name] : [])).sort();
  }

  /**
   * Offers a message of this `type` again under its other name. Only triggers see that name, so it changes no drawn plan.
   * `read` parses the message, and is called only if a trigger waits for another name.
   */
  offerNamed(
    type: string,
    read: (() => string | undefined) | null | undefined,
    incarnation: Incarnation | null,
    nowUs: number,
    sender?: string | null,
  ): void {
    if (!read || !incarnation?.isAlive) return;
    const isAwaited = [...(this.#watched.get("message") ?? [])].some(
      ([name, { watchers }]) => name !== type && watchers.length > 0,
    );
    const name = isAwaited ? (read() ?? type) : type;
    if (name !== type) this.offer("message", name, incarnation, nowUs, sender);
  }

  offer(on: string, name: string, incarnation: Incarnation | null, nowUs: number, sender: string | null = null): void {
    const byName = this.#watched.get(on);
    if (byName === undefined) return;
    const watched = byName.get(name) ?? addPoint(byName, name);
    watched.isReached = true;
    if (watched.watchers.length > 0 && incarnation !== null && !this.#isFiring)
      this.#count(watched, incarnation, nowUs, sender);
  }

  #count(watched: WatchedPoint, incarnation: Incarnation, nowUs: number, sender: string | null): void {
    const ordinal = (watched.ordinals.get(incarnation) ?? 0) + 1;
    watched.ordinals.set(incarnation, ordinal);
    const at = { host: incarnation.hostName, incarnation: incarnation.number, ordinal };
    const fired = watched.watchers.filter((watcher) => isHit(watcher, at, nowUs));
    if (fired.length === 0) return;
    watched.watchers = watched.watchers.filter((watcher) => !fired.includes(watcher));
    this.#isFiring = true;
    try {
      for (const watcher of fired) watcher.fire(at, sender);
    } finally {
      this.#isFiring = false;
    }
  }
}

/** The same trigger from another time on. One that expires waits as long as before. */
export function movedTo(when: When, afterUs: number): When {
  const { beforeUs, afterUs: formerUs = 0 } = when;
  return { ...when, afterUs, ...(beforeUs !== undefined && { beforeUs: beforeUs + afterUs - formerUs }) };
}

function addPoint(byName: Map<string, WatchedPoint>, name: string): WatchedPoint {
  const point: WatchedPoint = { watchers: [], isReached: false, ordinals: new Map() };
  byName.set(name, point);
  return point;
}

function isHit(watcher: Watcher, at: TriggerPoint, nowUs: number): boolean {
  if (watcher.at !== null) {
    const { host, incarnation, ordinal } = watcher.at;
    return host === at.host && incarnation === at.incarnation && ordinal === at.ordinal;
  }
  const { afterUs = 0, beforeUs = Number.POSITIVE_INFINITY } = watcher.when;
  if (nowUs < afterUs || nowUs >= beforeUs || !watcher.matches(at.host)) return false;
  watcher.seen++;
  return watcher.seen === watcher.when.count;
}
