/**
 * One replica of one range on this node: a Raft node that runs on a nested host and uses the node's socket.
 *
 * An overview of the protocol:
 * - Routing (router.ts). Range 1 holds the other ranges' descriptors and the list of nodes. Each range checks a request
 *   against its own bounds, so a stale route costs only a redirect.
 * - Leases (leaseholder.ts). The Raft leader commits a lease, an interval of hybrid-clock time. A successor starts
 *   after the expiration, or at once after a release. A command takes effect only under the lease and the bounds for
 *   which it was proposed.
 * - Retries (results.ts). After a split or a merge, a write's stored result is in the range that now has the key.
 * - Splits and merges (reshaping.ts). One command divides a range. The left half keeps the right half's initial state
 *   until the new Raft group has elected a leader. One command merges a frozen range into its left neighbour. If the
 *   neighbour has split or merged meanwhile, the frozen range thaws (resumes service).
 * - Moves (members.ts, placement.ts). The leader replaces members that are dead, wiped or leaving, and balances the
 *   numbers of replicas and leases.
 *
 * Every unfinished operation is recorded in the range's replicated state, so the next leader completes it.
 */
import type { ReplicaView } from "../../checkers/ranges/record.ts";
import type { Address } from "../../sim/host.ts";
import { type NestedHost, nestHost } from "../kit/nested-host.ts";
import type { Message } from "../raft/message.ts";
import { type RaftNode, startRaftNode } from "../raft/node.ts";
import type { NodeContext } from "./context.ts";
import { type Descriptor, memberOf } from "./descriptor.ts";
import { StoredMachine } from "./engine/stored-machine.ts";
import { Leader, type LocalReplicas } from "./leader.ts";
import { RangeMachine } from "./machine.ts";
import type { Holding } from "./registry.ts";
import { type RangeState, underWayOf } from "./state.ts";

/**
 * The Raft term of a new group's initial state. An entry with a later term proves that the group has elected a leader.
 */
export const FIRST_TERM = 1;

export class Replica {
  readonly range: number;
  readonly member: number;
  /** The range's descriptor from when this replica was created, which lists it as a member. */
  readonly joined: Descriptor;
  readonly folder: string;
  readonly #context: NodeContext;
  readonly #localReplicas: LocalReplicas;
  readonly #machine: RangeMachine;
  readonly #stored: StoredMachine | null;
  readonly #nested: NestedHost;
  /**
   * The source address of each member's latest Raft message. A lagging replica needs it, because its descriptor may not
   * list the current leader.
   */
  readonly #senders: Map<number, Address> = new Map();
  #deliver: (message: Message) => void = () => undefined;
  #raft: RaftNode | null = null;
  #leader: Leader | null = null;
  #damage: string | null = null;

