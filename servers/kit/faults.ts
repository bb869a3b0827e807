/** The faults of nemesis/kinds/servers.ts that are active in one boot of a server, and hit its requests at a rate. */
import type { Host } from "../../sim/host.ts";

export type ActiveFault = { readonly kind: string; readonly perMillion: number; readonly onEffect: () => void };

/** A server offers it as `seedbedFaults`. */
export class Faults {
  /** The kinds that would have had an effect so far. */
  readonly kinds: string[] = [];
  readonly active: Set<ActiveFault> = new Set();
  readonly host: Host;
  readonly #onBegin: (fault: ActiveFault) => void;

  constructor(host: Host, onBegin: (fault: ActiveFault) => void = () => {}) {
    this.host = host;
    this.#onBegin = onBegin;
  }

  /** Returns what heals the fault. */
  begin({ kind, perMillion }: ActiveFault, onEffect: () => void): () => void {
    const fault = { kind, perMillion, onEffect };
    this.active.add(fault);
    this.#onBegin(fault);
    return () => void this.active.delete(fault);
  }

  offer(kind: string): void {
    if (!this.kinds.includes(kind)) this.kinds.push(kind);
  }

  /** The fault of one of these kinds that applies to the present request, if any. */
  draw(...kinds: string[]): ActiveFault | undefined {
    return [...this.active].find(({ kind, perMillion }) => kinds.includes(kind) && this.host.random.chance(perMillion));
  }

  /** Offers and draws a fault that has its effect at once. */
  strikes(kind: string): boolean {
    this.offer(kind);
    const fault = this.draw(kind);
    fault?.onEffect();
    return fault !== undefined;
  }

  /** The entry of a batch that a fault of this kind hits, if any. */
  failingAmong<T>(kind: string, entries: readonly T[]): T | undefined {
    return entries.length > 0 && this.strikes(kind) ? this.host.random.pick(entries) : undefined;
  }
}
