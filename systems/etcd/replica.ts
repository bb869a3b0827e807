/**
 * Connects the store to Raft. `Replica` is both Raft's state machine and the `Group` that the request handler uses.
 *
 * Raft calls it from synchronous handlers, which must not queue promise jobs. So waiting requests are resolved in a
 * separate event, right after the current one.
 *
 * It publishes the observations "etcd.proposed", "etcd.forwarded" and "etcd.promoted" (checkers/etcd/record.ts).
 */
import type { Host } from "../../sim/host.ts";
import { firstIdOfBoot } from "../kit/boot-ids.ts";
import type { MembershipChange } from "../raft/changes.ts";
import { type Configuration, isVoter, membersOf, NO_CONFIGURATION } from "../raft/configuration.ts";
import type { Entry, NodeId } from "../raft/message.ts";
import type { RaftNode } from "../raft/node.ts";
import type { StateMachine } from "../raft/state-machine.ts";
import { restoreImage, takeImage } from "./backup.ts";
import { CHANGE_ERRORS } from "./cluster.ts";
import type { Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Group, GroupStatus } from "./handler.ts";
import { NO_NONCE } from "./lessor.ts";
import type { Command, Id, Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";
import type { Answer, Answers, CommandKind, Store } from "./store.ts";
import type { WorkQueue } from "./work-queue.ts";

export type ReplicaOptions = {
  readonly clusterId: Id;
  readonly queue: WorkQueue;
  /** If true, a follower forwards its clients' writes to the leader. Otherwise it refuses them and names the leader. */
  readonly hasForwarding: boolean;
  /** Time after which a pending command fails with "timeout". It may still be applied later. */
  readonly requestTimeoutUs: number;
  /** Maximum number of pending commands at one member. Further commands are refused. */
  readonly pendingMax: number;
  /** Extra time that a new leader adds to every lease, so that clients can find it before their leases expire. */
  readonly leaseExtraUs: number;
};

type Waiting = {
  readonly term: number;
  readonly deadlineUs: number;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: EtcdError) => void;
};

type Forwarded = Waiting & { readonly data: Uint8Array };

/** Size of each boot's range of ids for forwarded commands. Separate ranges keep the ids unique across restarts. */
const CONTEXTS_MAX = 0x1_0000_0000;
/** Polling interval while waiting for a membership change or a leadership transfer to take effect. */
const POLL_US = 5_000;

export type AppliedListener = (entry: Entry, command: Command, outcome: Answer | EtcdError) => void;

export class Replica implements Group, StateMachine {
  readonly #host: Host;
  readonly #store: Store;
  readonly #options: ReplicaOptions;
  readonly #onApplied: AppliedListener;
  /** The pending commands that this member proposed as the leader, by log index. */
  readonly #waiting: Map<number, Waiting> = new Map();
  /** The pending commands that this member forwarded to the leader, by their id (`context`). */
  readonly #forwarded: Map<number, Forwarded> = new Map();
  #forwards = 0;
  #node: RaftNode | null = null;
  /** The term in which this member started the lease timers as the leader, or 0 if they are not running. */
  #leadTerm = 0;
  #woken: (() => void)[] = [];
  #listeners: (() => void)[] = [];

  /** `onApplied` is called after each applied command, but not for commands that arrive as part of a snapshot. */
  constructor(host: Host, store: Store, options: ReplicaOptions, onApplied: AppliedListener) {
    this.#host = host;
    this.#store = store;
    this.#options = options;
    this.#onApplied = onApplied;
  }

  /** Attaches the Raft node. Must be called once, before any request. */
  join(node: RaftNode): void {
    this.#node = node;
  }

  // The methods below implement Raft's `StateMachine`.

  apply(entry: Entry): number | Promise<number> {
    return this.#options.queue.run(this.#apply(entry));
  }

  *#apply(entry: Entry): Work<number> {
    const command = decode("Command", entry.data);
    const outcome = yield* this.#execute(command);
    this.#answer(entry, outcome);
    this.#answerForwarded(command, outcome);
    this.#onApplied(entry, command, outcome);
    this.#announce();
    const refusal = outcome instanceof EtcdError ? outcome.message.length : 0;
    return (Math.imul(this.#store.mvcc.revision, 0x9e3779b1) ^ refusal) >>> 0;
  }

  *#execute(command: Command): Work<Answer | EtcdError> {
    try {
      return yield* this.#store.apply(command);
    } catch (error) {
      if (error instanceof EtcdError) return error;
      throw error;
    }
  }

