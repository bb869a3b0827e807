/**
 * Checks the obligations for linearizable reads (Raft thesis, section 6.4). A leader confirms a read only under its
 * lease, or after a quorum has replied to a round of heartbeats that began after the request. The requesting node
 * serves the read only after it has applied the confirmed index. Neither node may delay a read without a reason.
 */
import type { RaftStepRecord } from "../record.ts";
import { type LeaderObligations, reachedByQuorum } from "./leadership.ts";
import { timeLimitUs, STREAK_MIN, type Turn } from "./turn.ts";

const MILLION = 1_000_000;

type OwnRead = {
  /** The time at which the read was requested, or last had a valid reason to wait. */
  sinceUs: number;
  index: number | null;
  /** The number of read confirmations that the node had received before this read was requested. */
  readonly confirmationsBefore: number;
};

/** Checks that a node serves or drops each read that its application requests, neither too early nor too late. */
export class ReaderObligations {
  readonly #open: Map<number, OwnRead> = new Map();
  #confirmations = 0;

  confirm(context: number, index: number): void {
    const read = this.#open.get(context);
    if (read !== undefined) read.index ??= index;
    this.#confirmations += 1;
  }

  check({ input, message, nowUs, options, violate }: Turn): void {
    if (message?.kind === "read-index-reply" && message.isConfirmed) this.confirm(message.context, message.index);
    if (input.kind !== "read") return;
    if (this.#open.size >= (options.readsMax ?? Number.POSITIVE_INFINITY))
      violate("raft.reads", `exceeded readsMax with read ${input.context}`);
    this.#open.set(input.context, { sinceUs: nowUs, index: null, confirmationsBefore: this.#confirmations });
  }

  /**
   * Checks that no pending read has waited too long without a reason, because leaked reads would use up `readsMax`.
   * Call this only after `turn` is fully processed.
   */
  checkOpenReads(turn: Turn, applied: number): void {
    const { after, nowUs, violate } = turn;
    for (const [context, read] of this.#open) {
      // An unconfirmed read may wait on a leader, for its quorum, and a confirmed read may wait for the state machine.
      // A follower must time out an unconfirmed read, because its request may have been lost.
      const hasReason = read.index === null ? after.role === "leader" : read.index > applied;
      if (hasReason) read.sinceUs = nowUs;
      const waitedUs = nowUs - Math.max(read.sinceUs, turn.resumedUs);
      if (waitedUs > timeLimitUs(turn))
        violate("raft.reads", `has neither served nor given up read ${context} for ${waitedUs} us`);
    }
  }

  /**
   * Checks that a read is served only after its confirmed index is applied. Called for each "serve-read" or "drop-read"
   * step, which is reported after the `turn` that caused it.
   */
  checkOutcome(turn: Turn, { name, args: [context = 0, index = 0] }: RaftStepRecord, applied: number): void {
    const read = this.#open.get(context);
    this.#open.delete(context);
    if (read === undefined || name === "drop-read") return;
    // A read without its own confirmation may share that of another read, provided that it arrived after this read was
    // requested.
    const isEarly = read.index === null ? read.confirmationsBefore === this.#confirmations : applied < read.index;
    if (applied < index || isEarly)
      turn.violate(
        "raft.reads",
        `served read ${context} at ${index}, having applied ${applied}; it was confirmed at ${read.index}`,
      );
  }
}

/**
 * A read that waits at the leader. It may be confirmed once a quorum has replied to a heartbeat round later than
 * `round`.
 */
type Waiting = { readonly from: number; readonly context: number; readonly round: number };

/** Checks how a leader confirms reads during one term, by heartbeat rounds or under its lease. */
export class ConfirmationObligations {
  readonly #leader: LeaderObligations;
  readonly #reader: ReaderObligations;
  readonly #waiting: Waiting[] = [];
  /** The start time of each heartbeat round. Round 1 is at position 0. */
  readonly #roundsUs: number[] = [];
  #answeredRound = 0;
  #hasHandedOver = false;
  /**
   * For each follower, an upper bound on the send time of the last message that it has replied to. Its promise not to
   * vote counts from that time.
   */
  readonly #promisedUs: Map<number, number> = new Map();
  /**
   * The latest time from which the leader may count its lease: a quorum has replied to messages that may have been sent
   * this late.
   */
  #leaseStartUs = 0;
  /** The heartbeat round in which each of the first `STREAK_MIN` read requests since the last confirmation arrived. */
  #unconfirmedRounds: number[] = [];
  /**
   * The time at which the leader became able to confirm all reads in `#unconfirmedRounds`, or null if it cannot yet.
   */
  #confirmableUs: number | null = null;

  constructor(leader: LeaderObligations, reader: ReaderObligations) {
    this.#leader = leader;
    this.#reader = reader;
  }

