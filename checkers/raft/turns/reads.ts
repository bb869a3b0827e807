/**
 * Reads (thesis, section 6.4). A leader confirms a read only under its lease, or after a quorum has answered a round of
 * heartbeats that began after the request. The node that asked serves it only after it has applied that index. Neither
 * of them may keep a read waiting without a reason.
 */
import type { RaftStepRecord } from "../record.ts";
import { type LeaderDuties, reachedByQuorum } from "./leadership.ts";
import { patienceUsMax, STREAK_MIN, type Turn } from "./turn.ts";

const MILLION = 1_000_000;

type OwnRead = {
  /** When it was asked, or last had a reason to wait. */
  sinceUs: number;
  index: number | null;
  /** How many confirmations the node had got when it was asked. */
  readonly confirmationsBefore: number;
};

/** The reads that the store has asked of this node. */
export class ReaderDuties {
  readonly #open: Map<number, OwnRead> = new Map();
  #confirmations = 0;

  confirm(context: number, index: number): void {
    const read = this.#open.get(context);
    if (read !== undefined) read.index ??= index;
    this.#confirmations += 1;
  }

  judge({ input, message, nowUs, options, breach }: Turn): void {
    if (message?.kind === "read-index-reply" && message.isConfirmed) this.confirm(message.context, message.index);
    if (input.kind !== "read") return;
    if (this.#open.size >= (options.readsMax ?? Number.POSITIVE_INFINITY))
      breach("raft.reads", `exceeded readsMax with read ${input.context}`);
    this.#open.set(input.context, { sinceUs: nowUs, index: null, confirmationsBefore: this.#confirmations });
  }

  /** Checks what a turn has left open, when it is certain to be over. Lost reads would use up `readsMax`. */
  judgeOpenReads(turn: Turn, applied: number): void {
    const { after, nowUs, breach } = turn;
    for (const [context, read] of this.#open) {
      // A leader may wait for its quorum, and any node for its state machine. A follower's request may have been lost.
      const hasReason = read.index === null ? after.role === "leader" : read.index > applied;
      if (hasReason) read.sinceUs = nowUs;
      const waitedUs = nowUs - Math.max(read.sinceUs, turn.resumedUs);
      if (waitedUs > patienceUsMax(turn))
        breach("raft.reads", `has neither served nor given up read ${context} for ${waitedUs} us`);
    }
  }

  /** A step "serve-read" or "drop-read", which follows the turn that caused it. */
  judgeOutcome(turn: Turn, { name, args: [context = 0, index = 0] }: RaftStepRecord, applied: number): void {
    const read = this.#open.get(context);
    this.#open.delete(context);
    if (read === undefined || name === "drop-read") return;
    // Several reads may share the confirmation of one of them.
    const isEarly = read.index === null ? read.confirmationsBefore === this.#confirmations : applied < read.index;
    if (applied < index || isEarly)
      turn.breach(
        "raft.reads",
        `served read ${context} at ${index}, having applied ${applied}; it was confirmed at ${read.index}`,
      );
  }
}

/** The read needs a quorum for a round after `round`. */
type Waiting = { readonly from: number; readonly context: number; readonly round: number };

/** For one term of a leader. */
export class ConfirmationDuties {
  readonly #leader: LeaderDuties;
  readonly #reader: ReaderDuties;
  readonly #waiting: Waiting[] = [];
  /** When each round began; rounds count from 1. */
  readonly #roundsUs: number[] = [];
  #answeredRound = 0;
  #hasHandedOver = false;
  /** For each follower, the latest time at which the leader can have sent a message that it has answered. */
  readonly #promisedUs: Map<number, number> = new Map();
  /** The latest such time that a whole quorum has had. */
  #leaseStartUs = 0;
  /** For the first requests since the last confirmation, the round in which each arrived. */
  #unconfirmedRounds: number[] = [];
  /** When the leader became able to confirm all of those. */
  #confirmableUs: number | null = null;

  constructor(leader: LeaderDuties, reader: ReaderDuties) {
    this.#leader = leader;
    this.#reader = reader;
  }

