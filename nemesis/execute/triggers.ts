/**
 * Fires the triggers of faults that wait for a point of the run (a disk operation, a message, a mark, a state) instead
 * of a time.
 *
 * Points are reported in the middle of events, and no trigger waits for most of them, so that case must be cheap.
 */
import type { Incarnation } from "../../sim/kernel.ts";
import type { StrikePoint, When } from "../plan.ts";

export type TriggerPoint = NonNullable<StrikePoint["at"]>;

type Watcher = {
  readonly when: When;
  /** The exact occurrence at which the fault was injected before, if a resolved plan records it. Otherwise null. */
  readonly at: TriggerPoint | null;
  readonly matches: (host: string) => boolean;
  readonly fire: (at: TriggerPoint, sender: string | null) => void;
  seen: number;
};

type WatchedPoint = {
  watchers: Watcher[];
  isReached: boolean;
  /** How often this point has occurred in each incarnation (boot) of a host. */
  readonly ordinals: Map<Incarnation, number>;
};

export class Triggers {
  /**
   * The trigger points by type and name. For each type that some trigger waits for, it also holds every point that was
   * reached.
   */
  readonly #watched: Map<string, Map<string, WatchedPoint>> = new Map();
  // True while a trigger's fault is being injected. The injection can report points itself (a power loss marks what it
  // tore), and those must not count towards any trigger.
  #isFiring = false;

  get isFiring(): boolean {
    return this.#isFiring;
  }

  get isEmpty(): boolean {
    return this.#watched.size === 0;
  }

  /** Registers a trigger. Returns a function that reports how many points have counted towards it. */
  add(when: When, at: TriggerPoint | null, matches: (host: string) => boolean, fire: Watcher["fire"]): () => number {
    const byName = this.#watched.get(when.on) ?? new Map<string, WatchedPoint>();
    this.#watched.set(when.on, byName);
    const watched = byName.get(when.name) ?? addPoint(byName, when.name);
    const watcher: Watcher = { when, at, matches, fire, seen: 0 };
    watched.watchers.push(watcher);
    return () => watcher.seen;
  }

  /**
   * Returns the sorted names of the points of this type that were reached since the first trigger for that type was
   * registered.
   */
  reached(on: When["on"]): readonly string[] {
    return [...(this.#watched.get(on) ?? [])].flatMap(([name, { isReached }]) => (isReached ? [name] : [])).sort();
  }

  /**
   * Reports a message of this `type` to the triggers a second time, under its alternative name (such as a field of its
   * payload). Only triggers see that name, so it does not change generated plans. `read` parses the message for the
   * name, and is called only if a trigger waits for a name other than `type`.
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

/**
 * Returns the trigger moved to start at `afterUs`. If the trigger has an expiry time, that moves by the same amount.
 */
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