  checkIndexesAndLease(turn: Turn): void {
    const { steps, sent, violate } = turn;
    const committed = this.#leader.firstIndex - 1;
    for (const { name, args } of steps)
      if ((name === "confirm-read" || name === "lease-read") && args[2]! < committed)
        violate("raft.reads", `allowed a read at ${args[2]}, though earlier leaders may have committed ${committed}`);
    const usesLease = steps.some(({ name }) => name === "lease-read");
    // A lease is unsafe after a leadership transfer has begun. The timeout-now message may arrive at any later time,
    // and voters ignore their promises in the election that it starts.
    if (this.#hasHandedOver && usesLease)
      violate("raft.reads", "read under its lease, though the node that it asked to take over may lead by now");
    this.#hasHandedOver ||= sent.some(({ kind }) => kind === "timeout-now");
    this.#checkLease(turn, usesLease);
  }

  /**
   * Checks that a read under the lease happens before a quorum's promises not to vote expire. The bound allows for fast
   * clocks on the followers and a slow clock on the leader.
   */
  #checkLease({ node, message, before, nowUs, options, violate }: Turn, usesLease: boolean): void {
    const sentUs =
      message?.kind === "heartbeat-reply"
        ? this.#roundsUs[message.round - 1]
        : message?.kind === "append-reply"
          ? this.#leader.followers.get(message.from)?.repliedRequestUs
          : undefined;
    const isPromise = options.hasLeaseReads && message?.term === before.term && sentUs !== undefined;
    if (isPromise) this.#promisedUs.set(message.from, Math.max(sentUs, this.#promisedUs.get(message.from) ?? 0));
    if (!isPromise && !usesLease) return;
    const promisedBy = (id: number): number => (id === node ? nowUs : (this.#promisedUs.get(id) ?? 0));
    this.#leaseStartUs = Math.max(this.#leaseStartUs, reachedByQuorum(before.configuration, promisedBy));
    const { electionTimeoutUsMin, clockDriftPpmMax: drift } = options;
    const leaseUs = Math.ceil((electionTimeoutUsMin * (MILLION - drift)) / (MILLION + drift));
    if (usesLease && (!options.hasLeaseReads || nowUs > this.#leaseStartUs + leaseUs))
      violate("raft.reads", "read under its lease, though a quorum may have elected another leader by now");
  }

  checkRounds(turn: Turn): void {
    const { node, message, steps, nowUs } = turn;
    this.#checkDelay(turn);
    for (const { name, args } of steps) {
      const [from = 0, context = 0, index = 0] = args;
      if (name === "start-round") this.#roundsUs.push(nowUs);
      else if (name === "begin-read") this.#waiting.push({ from, context, round: this.#roundsUs.length });
      else if (name === "confirm-read" || name === "lease-read") {
        if (name === "confirm-read") this.#checkConfirmation(turn, from, context);
        if (from === node) this.#reader.confirm(context, index);
        this.#unconfirmedRounds = [];
        this.#confirmableUs = null;
      }
    }
    // Count heartbeat replies even if no read waits. A round that a quorum has acknowledged stays acknowledged when a
    // later configuration has other voters.
    if (message?.kind === "heartbeat-reply" && message.term === turn.after.term) this.#countAnswers(turn);
  }

  #countAnswers({ node, before }: Turn): number {
    const rounds = this.#roundsUs.length;
    if (this.#answeredRound === rounds) return rounds;
    const roundOf = (id: number): number => (id === node ? rounds : (this.#leader.followers.get(id)?.round ?? 0));
    this.#answeredRound = Math.max(this.#answeredRound, reachedByQuorum(before.configuration, roundOf));
    return this.#answeredRound;
  }

  #checkConfirmation(turn: Turn, from: number, context: number): void {
    const at = this.#waiting.findIndex((each) => each.from === from && each.context === context);
    const [read] = at === -1 ? [] : this.#waiting.splice(at, 1);
    const isEarly = read === undefined || read.round >= this.#countAnswers(turn);
    if (isEarly)
      turn.violate(
        "raft.reads",
        `confirmed read ${context} of node ${from} before a quorum had answered a later round`,
      );
  }

  /**
   * Checks that the leader confirms reads in time. It may refuse or drop single reads, but not all reads while a quorum
   * responds.
   */
  #checkDelay(turn: Turn): void {
    const { input, message, before, steps, nowUs, violate } = turn;
    const rounds = this.#unconfirmedRounds;
    if (this.#answeredRound > (rounds[STREAK_MIN - 1] ?? Number.POSITIVE_INFINITY)) this.#confirmableUs ??= nowUs;
    const isRequest = input.kind === "read" || message?.kind === "read-index";
    if (!isRequest || before.commit < this.#leader.firstIndex) return;
    if (rounds.length < STREAK_MIN) rounds.push(this.#roundsUs.length);
    const waitedUs = nowUs - Math.max(this.#confirmableUs ?? nowUs, turn.resumedUs);
    if (waitedUs > timeLimitUs(turn) && !steps.some(({ name }) => name === "lease-read"))
      violate("raft.reads", `has confirmed no read for ${waitedUs} us, though a quorum has answered a later round`);
  }
}
