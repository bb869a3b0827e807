/**
 * Removes the backends of departed nodes from the replicated map: nodes that have left the cluster, or that the
 * membership was told to forget. A node that returns finds its entries missing at its next poll, and publishes them
 * again.
 *
 * Every node sees the stale entries, but each write sends a key's whole value to all nodes. To avoid duplicate writes,
 * the nodes take turns in the order of their names, so usually only the first has anything to remove.
 */
import type { Knob } from "../kit/knob.ts";
import type { Host } from "../../sim/host.ts";
import { isClosed } from "../membership/kv/kv.ts";
import { writeOwned } from "../membership/kv/owner.ts";
import type { Membership } from "../membership/membership.ts";
import { BACKENDS_FIELD, backendsIn, VIP_PREFIX } from "./entries.ts";

export type SweeperParts = Pick<Membership, "kv" | "routes"> & {
  readonly host: Host;
  /** Returns the name of the node that published a map entry. */
  readonly nodeOf: (entry: string) => string;
  readonly hasLeft: (node: string) => boolean;
};

const POLLS_PER_TURN = 2;
/**
 * The maximum number of turns that a node waits before removing stale entries. It is capped because the nodes ahead of
 * it may run no directory.
 */
export const TURNS_MAX: Knob = { value: 25 };

export class Sweeper {
  readonly #parts: SweeperParts;
  /**
   * The nodes that were forgotten through this node. They are tracked here because an expired name has no membership
   * record that could mark it as left.
   */
  readonly #forgotten: Set<string> = new Set();
  /** The number of consecutive polls that have found entries to remove. */
  #polls = 0;
  #isWriting = false;

  constructor(parts: SweeperParts) {
    this.#parts = parts;
  }

  forget(node: string): void {
    this.#forgotten.add(node);
  }

  /** True if the node has left, or was forgotten and is unreachable, so that its map entries should be removed. */
  isGone(node: string): boolean {
    const { hasLeft, routes } = this.#parts;
    return hasLeft(node) || (this.#forgotten.has(node) && !routes.reachable(node));
  }

  poll(): void {
    const { host, kv, routes, nodeOf, hasLeft } = this.#parts;
    if (this.#isWriting || hasLeft(routes.self)) return;
    const stale = kv.keys(VIP_PREFIX).flatMap((key) => {
      const gone = backendsIn(kv.read(key).value).filter((entry) => this.isGone(nodeOf(entry)));
      return [...new Set(gone.map(nodeOf))].map((node) => ({ key, node }));
    });
    if (stale.length === 0) {
      this.#forgotten.clear();
      this.#polls = 0;
      return;
    }
    const turn = this.#forgotten.size > 0 ? 0 : Math.min(routes.reachableNodes().indexOf(routes.self), TURNS_MAX.value);
    if (this.#polls++ < turn * POLLS_PER_TURN) return;
    this.#isWriting = true;
    host.spawn("balancer.sweeper", async () => {
      // Ignore the results: the next poll repeats any write that was refused.
      for (const { key, node } of stale) {
        if (isClosed(kv) || !this.isGone(node)) continue;
        const members = backendsIn(kv.read(key).value).filter((entry) => nodeOf(entry) === node);
        await writeOwned(kv, key, node, [{ kind: "remove", field: BACKENDS_FIELD, members }]);
      }
      this.#isWriting = false;
    });
  }
}
