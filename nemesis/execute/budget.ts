/**
 * The fault budget, which limits how many nodes may be permanently damaged in a run, or down at once.
 *
 * No replicated system survives permanent damage on every node, so all classes of damage together may affect at most
 * `lastingHarmMax` nodes. Undetectable damage (a sync that falsely reported success, a rolled-back disk) would make
 * even a correct voter break its promises. Before such a fault, the node is therefore quarantined, so that it never
 * votes or acknowledges again. The idea comes from protocol-aware recovery (Alagappan et al., FAST 2018) and
 * TigerBeetle's fault atlas.
 */
import { assertInvariant } from "../../sim/invariant.ts";
import { type FaultKind, harmOf } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import { isSpared, type Spared } from "../reach.ts";

export type BudgetOptions = {
  /** How many nodes may suffer permanent damage. With 0, such faults are never injected. */
  readonly lastingHarmMax: number;
  /**
   * The kinds of undetectable damage after which the system itself keeps the node out of quorums, so that the nemesis
   * need not quarantine it.
   */
  readonly selfQuarantined: readonly FaultKind[];
  /** Maximum number of nodes that faults may have down or paused at the same time. */
  readonly downMax: number;
  /** Hosts that faults must not target. */
  readonly spared?: Spared | undefined;
};

export class FaultBudget {
  readonly #options: BudgetOptions;
  readonly #damaged: Set<string> = new Set();

  constructor(options: BudgetOptions) {
    this.#options = options;
  }

  /** The nodes that have suffered permanent damage so far, in the order of their first damage. */
  get damaged(): readonly string[] {
    return [...this.#damaged];
  }

  get downMax(): number {
    return this.#options.downMax;
  }

  spares(fault: Fault, host: string): boolean {
    return isSpared(this.#options.spared, fault.kind, host);
  }

  /**
   * True if the fault may be injected on this node: the node is not spared, and the limit on permanently damaged nodes
   * would not be exceeded.
   */
  allows(fault: Fault, node: string): boolean {
    if (this.spares(fault, node)) return false;
    if (harmOf(fault) === "passing") return true;
    return this.#damaged.has(node) || this.#damaged.size < this.#options.lastingHarmMax;
  }

  needsQuarantine(fault: Fault): boolean {
    return harmOf(fault) === "undetectable" && !this.#options.selfQuarantined.includes(fault.kind);
  }

  /**
   * Returns those of `nodes` on which the budget allows the fault. If the fault causes permanent damage, records them
   * as damaged.
   */
  charge(fault: Fault, nodes: readonly string[]): readonly string[] {
    return nodes.filter((node) => {
      if (!this.allows(fault, node)) return false;
      if (harmOf(fault) === "passing") return true;
      this.#damaged.add(node);
      assertInvariant(this.#damaged.size - 1 < this.#options.lastingHarmMax, "lasting harm stays within its budget");
      return true;
    });
  }
}
