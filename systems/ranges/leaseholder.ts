/**
 * Manages the lease during one term of a range's Raft leader. It acquires the lease, extends it while it is in use, and
 * serves requests whenever it may. A lease is never resumed in another term or boot.
 *
 * A leaseholder serves only while its clock is more than the maximum clock offset before the expiration. A successor
 * starts after the expiration on its own clock, so two nodes never serve at the same time or at the same timestamp.
 */
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { encode } from "../kit/shape.ts";
import type { Entry } from "../raft/message.ts";
import type { RaftNode } from "../raft/node.ts";
import { COMMAND, type Step, type Write } from "./command.ts";
import type { NodeContext } from "./context.ts";
import { ignoreExpected } from "./errors.ts";
import { breakInvariant } from "./invariants.ts";
import type { Outcome } from "./machine.ts";
import { RequestDispatcher, type DispatcherInit } from "./request-dispatcher.ts";
import type { RangeState } from "./state.ts";

export type LeaseholderInit = Pick<DispatcherInit, "context" | "state" | "control"> & { readonly raft: RaftNode };

export class Leaseholder {
  readonly context: NodeContext;
  /** The replica's state. A leader never installs a snapshot, so this object is not replaced during the term. */
  readonly state: RangeState;
  readonly raft: RaftNode;
  readonly #control: DispatcherInit["control"];
  readonly #term: number;
  /** Callbacks for the proposed commands that are not yet applied, by Raft log index. */
  readonly #proposals: Map<number, (outcome: Outcome) => void> = new Map();
  readonly #jobs: Set<string> = new Set();
  /**
   * The sequence number of the lease acquired in this term, or null. Invariant: every write is proposed within that
   * lease.
   */
  #sequence: number | null = null;
  #dispatcher: RequestDispatcher | null = null;
  /**
   * True while a command that ended the lease period (a split, freeze, merge or release) is proposed but not yet
   * applied.
   */
  #isClosing = false;
  #isEnded = false;

  /** Precondition: the leader has applied an entry of its own term, and therefore all earlier entries. */
  constructor({ context, state, raft, control }: LeaseholderInit) {
    this.context = context;
    this.state = state;
    this.raft = raft;
    this.#control = control;
    this.#term = raft.term;
  }

  get isCurrent(): boolean {
    return !this.#isEnded && this.raft.isLeader && this.raft.term === this.#term;
  }
  get dispatcher(): RequestDispatcher | null {
    return this.#dispatcher;
  }