  constructor(context: NodeContext, { joined, member }: Holding, folder: string, localReplicas: LocalReplicas) {
    this.range = joined.id;
    this.member = member;
    this.joined = joined;
    this.folder = folder;
    this.#context = context;
    this.#localReplicas = localReplicas;
    this.#machine = new RangeMachine(context, (entry, outcome) => this.#leader?.holder.applied(entry, outcome));
    const owner = { range: this.range, member, requestSave: () => this.#raft?.requestSnapshot() };
    this.#stored = context.engine === null ? null : new StoredMachine(context, context.engine, this.#machine, owner);
    this.#nested = nestHost(context.host, { label: this.#label, directory: folder });
  }

  get #label(): string {
    return `r${this.range}`;
  }
  get state(): RangeState | null {
    return this.#machine.state;
  }
  get raft(): RaftNode | null {
    return this.#raft;
  }
  /** The reason why the replica's files are considered damaged, or null. */
  get damage(): string | null {
    return this.#damage;
  }
  get leader(): Leader | null {
    return this.#leader;
  }
  /**
   * True if this replica knows a leader, or is a leader with a responsive quorum. The quorum test matters without
   * CheckQuorum, where an isolated leader never steps down.
   */
  get hasLeaderContact(): boolean {
    const raft = this.#raft;
    return raft?.isLeader === true ? this.#leader?.members.hasQuorum === true : (raft?.leader ?? 0) !== 0;
  }
  /** The node that leads the range, as far as this replica knows. */
  get leaderNode(): string | null {
    return memberOf(this.state?.descriptor ?? this.joined, this.#raft?.leader ?? 0)?.node ?? null;
  }

  /**
   * Starts the replica. `files` selects whether to open existing files, create empty files, or create them from the
   * encoded initial state of a new range. Raft does nothing until `onOpened` has resolved. Resolves to false if the
   * files are damaged.
   */
  async start(files: "existing" | "empty" | Uint8Array, onOpened: () => Promise<void>): Promise<boolean> {
    const { raft: options, hasEarlyElections } = this.#context;
    const founders = this.joined.members.map(({ id, node }) => ({ id, address: { host: node, port: 0 } }));
    // The range id selects which member starts the first election early, which spreads leases over the nodes. Its short
    // delay lets the other members apply the split.
    const isFirst = typeof files !== "string" && founders[this.range % founders.length]!.id === this.member;
    const early = hasEarlyElections && isFirst ? { firstElectionUs: options.heartbeatUs } : {};
    this.#raft = await startRaftNode(this.#nested.host, {
      id: this.member,
      ...(typeof files === "string" ? { members: [] } : { members: founders, firstState: [files] }),
      isNew: files !== "existing",
      options: { ...options, ...early, cluster: this.range },
      directory: "/raft",
      stateMachine: this.#stored ?? this.#machine,
      onOpened,
      onRefused: (reason) => {
        this.#damage = reason;
        this.#machine.state = null;
      },
      transport: (onMessage) => {
        this.#deliver = onMessage;
        return { send: (message) => this.#send(message), setPeers: () => undefined, close: () => undefined };
      },
    });
    return this.#raft !== null;
  }

  /** Stops the replica at once, and resolves when its files are closed. */
  stop(): Promise<void> {
    this.#raft?.stop();
    this.#stored?.close();
    this.#leader?.holder.end();
    this.#leader = null;
    return this.#nested.end();
  }

  receive(message: Message, from: Address): void {
    if (message.to !== this.member) return;
    this.#senders.set(message.from, from);
    this.#leader?.members.heard(message.from);
    this.#deliver(message);
    this.followRaft();
  }

  /** Starts or stops the leader's duties to match the replica's current Raft role. */
  followRaft(): void {
    const raft = this.#raft;
    if (this.#leader?.holder.isCurrent === false) {
      this.#leader.holder.end();
      this.#leader = null;
    }
    if (this.#leader !== null || raft?.isLeader !== true || raft.appliedTerm !== raft.term) return;
    this.#leader = new Leader(this.#context, this.state!, raft, this.#localReplicas);
    this.#leader.holder.advance();
  }

  /**
   * If the range has no leader, asks the other voters' nodes to create their replicas, since a missing replica may be
   * needed for a quorum. A group that has never had a leader does not do this, or its initial state could end up on a
   * single disk.
   */
  inviteVoters(): void {
    const raft = this.#raft;
    if (this.state === null || raft === null || raft.leader !== 0 || raft.lastTerm <= FIRST_TERM) return;
    const { descriptor } = this.state;
    for (const { id: member, node } of descriptor.members) {
      if (member !== this.member && raft.configuration.voters.includes(member))
        this.#context.wire.send(node, { kind: "invite", descriptor, member });
    }
  }

  view(): ReplicaView {
    const { range, member, folder, state } = this;
    const { voters = [], learners = [] } = this.#raft?.configuration ?? {};
    const isLeader = this.#raft?.isLeader ?? false;
    const isServing = isLeader && this.#leader?.holder.dispatcher != null;
    const common = { range, member, label: this.#label, folder, isLeader, isServing, voters, learners };
    if (state === null) return { ...common, state };
    const { descriptor, lease, index, rows } = state;
    return {
      ...common,
      state: {
        descriptor,
        lease,
        index,
        underWay: underWayOf(state),
        bytes: rows.bytes,
        checksum: () => this.#machine.checksum(),
        rows: () => (rows.copy ?? rows).items.map(({ key, row }) => [key, row]),
      },
    };
  }

  #send(message: Message): void {
    const to = memberOf(this.state?.descriptor ?? this.joined, message.to)?.node ?? this.#senders.get(message.to);
    if (to !== undefined) this.#context.wire.send(to, { kind: "raft", envelope: { cluster: this.range, message } });
  }
}
