/** The faults of nemesis/kinds/servers.ts that are active in one boot of the host of `aws()`. */
import type { Host } from "../../sim/host.ts";

type Active = { readonly kind: string; readonly perMillion: number; readonly onEffect: () => void };

export class Faults {
  /** The kinds that some request has asked for. */
  readonly kinds: string[] = [];
  readonly host: Host;
  readonly #active: Set<Active> = new Set();

  constructor(host: Host) {
    this.host = host;
  }

  begin({ kind, perMillion }: Active, onEffect: () => void): () => void {
    const active = { kind, perMillion, onEffect };
    this.#active.add(active);
    return () => void this.#active.delete(active);
  }

  /** The fault of this kind that applies to the present request, if any. */
  draw(kind: string): Active | undefined {
    if (!this.kinds.includes(kind)) this.kinds.push(kind);
    return [...this.#active].find((each) => each.kind === kind && this.host.random.chance(each.perMillion));
  }

  /** Like `draw`, for a fault that has its effect at once. */
  strikes(kind: string): boolean {
    const fault = this.draw(kind);
    fault?.onEffect();
    return fault !== undefined;
  }

  /** The entry of a batch that fails, if any. */
  failingAmong<T>(entries: readonly T[]): T | undefined {
    return entries.length > 0 && this.strikes("aws-batch-entry") ? this.host.random.pick(entries) : undefined;
  }
}
