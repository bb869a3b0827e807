/**
 * One term of a range's Raft leader: it takes the lease, extends it while it is used, and has a tenure whenever it may
 * serve. A lease is never resumed in another term or boot.
 *
 * A holder serves while its clock is more than the offset bound before the expiration. A successor starts after the
 * expiration on its own clock, so no two serve at the same time or at the same timestamp.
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
import { Office, type OfficeInit } from "./office.ts";
import type { RangeState } from "./state.ts";

export type LeaseholderInit = Pick<OfficeInit, "context" | "state" | "control"> & { readonly raft: RaftNode };

export class Leaseholder {
  readonly context: NodeContext;
  /** A leader installs no snapshot, so this object stays the replica's state. */
  readonly state: RangeState;
  readonly raft: RaftNode;
  readonly #control: OfficeInit["control"];
  readonly #term: number;
  /** By log index. */
  readonly #proposals: Map<number, (outcome: Outcome) => void> = new Map();
  readonly #jobs: Set<string> = new Set();
  /** The sequence of the lease that was taken in this term. Invariant: every write is proposed within that lease. */
  #sequence: number | null = null;
  #office: Office | null = null;
  /** A step that has ended the tenure is not applied yet. */
  #isClosing = false;
  #isEnded = false;

  /** The leader must have applied an entry of its own term, and so all earlier ones. */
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
  get office(): Office | null {
    return this.#office;
  }

  /** Takes the lease or opens a tenure, if either is due. */
  advance(): void {
    const { state, context } = this;
    if (this.#office !== null || this.#isClosing || !this.isCurrent) return;
    if (state.freeze !== null || this.raft.isTransferring) return;
    if (this.#sequence !== state.lease.sequence) this.job("lease", () => this.#acquire());
    else if (context.clock.update(state.floor)) this.#openOffice();
  }

  /** Results expire when the lease is extended. An idle range has no other reason for that, and would keep them. */
  expireResults(): void {
    const { clock, limits, room } = this.context;
    const now = clock.now();
    const isDue = this.state.results.oldestIssued < this.#terms(now).horizon - limits.resultUs;
    if (isDue && this.#office !== null && room.allowsChores) this.job("extend", () => this.#extend(now));
  }

  /** Runs background work, unless work of that name is running. */
  job(name: string, work: () => Promise<unknown>): void {
    if (this.#jobs.has(name) || !this.isCurrent) return;
    this.#jobs.add(name);
    void work()
      .catch(ignoreExpected)
      .then(() => this.#jobs.delete(name));
  }

  /** Resolves with whether the step took effect in this term. */
  async commit(step: Step, timestamp: Timestamp = this.context.clock.now()): Promise<boolean> {
    return (await this.#propose(step, timestamp)) !== null;
  }

  /**
   * Ends the tenure and proposes a step in one go, so the step's timestamp is above all that the tenure has served.
   * Null if nothing was proposed.
   */
  closeWith(step: Step): Promise<boolean> | null {
    const proposal = this.#office === null ? null : this.#propose(step, this.context.clock.now());
    if (proposal === null) return null;
    this.#isClosing = true;
    this.#closeOffice();
    return proposal.then((outcome) => {
      this.#isClosing = false;
      this.advance();
      return outcome !== null;
    });
  }

  /** Gives up the lease, so that a voter can take it as soon as it leads. False if nothing has begun. */
  handOver(member: number): boolean {
    if (this.closeWith({ kind: "release" }) === null) return false;
    this.context.host.mark("ranges.lease-released");
    this.raft.transferLeadership(member);
    return true;
  }

  /** Called from Raft's handler. The proposer continues after that handler has returned. */
  applied({ index, term }: Entry, outcome: Outcome): void {
    this.#proposals.get(index)?.(term === this.#term ? outcome : null);
    this.#proposals.delete(index);
  }

  end(): void {
    this.#isEnded = true;
    this.#closeOffice();
    for (const resolve of this.#proposals.values()) resolve(null);
    this.#proposals.clear();
  }

  #openOffice(): void {
    try {
      this.#office = new Office({
        context: this.context,
        state: this.state,
        control: this.#control,
        leasedNow: () => this.#leasedNow(),
        propose: (write, timestamp) => this.#propose(write, timestamp),
      });
    } catch (error) {
      // A service may read rows when it opens. The node is about to exit.
      if (this.context.engine?.hasFailed !== true) throw error;
      this.#isEnded = true;
    }
  }

  #closeOffice(): void {
    const office = this.#office;
    this.#office = null;
    office?.close();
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
    // The holder of that lease was an earlier boot of this node.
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
    if (await this.commit({ kind: "extend", ...this.#terms(now) }, now)) this.#office?.latches.advance();
  }
}