  /**
   * Acquires the lease if this leader lacks it, or else starts serving requests. Does nothing if it is already serving,
   * or may not serve now.
   */
  advance(): void {
    const { state, context } = this;
    if (this.#dispatcher !== null || this.#isClosing || !this.isCurrent) return;
    if (state.freeze !== null || this.raft.isTransferring) return;
    if (this.#sequence !== state.lease.sequence) this.job("lease", () => this.#acquire());
    else if (context.clock.update(state.floor)) this.#openDispatcher();
  }

  /**
   * Extends the lease if stored request results are overdue for expiry. Results expire only when a lease is acquired or
   * extended, so an idle range would otherwise keep them.
   */
  expireResults(): void {
    const { clock, limits, reserve } = this.context;
    const now = clock.now();
    const isDue = this.state.results.oldestIssued < this.#terms(now).horizon - limits.resultUs;
    if (isDue && this.#dispatcher !== null && reserve.allowsBackgroundWork) this.job("extend", () => this.#extend(now));
  }

  /** Starts a background job, unless a job of the same name is running or this leader's term is over. */
  job(name: string, work: () => Promise<unknown>): void {
    if (this.#jobs.has(name) || !this.isCurrent) return;
    this.#jobs.add(name);
    void work()
      .catch(ignoreExpected)
      .then(() => this.#jobs.delete(name));
  }

  /** Proposes a change to the range itself. Resolves to true if it took effect in this term. */
  async commit(step: Step, timestamp: Timestamp = this.context.clock.now()): Promise<boolean> {
    return (await this.#propose(step, timestamp)) !== null;
  }

  /**
   * Stops serving and proposes a command in one synchronous step, so that the command's timestamp is above every
   * timestamp served. Returns null if nothing was proposed, or else a promise of whether the command took effect.
   */
  closeWith(step: Step): Promise<boolean> | null {
    const proposal = this.#dispatcher === null ? null : this.#propose(step, this.context.clock.now());
    if (proposal === null) return null;
    this.#isClosing = true;
    this.#closeDispatcher();
    return proposal.then((outcome) => {
      this.#isClosing = false;
      this.advance();
      return outcome !== null;
    });
  }

  /**
   * Releases the lease and transfers Raft leadership to `member`, which can then acquire the lease without waiting.
   * Returns false if the release could not be proposed.
   */
  handOver(member: number): boolean {
    if (this.closeWith({ kind: "release" }) === null) return false;
    this.context.host.mark("ranges.lease-released");
    this.raft.transferLeadership(member);
    return true;
  }

  /**
   * Called from Raft's apply handler to resolve the entry's proposal. The proposer resumes only after that handler has
   * returned.
   */
  applied({ index, term }: Entry, outcome: Outcome): void {
    this.#proposals.get(index)?.(term === this.#term ? outcome : null);
    this.#proposals.delete(index);
  }

  end(): void {
    this.#isEnded = true;
    this.#closeDispatcher();
    for (const resolve of this.#proposals.values()) resolve(null);
    this.#proposals.clear();
  }

  #openDispatcher(): void {
    try {
      this.#dispatcher = new RequestDispatcher({
        context: this.context,
        state: this.state,
        control: this.#control,
        leasedNow: () => this.#leasedNow(),
        propose: (write, timestamp) => this.#propose(write, timestamp),
      });
    } catch (error) {
      // A service may read rows when it opens, which throws if the engine has failed. The node is then about to exit.
      if (this.context.engine?.hasFailed !== true) throw error;
      this.#isEnded = true;
    }
  }

  #closeDispatcher(): void {
    const dispatcher = this.#dispatcher;
    this.#dispatcher = null;
    dispatcher?.close();
  }

  #propose(action: Write | Step, timestamp: Timestamp): Promise<Outcome> | null {
    if (!this.isCurrent) return null;
    const { lease, descriptor } = this.state;
    if (action.kind === "write" && !this.#isLeased(timestamp)) {
      breakInvariant(
        this.context.host,
        `Range ${descriptor.id}: a write at ${timestamp} is outside this node's lease.`,
      );
      return null;
    }
    const command = { lease: lease.sequence, generation: descriptor.generation, timestamp, action };
    const index = this.raft.propose(encode(COMMAND, command));
    return index === 0 ? null : new Promise((resolve) => this.#proposals.set(index, resolve));
  }

  #isLeased(timestamp: Timestamp): boolean {
    const { lease, floor } = this.state;
    const isOwn = lease.sequence === this.#sequence && lease.member === this.raft.id;
    return isOwn && floor <= timestamp && timestamp <= lease.expiration;
  }

  #terms(now: Timestamp): { readonly expiration: Timestamp; readonly horizon: Timestamp } {
    const { limits, clock } = this.context;
    return {
      expiration: now + clock.offsetUsMax + limits.leaseUs,
      horizon: Math.max(0, now - clock.offsetUsMax - limits.resultUs),
    };
  }

  async #acquire(): Promise<void> {
    const { clock, host, isSole } = this.context;
    const { expiration, sequence } = this.state.lease;
    // In a single-node cluster, the previous lease was this node's own, so advance the clock past it instead of
    // waiting.
    if (isSole) clock.update(expiration);
    const now = clock.now();
    if (now <= expiration) return host.mark("ranges.lease-awaited");
    if (!(await this.commit({ kind: "acquire", member: this.raft.id, ...this.#terms(now) }, now))) return;
    this.#sequence = sequence + 1;
    this.advance();
  }

  #leasedNow(): Timestamp | null {
    const { clock, limits } = this.context;
    const now = clock.now();
    const leftUs = this.state.lease.expiration - clock.offsetUsMax - now;
    if (leftUs < limits.leaseUs / 2) this.job("extend", () => this.#extend(now));
    return leftUs > 0 ? now : null;
  }

  async #extend(now: Timestamp): Promise<void> {
    if (await this.commit({ kind: "extend", ...this.#terms(now) }, now)) this.#dispatcher?.latches.advance();
  }
}
