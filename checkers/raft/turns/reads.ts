/**
 * Reads (thesis, section 6.4). A leader confirms a read exactly when a quorum has answered a round of heartbeats that
 * began after the request, or at once under its lease. The node that asked serves it as soon as it has applied that
 * index, and drops it only if it was refused or has timed out.
 */
import type { RaftStepRecord } from "../record.ts";
import type { Debts } from "./debts.ts";
import { type LeadershipRules, reachedByQuorum } from "./leadership.ts";
import { describe, patienceUsMax, type Turn } from "./turn.ts";

/** In older repros, a read times out after exactly this many election timeouts. */
const TIMEOUTS = 2;
const MILLION = 1_000_000;

/** It may time out from `fromUs` on, and must by `untilUs`. */
type OwnRead = { readonly fromUs: number; readonly untilUs: number; index: number | null; isRefused: boolean };

/** The reads that the store has asked of this node. */
export class ReaderRules {
  readonly #debts: Debts;
  readonly #open: Map<number, OwnRead> = new Map();

  constructor(debts: Debts) {
    this.#debts = debts;
  }

  confirm(context: number, index: number): void {
    const read = this.#open.get(context);
    if (read !== undefined) read.index ??= index;
  }

  refuse(context: number): void {
    const read = this.#open.get(context);
    if (read !== undefined) read.isRefused = true;
  }

  /** Checks what the previous turn left open, when it is certain to be over. */
  judgeLeftovers({ nowUs, report }: Turn, applied: number): void {
    for (const [context, { index, isRefused, untilUs }] of this.#open) {
      if (index !== null && index <= applied)
        report("raft.reads", `has applied ${applied}, but not served read ${context} at ${index}`);
      if (isRefused || nowUs >= untilUs) report("raft.reads", `still holds read ${context}, which has failed`);
    }
  }

  judge(turn: Turn): void {
    const { input, message, after, nowUs, options, hasSlack, report } = turn;
    const { term, leader } = after;
    const isLeader = after.role === "leader";
    if (input.kind === "read") {
      const { context } = input;
      if (this.#open.size >= (options.readsMax ?? Number.POSITIVE_INFINITY))
        report("raft.reads", `accepted more than ${options.readsMax} reads`);
      const untilUs = nowUs + (hasSlack ? patienceUsMax(turn) : TIMEOUTS * options.electionTimeoutUsMax);
      const fromUs = hasSlack ? nowUs + options.electionTimeoutUsMin : untilUs;
      this.#open.set(context, { fromUs, untilUs, index: null, isRefused: leader === 0 });
      if (!isLeader && leader !== 0) this.#debts.oweNow({ kind: "read-index", to: leader, term, context });
    } else if (message?.kind === "read-index-reply") {
      if (message.isConfirmed) this.confirm(message.context, message.index);
      else this.refuse(message.context);
    } else if (message?.kind === "read-index" && !isLeader) {
      const { from: to, context } = message;
      this.#debts.oweNow({ kind: "read-index-reply", to, term, context, isConfirmed: false });
    }
  }

  /** A step "serve-read" or "drop-read", which follows the turn that caused it. */
  judgeOutcome(turn: Turn, { name, args: [context = 0, index = 0] }: RaftStepRecord, applied: number): void {
    const { nowUs, report, breach } = turn;
    const read = this.#open.get(context);
    this.#open.delete(context);
    if (read === undefined) report("raft.reads", `ended read ${context}, which is not open`);
    else if (name === "drop-read") {
      if (!read.isRefused && nowUs < read.fromUs) report("raft.reads", `dropped read ${context} without cause`);
    } else if (read.index === null || index !== read.index || applied < read.index)
      (applied < index ? breach : report)(
        "raft.reads",
        `served read ${context} at ${index}, having applied ${applied}; it was confirmed at ${read.index}`,
      );
  }
}

type Request = { readonly from: number; readonly context: number };
/** The read needs a quorum for a round after `round`. */
type Waiting = Request & { readonly index: number; readonly round: number };

/** For one term of a leader. */
export class ConfirmationRules {
  readonly #leadership: LeadershipRules;
  readonly #reader: ReaderRules;
  readonly #debts: Debts;
  /** They wait for the first commit of the term. */
  #early: Request[] = [];
  #waiting: Waiting[] = [];
  /** When each round began; rounds count from 1. */
  readonly #roundsUs: number[] = [];
  #confirmedRound = 0;
  /** A change of the membership has cut a lease short. */
  #isLeaseInDoubt = false;
  #hasHandedOver = false;

  constructor(leadership: LeadershipRules, reader: ReaderRules, debts: Debts) {
    this.#leadership = leadership;
    this.#reader = reader;
    this.#debts = debts;
  }

