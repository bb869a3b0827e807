/** A node's periodic work: the ticks of its ranges, its reports, rebalancing, and the removal of stale replicas. */
import type { NodeContext } from "./context.ts";
import { fateOf } from "./descriptor.ts";
import { ignoreExpected } from "./errors.ts";
import type { Leader } from "./leader.ts";
import { leaseTargetOf, replicaMoveOf } from "./placement.ts";
import { METADATA } from "./protocols.ts";
import { REGISTRY_PATH, type Registry } from "./registry.ts";
import type { Replica } from "./replica.ts";
import { underWayOf } from "./state.ts";
import type { Store } from "./store.ts";

/**
 * The chance that a node rebalances after a report. All nodes decide from the same counts, so they would overshoot
 * together if each acted every time.
 */
const BALANCE_PER_MILLION = 500_000;
/**
 * Time without contact to a range's leader after which the node reports a problem. It is longer than an election, a
 * lease change or the removal of a stale replica.
 */
const CUT_OFF_US = 10_000_000;

export class Maintenance {
  readonly #context: NodeContext;
  readonly #store: Store;
  readonly #registry: Registry;
  /** The replicas that had no contact with a leader or a quorum at the node's last report. */
  #isolated: readonly Replica[] = [];
  /**
   * How long each replica has had no contact with a leader or a quorum. It is counted in ticks, so that a pause of this
   * node does not count.
   */
  readonly #cutOffUs: WeakMap<Replica, number> = new WeakMap();
  /** Time since the metadata range last responded to this node's report. */
  #unansweredUs = 0;

  constructor(context: NodeContext, store: Store, registry: Registry) {
    this.#context = context;
    this.#store = store;
    this.#registry = registry;
  }

  get problem(): string | null {
    const replicas = [...this.#store.replicas.values()];
    const damaged = replicas.find(({ damage }) => damage !== null);
    if (damaged !== undefined) {
      const advice =
        this.#registry.peers.length > 1 ? "The other members must replace it." : "No other node has a copy.";
      return `The replica in ${damaged.folder} is damaged: ${damaged.damage} ${advice}`;
    }
    if (replicas.length === 0 && !this.#context.router.knowsOthersThan(this.#context.name))
      return `${REGISTRY_PATH} is missing or damaged, or lists no replica, and no other node is known.`;
    const cutOff = replicas.find((replica) => (this.#cutOffUs.get(replica) ?? 0) >= CUT_OFF_US);
    if (cutOff !== undefined) return `Range ${cutOff.range} has no leader that this node can reach.`;
    return this.#unansweredUs >= CUT_OFF_US + this.#context.limits.reportUs
      ? "The metadata range does not answer."
      : null;
  }

  start(): void {
    const { host, limits, isSole } = this.#context;
    this.#tick();
    if (isSole) return;
    host.spawn("reports", async () => {
      for (;;) {
        for (const replica of this.#store.replicas.values()) replica.inviteVoters();
        await this.#report().catch(ignoreExpected);
        await host.timers.sleep(host.random.between(Math.ceil(limits.reportUs * 0.75), limits.reportUs));
      }
    });
  }

  #tick(): void {
    const { host, limits, isSole } = this.#context;
    host.timers.after(limits.tickUs, () => this.#tick());
    this.#context.engine?.tick();
    if (!isSole) this.#unansweredUs += limits.tickUs;
    for (const replica of this.#store.replicas.values()) {
      replica.followRaft();
      replica.leader?.tick();
      this.#cutOffUs.set(replica, replica.hasLeaderContact ? 0 : (this.#cutOffUs.get(replica) ?? 0) + limits.tickUs);
      if (replica.state?.child != null) void this.#store.found(replica.state.child);
    }
  }

  #leaders(): Leader[] {
    return [...this.#store.replicas.values()].flatMap(({ leader }) => leader ?? []);
  }

  async #report(): Promise<void> {
    const context = this.#context;
    const { name, router, limits, host } = context;
    const registry = this.#registry;
    const report = { kind: "report", name, store: registry.store, leases: this.#leaders().length } as const;
    const { response } = await router.send(METADATA, "", report);
    if (response.kind !== "nodes") return;
    this.#unansweredUs = 0;
    context.nodes = response.nodes;
    const peers = response.nodes.map((node) => node.name);
    if (peers.join() !== registry.peers.join()) {
      for (const peer of peers) router.learnNode(peer);
      registry.peers = peers;
      void registry.save();
    }
    if (limits.isBalancing && response.isComplete && host.random.chance(BALANCE_PER_MILLION)) this.#balance();
    await this.#removeStale();
  }

  /** Rebalances the ranges that this node leads: starts at most one replica move and one lease transfer. */
  #balance(): void {
    const { host, name } = this.#context;
    const leaders = this.#leaders();
    const first = host.random.below(Math.max(1, leaders.length));
    const idle = [...leaders.slice(first), ...leaders.slice(0, first)].filter(
      ({ holder }) => holder.dispatcher !== null && underWayOf(holder.state) === null,
    );
    const moved = idle.find(({ holder, members }) => {
      const move = replicaMoveOf(members.placementInput);
      if (move !== null) holder.job("members", () => members.begin(move));
      return move !== null;
    });
    if (moved !== undefined) host.mark("ranges.replica-balanced");
    for (const leader of idle) {
      const target = leader === moved ? null : leaseTargetOf(leader.members.placementInput, name, leaders.length);
      if (target === null || !leader.members.handOver(target.id)) continue;
      host.mark("ranges.lease-balanced");
      return;
    }
  }

  /**
   * Destroys replicas that were removed from their range, or whose range was merged, but that missed the notification.
   * A replica that stays isolated over two reports is checked against the metadata range.
   */
  async #removeStale(): Promise<void> {
    const before = this.#isolated;
    this.#isolated = [...this.#store.replicas.values()].filter(({ hasLeaderContact }) => !hasLeaderContact);
    const suspects = this.#isolated.filter((replica) => before.includes(replica));
    const check = async ({ range, member, joined }: Replica): Promise<void> => {
      const current = await this.#context.router.lookUp(joined.start).catch(ignoreExpected);
      const fate = current === undefined ? null : fateOf(joined, member, current);
      if (fate === null) return;
      this.#context.host.mark("ranges.stale-replica-found");
      this.#store.dismiss(range, member, fate);
    };
    await Promise.all(suspects.map(check));
  }
}
