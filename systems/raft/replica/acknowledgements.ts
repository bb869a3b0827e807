/**
 * Detects that a member has lost log entries that it has acknowledged, as when its folder is replaced by an older copy.
 * Such a member could elect a leader that lacks committed entries, so it must leave the group.
 *
 * Each member remembers, in memory, up to which index its peers have stored committed entries. No correct log ever ends
 * below that index. A leader knows the index of each follower, and repeats it in every heartbeat. It also reports its
 * own index to the followers. A member that starts asks its peers which index they remember for it.
 */
import type { Host, Timer } from "../../../sim/host.ts";
import type { Message, NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import type { Machine } from "./machine.ts";
import type { Settings } from "./options.ts";
import type { Port, StoredNote } from "./port.ts";

type Owner = {
  readonly node: RaftNode | null;
  readonly problem: string | null;
  readonly machine: Pick<Machine<unknown, unknown>, "roster">;
  readonly group: { readonly port: Pick<Port, "sendNote">; nameOf(id: NodeId): string | undefined };
  /** Called from a synchronous handler if this member has lost entries. It must stop the node at once. */
  onOlderCopy(reason: string): void;
};

export class Acknowledgements {
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #owner: Owner;
  /** For each peer, the highest committed index that it is known to have stored. */
  readonly #indexes: Map<NodeId, number> = new Map();
  /**
   * The state of the startup check for lost entries. `replies` has the peers that have reported the index that they
   * remember for this member. `untilUs` ends the wait for the other peers, and is set at the first request, because
   * reading the log may take long. Null once the member has caught up with a leader, and for a new disk.
   */
  #inquiry: { readonly replies: Set<NodeId>; untilUs: number } | null = null;
  #repetition: Timer | null = null;
  #reportedIndex = 0;
  #nextUs = 0;

  constructor(host: Host, settings: Settings, owner: Owner) {
    this.#host = host;
    this.#settings = settings;
    this.#owner = owner;
  }

  /** Starts asking the peers which index this member has acknowledged. Call it after opening an existing folder. */
  inquire(): void {
    this.#inquiry = { replies: new Set(), untilUs: Infinity };
  }

  onSent(message: Message): void {
    if (message.kind === "heartbeat") this.#remember(message.to, message.commit);
  }

  /**
   * Returns false if a received Raft message must be dropped. A heartbeat is dropped if it shows that this member has
   * lost entries that it acknowledged, and the loss is reported. A request for a vote is dropped while this member
   * waits for its peers to confirm that it has lost no entries.
   */
  admits(message: Message): boolean {
    const { node } = this.#owner;
    if (node === null || message.to !== node.id) return true;
    if (message.kind === "vote" || message.kind === "pre-vote") return !this.#isAwaitingReplies(node);
    if (message.kind !== "heartbeat" || message.commit === 0) return true;
    // Check that this member still has the heartbeat's term and commit index. An intact disk has both, because a leader
    // sends a commit index only up to what this member has acknowledged in the leader's term.
    const isWhole = message.term <= node.term && message.commit <= node.lastEntry.index;
    if (!isWhole) this.#reportLoss(message.from, message.commit);
    return isWhole;
  }

  onNote({ name, id, index, to, toIndex, wantsReply }: StoredNote): void {
    const { node, group } = this.#owner;
    if (node === null || group.nameOf(id) !== name) return;
    this.#remember(id, index);
    if (wantsReply) this.#send(node, { name, id }, false);
    if (to !== node.id) return;
    this.#inquiry?.replies.add(id);
    if (toIndex > node.lastEntry.index) this.#reportLoss(id, toIndex);
  }

  /**
   * Sends the due messages about stored indexes: a leader's report, or a starting member's request. Call it after each
   * input of the Raft node.
   */
  follow(node: RaftNode): void {
    if (node.leader !== 0 && node.appliedTerm === node.term) this.#inquiry = null;
    const inquiry = this.#inquiry;
    if (inquiry === null && !(node.isLeader && storedIndexOf(node) > this.#reportedIndex)) return;
    const nowUs = this.#host.clock.monotonicUs();
    if (nowUs < this.#nextUs) return;
    const { heartbeatUs, electionTimeoutUsMin } = this.#settings.raft;
    this.#nextUs = nowUs + (inquiry === null ? electionTimeoutUsMin : heartbeatUs);
    if (inquiry === null) this.#reportedIndex = storedIndexOf(node);
    else inquiry.untilUs = Math.min(inquiry.untilUs, nowUs + electionTimeoutUsMin);
    for (const seat of this.#owner.machine.roster.seats)
      if (!seat.isLeaving && inquiry?.replies.has(seat.id) !== true) this.#send(node, seat, inquiry !== null);
    // Repeat the request on a timer. A request is dropped if the connection is not open yet, and without a leader no
    // other input would trigger a new request before the election timeout.
    this.#repetition?.cancel();
    if (this.#isAwaitingReplies(node))
      this.#repetition = this.#host.timers.after(heartbeatUs, () => this.#askAgain(node));
  }

  #askAgain(node: RaftNode): void {
    if (this.#owner.node !== node || this.#owner.problem !== null) return;
    this.#nextUs = 0;
    this.follow(node);
  }

  /** True while this member waits for its peers to confirm that it has lost no entries. It grants no vote meanwhile. */
  #isAwaitingReplies(node: RaftNode): boolean {
    const inquiry = this.#inquiry;
    if (inquiry === null || this.#host.clock.monotonicUs() >= inquiry.untilUs) return false;
    return node.configuration.voters.some((id) => id !== node.id && !inquiry.replies.has(id));
  }

  #remember(id: NodeId, index: number): void {
    if (index > (this.#indexes.get(id) ?? 0)) this.#indexes.set(id, index);
  }

  #send(node: RaftNode, { name, id: to }: { readonly name: string; readonly id: NodeId }, wantsReply: boolean): void {
    const own = { name: this.#host.name, id: node.id, index: storedIndexOf(node) };
    const toIndex = this.#indexes.get(to) ?? 0;
    this.#owner.group.port.sendNote(name, { kind: "stored", ...own, to, toIndex, wantsReply });
  }

  #reportLoss(witness: NodeId, index: number): void {
    const name = this.#owner.group.nameOf(witness);
    this.#owner.onOlderCopy(`${name} knows that it had stored the log up to index ${index}.`);
  }
}

function storedIndexOf({ commit, durableIndex }: RaftNode): number {
  return Math.min(commit, durableIndex);
}
