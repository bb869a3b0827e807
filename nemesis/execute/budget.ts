/**
 * The harm budget: which nodes may suffer what, over a whole run.
 *
 * No replicated system survives lasting harm everywhere, so harm is charged by node: all classes together to at most
 * `lastingHarmMax` nodes. What no system can detect (a sync that lied, an older image) would make even a correct voter
 * break its word; before it strikes, the node is put in quarantine, so that it never votes, acks or counts again.
 * Protocol-aware recovery (Alagappan et al., FAST 2018) and TigerBeetle's fault atlas are where the idea comes from.
 */
import { assertInvariant } from "../../sim/invariant.ts";
import { type FaultKind, harmOf } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import { isSpared, type Spared } from "../reach.ts";

export type HarmOptions = {
  /** How many nodes may suffer permanent damage. With 0, such faults are never injected. */
  readonly lastingHarmMax: number;
  /** Undetectable fault kinds after which the system keeps the node out of quorums by itself. */
  readonly selfQuarantined: readonly FaultKind[];
  /** At most this many nodes down or paused at once by faults. */
  readonly downMax: number;
  /** Hosts that faults must not target. */
  readonly spared?: Spared | undefined;
};

export class HarmBudget {
  readonly #options: HarmOptions;
  readonly #harmed: Set<string> = new Set();

  constructor(options: HarmOptions) {
    this.#options = options;
  }

  /** Nodes charged so far, in the order they were harmed. */
  get harmed(): readonly string[] {
    return [...this.#harmed];
  }

  get downMax(): number {
    return this.#options.downMax;
  }

  spares(fault: Fault, host: string): boolean {
    return isSpared(this.#options.spared, fault.kind, host);
  }

  /** True when this fault could strike the node without exceeding the budget. */
  allows(fault: Fault, node: string): boolean {
    if (this.spares(fault, node)) return false;
    if (harmOf(fault) === "passing") return true;
    return this.#harmed.has(node) || this.#harmed.size < this.#options.lastingHarmMax;
  }

  needsQuarantine(fault: Fault): boolean {
    return harmOf(fault) === "undetectable" && !this.#options.selfQuarantined.includes(fault.kind);
  }

  /** Charges the nodes that the budget still covers and returns them. */
  charge(fault: Fault, nodes: readonly string[]): readonly string[] {
    return nodes.filter((node) => {
      if (!this.allows(fault, node)) return false;
      if (harmOf(fault) === "passing") return true;
      this.#harmed.add(node);
      assertInvariant(this.#harmed.size - 1 < this.#options.lastingHarmMax, "lasting harm stays within its budget");
      return true;
    });
  }
}
