/**
 * The duties of a range's Raft leader during one term. It completes any split, merge or membership change that the
 * replicated state shows as unfinished.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { RaftNode } from "../raft/node.ts";
import type { NodeContext } from "./context.ts";
import { memberOn } from "./descriptor.ts";
import { RetryError } from "./errors.ts";
import { Leaseholder } from "./leaseholder.ts";
import { Members } from "./members.ts";
import { isUsable, placeOf } from "./placement.ts";
import { type ControlRequest, type ControlResponse, METADATA } from "./protocols.ts";
import { Reshaping } from "./reshaping.ts";
import type { RangeState } from "./state.ts";

/** The interface through which a range's leader queries and removes replicas on its own node. */
export type LocalReplicas = {
  /** True if this node has seen that the range's Raft group has elected a leader. */
  isFounded(range: number): boolean;
  dismiss(range: number, member: number, fate: "removed" | "retired"): void;
};

export class Leader {
  readonly holder: Leaseholder;
  readonly members: Members;
  readonly #reshaping: Reshaping;
  readonly #localReplicas: LocalReplicas;
  /** The revision of the descriptor last published to the metadata range in this term, or 0. */
  #published = 0;

  constructor(context: NodeContext, state: RangeState, raft: RaftNode, localReplicas: LocalReplicas) {
    this.holder = new Leaseholder({ context, state, raft, control: (request, key) => this.#control(request, key) });
    this.members = new Members(this.holder);
    this.#reshaping = new Reshaping(this.holder);
    this.#localReplicas = localReplicas;
  }

  tick(): void {
    const { holder } = this;
    const { descriptor, child, freeze } = holder.state;
    holder.advance();
    if (descriptor.revision !== this.#published) holder.job("publish", () => this.#publish());
    if (freeze !== null) holder.job("merge", () => this.#finishMerge());
    if (child !== null && this.#localReplicas.isFounded(child.descriptor.id))
      holder.job("founded", () => holder.commit({ kind: "founded" }));
    if (holder.context.engine !== null) holder.expireResults();
    this.members.tick();
    if (holder.dispatcher !== null) this.#reshaping.tick(holder.dispatcher.load);
    holder.dispatcher?.tick();
  }

  async #publish(): Promise<void> {
    const { descriptor, child } = this.holder.state;
    const descriptors = child === null ? [descriptor] : [descriptor, child.descriptor];
    await this.holder.context.router.send(METADATA, "", { kind: "publish", descriptors });
    this.#published = descriptor.revision;
  }

  async #finishMerge(): Promise<void> {
    if (!(await this.#reshaping.finishMerge())) return;
    const { state, context, raft } = this.holder;
    const { id: range, members } = state.descriptor;
    for (const { id: member, node } of members)
      if (member !== raft.id) context.wire.send(node, { kind: "dismiss", range, member, fate: "retired" });
    this.#localReplicas.dismiss(range, raft.id, "retired");
  }

  async #control(request: ControlRequest, key: Bytes): Promise<ControlResponse> {
    const { state, dispatcher, raft } = this.holder;
    if (request.kind === "voters") {
      const voters = state.descriptor.members.filter(({ id }) => raft.appliedConfiguration.voters.includes(id));
      return { kind: "voters", nodes: voters.map(({ node }) => node) };
    }
    if (request.kind !== "describe")
      return { kind: "verdict", verdict: (await this.#decide(request, key)) ? "yes" : "no" };
    const isQuiet = dispatcher?.load.isQuiet ?? false;
    return { kind: "description", descriptor: state.descriptor, bytes: state.rows.bytes, isQuiet };
  }

  /**
   * Executes an administrative request, and returns whether it is granted. Each request names a goal, so a retry after
   * the goal is reached also returns true.
   */
  async #decide(request: Exclude<ControlRequest, { kind: "describe" | "voters" }>, key: Bytes): Promise<boolean> {
    // Wait for a valid lease, so that the state is current. A merge offer needs no lease: it is decided by generations,
    // which is correct even on stale state.
    if (request.kind !== "absorb") await this.holder.dispatcher?.confirm();
    const { descriptor } = this.holder.state;
    switch (request.kind) {
      case "split": {
        const boundary = this.#reshaping.boundaryOf(key);
        return boundary === descriptor.start || this.#reshaping.split(boundary);
      }
      case "merge":
        if (key !== descriptor.start) return true;
        if (await this.#reshaping.merge(false)) throw new RetryError("The merge has begun.");
        return false;
      case "absorb":
        return this.#reshaping.absorb(request.state);
      case "move":
        return this.#move(request.from, request.to);
      case "transfer": {
        const member = memberOn(descriptor, request.to)?.id ?? 0;
        if (this.members.handOver(member)) throw new RetryError("The transfer has begun.");
        return member === this.holder.raft.id;
      }
    }
  }

  async #move(from: string, to: string): Promise<boolean> {
    const { state, context } = this.holder;
    const old = memberOn(state.descriptor, from);
    const added = memberOn(state.descriptor, to);
    if (added !== undefined)
      return old === undefined || (state.change?.add === added.id && state.change.remove === old.id);
    const target = context.nodes.find((node) => node.name === to && isUsable(node));
    return old !== undefined && target !== undefined && this.members.begin({ add: placeOf(target), remove: old.id });
  }
}
