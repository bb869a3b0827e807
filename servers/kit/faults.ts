/**
 * Tracks the server faults (nemesis/kinds/servers.ts) that are active in one boot of a server. Each affects a random
 * fraction of the requests.
 */
import type { Host } from "../../sim/host.ts";

export type ActiveFault = { readonly kind: string; readonly perMillion: number; readonly onEffect: () => void };

/** The active faults of a server. The server exposes this object to the nemesis as `seedbedFaults` on its handle. */
export class Faults {
  /** The fault kinds that could have affected one of the requests served so far. */
  readonly kinds: string[] = [];
  readonly active: Set<ActiveFault> = new Set();
  readonly host: Host;
  readonly #onBegin: (fault: ActiveFault) => void;

  constructor(host: Host, onBegin: (fault: ActiveFault) => void = () => {}) {
    this.host = host;
    this.#onBegin = onBegin;
  }

  /** Activates a fault, and returns a function that heals it. */
  begin({ kind, perMillion }: ActiveFault, onEffect: () => void): () => void {
    const fault = { kind, perMillion, onEffect };
    this.active.add(fault);
    this.#onBegin(fault);
    return () => void this.active.delete(fault);
  }

  offer(kind: string): void {
    if (!this.kinds.includes(kind)) this.kinds.push(kind);
  }

  /**
   * Decides at random whether an active fault of one of these kinds affects the current request, and returns that
   * fault.
   */
  draw(...kinds: string[]): ActiveFault | undefined {
    return [...this.active].find(({ kind, perMillion }) => kinds.includes(kind) && this.host.random.chance(perMillion));
  }

  /**
   * Decides at random whether a fault of this kind affects the current request. If so, records the effect and returns
   * true.
   */
  fires(kind: string): boolean {
    this.offer(kind);
    const fault = this.draw(kind);
    fault?.onEffect();
    return fault !== undefined;
  }

  /** Returns the entry of a batch that a fault of this kind makes fail, or undefined if no fault fires. */
  failingAmong<T>(kind: string, entries: readonly T[]): T | undefined {
    return entries.length > 0 && this.fires(kind) ? this.host.random.pick(entries) : undefined;
  }
}
