/**
 * The leader's management of a range's members: it tracks which members respond, replaces lost members, and drives
 * membership changes.
 *
 * A change begins and ends with a command, so the descriptor always lists every member of Raft's configuration. In
 * between, the current leader adds the learner, promotes it, and removes the old voter.
 */
import { isQuorum, membersOf } from "../raft/configuration.ts";
import { type Member, memberOf } from "./descriptor.ts";
import type { Leaseholder } from "./leaseholder.ts";
import { type Move, repairOf, type PlacementInput } from "./placement.ts";
import { type Change, underWayOf } from "./state.ts";

/**
 * A member that misses this many heartbeats counts as unresponsive: its node is asked to create the replica, and it
 * cannot receive the lease.
 */
const MISSED_HEARTBEATS = 3;

export class Members {
  readonly #holder: Leaseholder;
  /**
   * For each member, the number of ticks since its last message. Counting ticks keeps a pause of this node from making
   * other members look dead.
   */
  readonly #silentTicks: Map<number, number> = new Map();
  readonly #heard: Set<number> = new Set();
  readonly #gone: Set<number> = new Set();

  constructor(holder: Leaseholder) {
    this.#holder = holder;
  }

  get placementInput(): PlacementInput {
    const { state, context } = this.#holder;
    return { descriptor: state.descriptor, nodes: context.nodes, random: context.host.random };
  }

  get hasQuorum(): boolean {
    return isQuorum(this.#holder.raft.configuration, (member) => this.isResponsive(member));
  }

  heard(member: number): void {
    this.#silentTicks.set(member, 0);
    this.#heard.add(member);
  }

  noteGone(member: number): void {
    if (memberOf(this.#holder.state.descriptor, member) !== undefined) this.#gone.add(member);
  }

  isResponsive(member: number): boolean {
    const { raft, context } = this.#holder;
    if (member === raft.id) return true;
    return this.#heard.has(member) && this.#silentUs(member) <= MISSED_HEARTBEATS * context.raft.heartbeatUs;
  }

  tick(): void {
    const { state, context, raft } = this.#holder;
    const { descriptor, change } = state;
    for (const { id, node } of descriptor.members) {
      if (id === raft.id) continue;
      // Invite even a voter that is being removed: its replica may never have been created, and may be needed for the
      // quorum that removes it.
      const isWanted = id !== change?.remove || raft.configuration.voters.includes(id);
      if (isWanted && !this.isResponsive(id)) context.wire.send(node, { kind: "invite", descriptor, member: id });
      this.#silentTicks.set(id, (this.#silentTicks.get(id) ?? 0) + 1);
    }
    if (change !== null) this.#holder.job("members", () => this.#continue(change));
    else if (underWayOf(state) === null) this.#repair();
  }

  /**
   * Starts a replica move, and resolves to true if it began. An under-replicated range refuses, so that it is repaired
   * first.
   */
  async begin(move: Move): Promise<boolean> {
    const { state, context } = this.#holder;
    const present = state.descriptor.members.filter(({ id }) => !this.#gone.has(id));
    return present.length >= context.limits.replicas && this.#begin(move);
  }

  /** Starts transferring the lease to `member`, if that is a responsive voter. Returns false if no transfer began. */
  handOver(member: number): boolean {
    const { raft, state } = this.#holder;
    const isFit = raft.configuration.voters.includes(member) && member !== state.change?.remove;
    return member !== raft.id && isFit && this.isResponsive(member) && this.#holder.handOver(member);
  }

  async #begin(move: Move): Promise<boolean> {
    return underWayOf(this.#holder.state) === null && this.#holder.commit({ kind: "begin-change", ...move });
  }

  #silentUs(member: number): number {
    return (this.#silentTicks.get(member) ?? 0) * this.#holder.context.limits.tickUs;
  }

  #healthOf({ id }: Pick<Member, "id">): "up" | "dead" | "gone" {
    if (this.#gone.has(id)) return "gone";
    return this.#silentUs(id) > this.#holder.context.limits.deadUs ? "dead" : "up";
  }

  #repair(): void {
    const { limits, host } = this.#holder.context;
    const move = repairOf(this.placementInput, limits.replicas, (member) => this.#healthOf(member));
    if (move === null) return;
    const health = move.remove === 0 ? "missing" : this.#healthOf({ id: move.remove });
    this.#holder.job("members", async () => {
      if (await this.#begin(move)) host.mark(`ranges.repair-${health === "up" ? "unwanted" : health}`);
    });
  }

  /** Takes the next step of a membership change, once the previous Raft configuration change is applied. */
  async #continue({ add, remove }: Change): Promise<void> {
    const { raft, state, context } = this.#holder;
    const { configuration } = raft;
    if (configuration !== raft.appliedConfiguration) return;
    const isAdding = add !== 0 && !configuration.voters.includes(add);
    const isRemoving = membersOf(configuration).includes(remove);
    if (add !== 0 && this.#healthOf({ id: add }) !== "up" && (isAdding || isRemoving)) {
      if (await this.#holder.commit({ kind: "abort-change" })) context.host.mark("ranges.change-aborted");
    } else if (isAdding) {
      this.#admit(add);
    } else if (remove === raft.id) {
      configuration.voters.some((voter) => this.handOver(voter));
    } else if (isRemoving) {
      raft.changeMembers({ remove: [remove] });
    } else {
      const removed = memberOf(state.descriptor, remove);
      if (!(await this.#holder.commit({ kind: "end-change" })) || removed === undefined) return;
      context.host.mark("ranges.member-removed");
      context.wire.send(removed.node, { kind: "dismiss", range: state.descriptor.id, member: remove, fate: "removed" });
    }
  }

  #admit(member: number): void {
    const { raft, context } = this.#holder;
    if (!raft.configuration.learners.includes(member)) {
      if (raft.changeMembers({ add: [member] }) === null) context.host.mark("ranges.learner-added");
    } else if (raft.changeMembers({ promote: [member] }) === null) context.host.mark("ranges.learner-promoted");
  }
}
