/**
 * The active and passive views of one node. Every change creates new lists, so a list that was returned never changes.
 *
 * Invariants: the views are disjoint, exclude the node itself, have no duplicates, are sorted by code units, and have
 * at most `activeMax` and `passiveMax` entries.
 */
import type { HostRandom } from "../../../sim/host.ts";

export type ViewsOptions = { readonly self: string; readonly activeMax: number; readonly passiveMax: number };

export class Views {
  readonly #options: ViewsOptions;
  readonly #random: HostRandom;
  #active: readonly string[] = [];
  #passive: readonly string[] = [];
  #version = 0;
  /** Tests whether a peer has left the cluster. Such a peer is not added to the passive view. */
  isGone: (peer: string) => boolean = () => false;

  constructor(options: ViewsOptions, random: HostRandom) {
    this.#options = options;
    this.#random = random;
  }

  get active(): readonly string[] {
    return this.#active;
  }

  get passive(): readonly string[] {
    return this.#passive;
  }

  /** A counter that increases with every change of either view. */
  get version(): number {
    return this.#version;
  }

  get isFull(): boolean {
    return this.#active.length >= this.#options.activeMax;
  }

  has(peer: string): boolean {
    return this.#active.includes(peer);
  }

  /**
   * Moves the peer into the active view, in which the caller must have made room. Returns false for the node itself and
   * for an existing neighbour.
   */
  addActive(peer: string): boolean {
    if (peer === this.#options.self || this.has(peer)) return false;
    this.removePassive(peer);
    this.#active = insert(this.#active, peer);
    this.#version += 1;
    return true;
  }

  /** Moves a neighbour to the passive view, since it may return. Returns false if the peer was not a neighbour. */
  removeActive(peer: string): boolean {
    if (!this.has(peer)) return false;
    this.#active = this.#active.filter((other) => other !== peer);
    this.#version += 1;
    this.addPassive([peer]);
    return true;
  }

  /**
   * Adds the peers that are in neither view to the passive view. If it overflows, random entries are evicted, old or
   * new.
   */
  addPassive(peers: readonly string[]): void {
    const added = peers.filter(
      (peer) => peer !== this.#options.self && !this.has(peer) && !this.#passive.includes(peer) && !this.isGone(peer),
    );
    if (added.length === 0) return;
    const merged = [...new Set([...this.#passive, ...added])];
    while (merged.length > this.#options.passiveMax) merged.splice(this.#random.below(merged.length), 1);
    this.#passive = merged.sort(compare);
    this.#version += 1;
  }

  removePassive(peer: string): void {
    if (!this.#passive.includes(peer)) return;
    this.#passive = this.#passive.filter((other) => other !== peer);
    this.#version += 1;
  }

  /** Describes a broken invariant of the views, or returns null. */
  fault(): string | null {
    const { self, activeMax, passiveMax } = this.#options;
    if (this.#active.length > activeMax) return `${this.#active.length} active nodes, at most ${activeMax}`;
    if (this.#passive.length > passiveMax) return `${this.#passive.length} passive nodes, at most ${passiveMax}`;
    if (this.#active.includes(self) || this.#passive.includes(self)) return "the node is in its own view";
    const both = this.#active.find((peer) => this.#passive.includes(peer));
    if (both !== undefined) return `${both} is in both views`;
    return isSorted(this.#active) && isSorted(this.#passive) ? null : "a view is not sorted, or holds a node twice";
  }
}

export function compare(x: string, y: string): number {
  return x < y ? -1 : x > y ? 1 : 0;
}

/** Returns a sorted copy of the list with `value` added. */
export function insert(list: readonly string[], value: string): readonly string[] {
  return [...list, value].sort(compare);
}

function isSorted(list: readonly string[]): boolean {
  return list.every((value, i) => i === 0 || list[i - 1]! < value);
}