  /** The leadership has ended. */
  end({ node }: Turn): void {
    for (const { from, context } of [...this.#early, ...this.#waiting]) if (from === node) this.#reader.refuse(context);
  }

  judge(turn: Turn): void {
    const { node, input, message, before, after, report } = turn;
    if (input.kind === "read") this.#admit(turn, { from: node, context: input.context });
    if (message?.kind === "read-index") this.#admit(turn, { from: message.from, context: message.context });
    const isReady = this.#early.length > 0 && after.commit >= this.#leadership.firstIndex;
    const isAnswer = message?.kind === "heartbeat-reply" && message.term === after.term;
    const isCounting = isReady || (isAnswer && this.#leadership.followers.has(message.from));
    let unbegun = isReady ? this.#early.length : 0;
    for (const { name, args } of turn.steps) {
      if (name === "start-round") {
        const isFirst = turn.hasSlack && before.role !== "leader";
        if (
          input.kind !== "tick" &&
          !isFirst &&
          (this.#waiting.length === 0 || this.#answeredRound(turn) < this.#roundsUs.length)
        )
          report("raft.reads", `began a needless round of heartbeats after ${describe(input)}`);
        this.#roundsUs.push(turn.nowUs);
      } else if (name === "confirm-read") this.#confirm(turn, args[0]!, args[1]!);
      else if (name === "begin-read" || name === "lease-read") {
        const request = unbegun-- > 0 ? this.#early.shift() : undefined;
        if (request === undefined) report("raft.reads", `began read ${args[1]} before it had committed in its term`);
        else this.#begin(turn, request, name === "lease-read");
      }
    }
    if (unbegun > 0) report("raft.reads", `ignores read ${this.#early[0]!.context} of node ${this.#early[0]!.from}`);
    if (isCounting) this.#judgeWaiting(turn);
    this.#isLeaseInDoubt ||= after.configuration !== before.configuration;
    this.#hasHandedOver ||= turn.sent.some(({ kind }) => kind === "timeout-now");
  }

  #admit({ node, after, options }: Turn, request: Request): void {
    const { from: to, context } = request;
    if (this.#early.length + this.#waiting.length < (options.readsMax ?? Number.POSITIVE_INFINITY))
      this.#early.push(request);
    else if (to === node) this.#reader.refuse(context);
    else this.#debts.oweNow({ kind: "read-index-reply", to, term: after.term, context, isConfirmed: false });
  }

  #answeredRound({ node, before }: Turn): number {
    if (this.#confirmedRound === this.#roundsUs.length) return this.#confirmedRound;
    const { followers } = this.#leadership;
    const roundOf = (id: number): number => (id === node ? this.#roundsUs.length : (followers.get(id)?.round ?? 0));
    this.#confirmedRound = Math.max(this.#confirmedRound, reachedByQuorum(before.configuration, roundOf));
    return this.#confirmedRound;
  }

  #begin(turn: Turn, request: Request, isLeased: boolean): void {
    const { after, nowUs, options, report } = turn;
    const { electionTimeoutUsMin, clockDriftPpmMax: drift } = options;
    const leaseUs = Math.floor((electionTimeoutUsMin * (MILLION - drift)) / (MILLION + drift));
    const isLeasing = options.hasLeaseReads && !this.#hasHandedOver;
    const sinceUs = isLeasing ? this.#roundsUs[this.#answeredRound(turn) - 1] : undefined;
    const hasLease = sinceUs !== undefined && nowUs < sinceUs + leaseUs;
    if (isLeased && !hasLease)
      report("raft.reads", `confirmed read ${request.context} by a lease that it does not hold`);
    // A sole voter gets no responses, and renews its lease only when it reads.
    const isRenewed = !this.#isLeaseInDoubt && after.configuration.voters.length > 1;
    if (!isLeased && hasLease && isRenewed) report("raft.reads", `did not use its lease for read ${request.context}`);
    if (isLeased) this.#answer(turn, request, after.commit);
    else this.#waiting.push({ ...request, index: after.commit, round: this.#roundsUs.length });
  }

  #confirm(turn: Turn, from: number, context: number): void {
    const read = this.#waiting.find((each) => each.from === from && each.context === context);
    this.#waiting = this.#waiting.filter((each) => each !== read);
    if (read !== undefined && read.round < this.#answeredRound(turn)) this.#answer(turn, read, read.index);
    else
      (read !== undefined && turn.hasAddedObligations ? turn.breach : turn.report)(
        "raft.reads",
        `confirmed read ${context} of node ${from} before a quorum had answered a later round`,
      );
  }

  #answer({ node, after }: Turn, { from: to, context }: Request, index: number): void {
    if (to === node) this.#reader.confirm(context, index);
    else this.#debts.oweNow({ kind: "read-index-reply", to, term: after.term, context, isConfirmed: true, index });
  }

  #judgeWaiting(turn: Turn): void {
    // Counted even if no read waits: a round stays answered when a later configuration needs other voters.
    const round = this.#answeredRound(turn);
    const [first] = this.#waiting;
    if (first === undefined) return;
    if (first.round < round || round === this.#roundsUs.length)
      turn.report(
        "raft.reads",
        `keeps read ${first.context} of node ${first.from} waiting, though a quorum has answered round ${round}`,
      );
  }
}