  judgeIndexesAndLease(turn: Turn): void {
    const { steps, sent, breach } = turn;
    const committed = this.#leader.firstIndex - 1;
    for (const { name, args } of steps)
      if ((name === "confirm-read" || name === "lease-read") && args[2]! < committed)
        breach("raft.reads", `allowed a read at ${args[2]}, though earlier leaders may have committed ${committed}`);
    const usesLease = steps.some(({ name }) => name === "lease-read");
    // The request may arrive at any later time, and its election overrides the promises of the voters.
    if (this.#hasHandedOver && usesLease)
      breach("raft.reads", "read under its lease, though the node that it asked to take over may lead by now");
    this.#hasHandedOver ||= sent.some(({ kind }) => kind === "timeout-now");
    this.#judgeLease(turn, usesLease);
  }

  /** No lease may outlast the promises of a quorum, whose clocks may be fast while the leader's is slow. */
  #judgeLease({ node, message, before, nowUs, options, breach }: Turn, usesLease: boolean): void {
    const sentUs =
      message?.kind === "heartbeat-reply"
        ? this.#roundsUs[message.round - 1]
        : message?.kind === "append-reply"
          ? this.#leader.followers.get(message.from)?.answerableUs
          : undefined;
    const isPromise = options.hasLeaseReads && message?.term === before.term && sentUs !== undefined;
    if (isPromise) this.#promisedUs.set(message.from, Math.max(sentUs, this.#promisedUs.get(message.from) ?? 0));
    if (!isPromise && !usesLease) return;
    const promisedBy = (id: number): number => (id === node ? nowUs : (this.#promisedUs.get(id) ?? 0));
    this.#leaseStartUs = Math.max(this.#leaseStartUs, reachedByQuorum(before.configuration, promisedBy));
    const { electionTimeoutUsMin, clockDriftPpmMax: drift } = options;
    const leaseUs = Math.ceil((electionTimeoutUsMin * (MILLION - drift)) / (MILLION + drift));
    if (usesLease && (!options.hasLeaseReads || nowUs > this.#leaseStartUs + leaseUs))
      breach("raft.reads", "read under its lease, though a quorum may have elected another leader by now");
  }

  judgeRounds(turn: Turn): void {
    const { node, message, steps, nowUs } = turn;
    this.#judgeDelay(turn);
    for (const { name, args } of steps) {
      const [from = 0, context = 0, index = 0] = args;
      if (name === "start-round") this.#roundsUs.push(nowUs);
      else if (name === "begin-read") this.#waiting.push({ from, context, round: this.#roundsUs.length });
      else if (name === "confirm-read" || name === "lease-read") {
        if (name === "confirm-read") this.#judgeConfirmation(turn, from, context);
        if (from === node) this.#reader.confirm(context, index);
        this.#unconfirmedRounds = [];
        this.#confirmableUs = null;
      }
    }
    // A round stays answered when a later configuration needs other voters, so it is counted even if no read waits.
    if (message?.kind === "heartbeat-reply" && message.term === turn.after.term) this.#countAnswers(turn);
  }

  #countAnswers({ node, before }: Turn): number {
    const rounds = this.#roundsUs.length;
    if (this.#answeredRound === rounds) return rounds;
    const roundOf = (id: number): number => (id === node ? rounds : (this.#leader.followers.get(id)?.round ?? 0));
    this.#answeredRound = Math.max(this.#answeredRound, reachedByQuorum(before.configuration, roundOf));
    return this.#answeredRound;
  }

  #judgeConfirmation(turn: Turn, from: number, context: number): void {
    const at = this.#waiting.findIndex((each) => each.from === from && each.context === context);
    const [read] = at === -1 ? [] : this.#waiting.splice(at, 1);
    const isEarly = read === undefined || read.round >= this.#countAnswers(turn);
    if (isEarly)
      turn.breach("raft.reads", `confirmed read ${context} of node ${from} before a quorum had answered a later round`);
  }

  /** A leader may refuse or forget single reads, but not all of them while its quorum responds. */
  #judgeDelay(turn: Turn): void {
    const { input, message, before, steps, nowUs, breach } = turn;
    const rounds = this.#unconfirmedRounds;
    if (this.#answeredRound > (rounds[STREAK_MIN - 1] ?? Number.POSITIVE_INFINITY)) this.#confirmableUs ??= nowUs;
    const isRequest = input.kind === "read" || message?.kind === "read-index";
    if (!isRequest || before.commit < this.#leader.firstIndex) return;
    if (rounds.length < STREAK_MIN) rounds.push(this.#roundsUs.length);
    const waitedUs = nowUs - Math.max(this.#confirmableUs ?? nowUs, turn.resumedUs);
    if (waitedUs > patienceUsMax(turn) && !steps.some(({ name }) => name === "lease-read"))
      breach("raft.reads", `has confirmed no read for ${waitedUs} us, though a quorum has answered a later round`);
  }
}