  #answer(entry: Entry, outcome: Answer | EtcdError): void {
    for (const [index, waiting] of this.#waiting) {
      if (index > entry.index) continue;
      this.#waiting.delete(index);
      // A different entry was committed at the command's index, so the command will never be applied.
      if (index < entry.index || waiting.term !== entry.term) this.#refuse(waiting, "leader-changed");
      else this.#settle(waiting, outcome);
    }
  }

  #answerForwarded({ origin }: Command, outcome: Answer | EtcdError): void {
    if (origin === null || origin.member !== this.#node?.id) return;
    const waiting = this.#forwarded.get(origin.context);
    this.#forwarded.delete(origin.context);
    if (waiting !== undefined) this.#settle(waiting, outcome);
  }

  #settle(waiting: Waiting, outcome: Answer | EtcdError): void {
    this.#wake(() => (outcome instanceof EtcdError ? waiting.reject(outcome) : waiting.resolve(outcome)));
  }

  snapshot(): readonly Uint8Array[] | Promise<readonly Uint8Array[]> {
    return this.#options.queue.run(takeImage());
  }

  restore(chunks: readonly Uint8Array[]): Promise<void> {
    return this.replace(restoreImage(this.#store, chunks));
  }

  /** Runs an operation that replaces the store with a snapshot, and fails all pending commands. */
  async replace(work: Work<void>): Promise<void> {
    await this.read(work);
    // Fail pending commands with "timeout", because it is unknown whether the snapshot includes them.
    for (const unanswered of [this.#waiting, this.#forwarded]) {
      for (const waiting of unanswered.values()) this.#refuse(waiting, "timeout");
      unanswered.clear();
    }
    this.#announce();
  }

  #announce(): void {
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) this.#wake(listener);
  }

  // The methods below implement the handler's `Group`.

  status(): GroupStatus {
    const { leader = 0, term = 0, applied = 0, commit = 0, id = 0 } = this.#node ?? {};
    const { clusterId } = this.#options;
    return { clusterId, memberId: `${id}`, leaderId: `${leader}`, term, index: commit, applied };
  }

  propose<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>> {
    return new Promise((resolve, reject) => {
      const node = this.#node;
      if (node === null || !node.isLeader) return reject(new EtcdError("not-the-leader"));
      this.#host.observe("etcd.proposed", () => ({
        kind,
        request: command[kind],
        isExpiry: kind === "lease_revoke" && command.nonce !== NO_NONCE,
      }));
      if (this.#waiting.size >= this.#options.pendingMax) return reject(new EtcdError("too-many-requests"));
      const deadlineUs = this.#host.clock.monotonicUs() + this.#options.requestTimeoutUs;
      const { term } = node;
      const index = node.propose(encode("Command", command));
      if (index === 0) return reject(new EtcdError("too-many-requests"));
      // An earlier command at this index has an unknown outcome. It was truncated from this log, but another node may
      // still have it and become the leader.
      const displaced = this.#waiting.get(index);
      if (displaced !== undefined) this.#refuse(displaced, "timeout");
      // The cast is safe, because the response to a command has the type that belongs to its kind.
      const answered = resolve as (answer: Answer) => void;
      this.#waiting.set(index, { term, deadlineUs, resolve: answered, reject });
    });
  }

  submit<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>> {
    const node = this.#node;
    // Always forward alarms, because a member that raises one itself has no client to redirect to the leader.
    const mayForward = this.#options.hasForwarding || kind === "alarm";
    if (!mayForward || node === null || node.isLeader || node.leader === 0) return this.propose(kind, command);
    return new Promise((resolve, reject) => {
      if (this.#forwarded.size >= this.#options.pendingMax) return reject(new EtcdError("too-many-requests"));
      const context = firstIdOfBoot(this.#host.boot.incarnation, CONTEXTS_MAX) + this.#forwards++;
      const data = encode("Command", { ...command, origin: { member: node.id, context } });
      const deadlineUs = this.#host.clock.monotonicUs() + this.#options.requestTimeoutUs;
      this.#forwarded.set(context, {
        data,
        term: node.term,
        deadlineUs,
        resolve: resolve as Waiting["resolve"],
        reject,
      });
      this.#host.observe("etcd.forwarded", () => ({ member: node.id, context }));
      node.forward(data, context);
    });
  }

  configuration(): Configuration {
    return this.#node?.appliedConfiguration ?? NO_CONFIGURATION;
  }

  async changeMembers(change: MembershipChange): Promise<void> {
    const refusal = this.#node === null ? "not-leader" : this.#node.changeMembers(change);
    if (refusal !== null) throw new EtcdError(CHANGE_ERRORS[refusal]);
    const { add = [], promote = [], remove = [] } = change;
    const isMember = (id: NodeId): boolean => membersOf(this.configuration()).includes(id);
    await this.#until(
      () => add.every(isMember) && !remove.some(isMember) && promote.every((id) => isVoter(this.configuration(), id)),
    );
  }

  async moveLeader(to: NodeId): Promise<void> {
    if (this.#node?.transferLeadership(to) !== true) throw new EtcdError("not-the-leader");
    await this.#until(() => this.#node?.leader === to);
  }

  async #until(isDone: () => boolean): Promise<void> {
    for (let waitedUs = 0; !isDone(); waitedUs += POLL_US) {
      if (waitedUs >= this.#options.requestTimeoutUs) throw new EtcdError("timeout");
      await this.#host.timers.sleep(POLL_US);
    }
  }

  confirm(): Promise<void> {
    return new Promise((resolve, reject) => {
      const done = (isConfirmed: boolean): void =>
        this.#wake(isConfirmed ? resolve : () => reject(new EtcdError("leader-changed")));
      if (this.#node === null) done(false);
      else this.#node.read(done);
    });
  }

  /**
   * Confirms that this member is the leader, and starts the lease timers on the first success in a term. Only then has
   * it applied all lease entries of earlier terms.
   */
  async confirmLead(): Promise<void> {
    const node = this.#node;
    if (node?.isLeader !== true) throw new EtcdError("not-the-leader");
    const { term } = node;
    await this.confirm();
    if (!node.isLeader || node.term !== term) throw new EtcdError("not-the-leader");
    if (this.#leadTerm === term) return;
    this.#host.observe("etcd.promoted", () => ({ term }));
    this.#leadTerm = term;
    this.#store.lessor.promote(this.#host.clock.monotonicUs(), this.#options.leaseExtraUs);
  }

  async read<T>(work: Work<T | Promise<T>>): Promise<T> {
    return this.#options.queue.run(work) as T | Promise<T>; // a promise returned by the operation is flattened
  }

  changed(): Promise<void> {
    return new Promise((resolve) => this.#listeners.push(resolve));
  }

  // The methods below are called on each tick.

  /**
   * Starts or stops the lease timers when this member gains or loses leadership. Call it periodically. Rejects with
   * EtcdError if the leadership cannot be confirmed.
   */
  async followLead(): Promise<void> {
    const term = this.#node?.isLeader === true ? this.#node.term : 0;
    if (term === this.#leadTerm) return;
    this.#leadTerm = 0;
    this.#store.lessor.demote();
    if (term !== 0) await this.confirmLead();
  }

  /** Fails the proposed commands whose deadline has passed. Call it periodically. */
  dropOverdue(): void {
    const nowUs = this.#host.clock.monotonicUs();
    for (const [index, waiting] of this.#waiting) {
      if (waiting.deadlineUs > nowUs) continue;
      this.#waiting.delete(index);
      this.#refuse(waiting, "timeout");
    }
  }

  /**
   * Resends the pending forwarded commands, and fails those that have timed out or can no longer be committed. Call it
   * periodically.
   */
  followForwarded(): void {
    const node = this.#node;
    if (node === null) return;
    for (const [context, waiting] of this.#forwarded) {
      // A forwarded command can only be appended in the term in which it was sent. Once a later term is applied, it is
      // certainly lost.
      const isLost = node.appliedTerm > waiting.term;
      if (isLost || waiting.deadlineUs <= this.#host.clock.monotonicUs()) {
        this.#forwarded.delete(context);
        this.#refuse(waiting, isLost ? "leader-changed" : "timeout");
      } else if (node.term === waiting.term) node.forward(waiting.data, context);
    }
  }

  #refuse(waiting: Waiting, reason: "leader-changed" | "timeout"): void {
    this.#wake(() => waiting.reject(new EtcdError(reason)));
  }

  #wake(sleeper: () => void): void {
    this.#woken.push(sleeper);
    if (this.#woken.length > 1) return;
    this.#host.timers.after(0, () => {
      const woken = this.#woken;
      this.#woken = [];
      for (const wake of woken) wake();
    });
  }
}
