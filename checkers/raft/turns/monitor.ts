/**
 * Checks each Raft node's obligations to make progress, whose violation clients seldom notice. It examines turns: a
 * turn is one input of a node, with the resulting messages and state.
 *
 * Another election or a restart hides a node that neglects an obligation, unless only a bare quorum is left. The
 * obligations are local: they use one node's inputs and its own clock, so they hold under every fault. None of them
 * prescribes which messages a node sends, or in which order. A node that sends too many shows up when costs are
 * compared with a baseline.
 */
import type { Listeners, Moment, Monitor, Violation } from "../../monitor.ts";
import { objectsOf } from "../objects.ts";
import type { RaftRecords, RaftStateRecord, RaftStepRecord, RaftTurnRecord, RaftView } from "../record.ts";
import { VoterDuties } from "./elections.ts";
import { FollowerDuties } from "./following.ts";
import { LeaderDuties } from "./leadership.ts";
import { ConfirmationDuties, ReaderDuties } from "./reads.ts";
import { RequestDuties } from "./requests.ts";
import type { Turn, TurnProperty } from "./turn.ts";

/** Maximum delay of a timer in a running process. It allows for rounding and for the order of simultaneous events. */
const TIMER_SLACK_US = 1_000;

/** The parts of a node's state that the obligations of each property depend on. */
const STATE_OF: { readonly [property in TurnProperty]: readonly string[] } = {
  "raft.elections": ["role"],
  "raft.responses": ["log", "role"],
  "raft.replication": ["log"],
  "raft.leadership": ["role", "log", "configuration"],
  "raft.requests": ["log", "configuration", "role"],
  "raft.reads": ["role", "log"],
  "raft.reports": ["log", "role"],
};

const REPORTED = [
  "term",
  "vote",
  "role",
  "commit",
  "durableTerm",
  "durableVote",
  "durableIndex",
  "snapshotIndex",
] as const;

export class RaftTurnsMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.turns";
  readonly listens: Listeners<RaftRecords & { readonly "host.resumed": string }> = {
    "raft.turn": (record, moment) => this.#onTurn(record, moment),
    "raft.step": (record) => this.#nodes.get(record.host)?.onStep(record),
    "raft.state": (record) => this.#nodes.get(record.host)?.onState(record),
    "host.resumed": (host, { timeUs }) => void this.#resumedUs.set(host, timeUs),
  };
  readonly violations: Violation[] = [];
  readonly #nodes: Map<string, NodeDuties> = new Map();
  readonly #resumedUs: Map<string, number> = new Map();
  #judged = 0;

  judged(): number {
    return this.#judged;
  }

  #onTurn(record: RaftTurnRecord, { host, timeUs, isQuarantined, blockedUntilUs }: Moment): void {
    // Skip a quarantined node, whose disk was damaged undetectably. It may have lost part of its state.
    if (isQuarantined) {
      this.#nodes.delete(host);
      return;
    }
    this.#judged += 1;
    const { input, after, nowUs } = record;
    if (input.kind !== "boot") {
      const resumedUs = Math.max(this.#resumedUs.get(host) ?? -Infinity, blockedUntilUs ?? -Infinity);
      this.#nodes.get(host)?.onTurn(record, timeUs <= resumedUs + TIMER_SLACK_US);
      return;
    }
    const breach: Turn["breach"] = (property, what) => {
      if (this.violations.length > 0) return;
      const about = [...STATE_OF[property], ...objectsOf(this.#nodes.get(host)?.last ?? record)];
      this.violations.push({ property, host, message: `${host} ${what}.`, about });
    };
    const times = { isResuming: false, resumedUs: nowUs, waitedForDiskUs: nowUs };
    const rest = { before: after, options: input.options, message: null, steps: [], breach };
    this.#nodes.set(host, new NodeDuties({ ...record, ...times, ...rest }));
  }
}

type Leading = {
  readonly leader: LeaderDuties;
  readonly requests: RequestDuties;
  readonly confirmations: ConfirmationDuties;
};

/** Checks all obligations of one node, from a boot until the next. */
class NodeDuties {
  readonly #follower = new FollowerDuties();
  readonly #reader = new ReaderDuties();
  readonly #voter: VoterDuties;
  #leading: Leading | null = null;
  #steps: RaftStepRecord[] = [];
  #last: Turn;
  #state: RaftStateRecord | null = null;
  /**
   * The index of the newest snapshot whose last chunk has arrived. Until its commit index reaches this index, the node
   * may still be writing the snapshot to disk.
   */
  #receivedIndex = 0;

  constructor(boot: Turn) {
    this.#last = boot;
    this.#voter = new VoterDuties(boot);
  }

  get last(): Turn {
    return this.#last;
  }

  get #applied(): number {
    return this.#state?.applied ?? 0;
  }

  onState(state: RaftStateRecord): void {
    this.#state = state;
  }

  onStep(step: RaftStepRecord): void {
    if (step.name === "serve-read" || step.name === "drop-read")
      this.#reader.judgeOutcome(this.#last, step, this.#applied);
    else this.#steps.push(step);
  }

  onTurn(record: RaftTurnRecord, isResuming: boolean): void {
    // A message arrives only after the previous input is fully processed, so run the final checks of that input now. A
    // call from the application, in contrast, may interrupt the processing.
    if ("from" in record.input) {
      this.#reader.judgeOpenReads(this.#last, this.#applied);
      this.#judgeReport(this.#last);
    }
    const turn = this.#turnOf(record, isResuming);
    this.#last = turn;
    this.#steps = [];
    this.#voter.judge(turn);
    this.#follower.judge(turn);
    this.#reader.judge(turn);
    this.#judgeLeader(turn);
  }

  #turnOf({ node, nowUs, input, sent, after }: RaftTurnRecord, isResuming: boolean): Turn {
    const last = this.#last;
    const before = last.after;
    const message = "from" in input && input.to === node && input.kind !== "repair-request" ? input : null;
    if (message?.kind === "snapshot-chunk" && message.offset + message.data.length >= message.totalBytes)
      this.#receivedIndex = Math.max(this.#receivedIndex, message.snapshotIndex);
    const waitsForDisk = !isDurable(before) || !isDurable(after) || before.commit < this.#receivedIndex;
    return {
      node,
      nowUs,
      input,
      sent,
      after,
      before,
      options: last.options,
      message,
      steps: this.#steps,
      isResuming,
      resumedUs: isResuming ? nowUs : last.resumedUs,
      waitedForDiskUs: isResuming || waitsForDisk ? nowUs : last.waitedForDiskUs,
      breach: last.breach,
    };
  }

  /**
   * Checks that the node's last "raft.state" record matches its actual state. The safety monitors see only those
   * records, so no change may be missing from them.
   */
  #judgeReport({ after, breach }: Turn): void {
    const state = this.#state;
    const field =
      state?.base?.index === after.baseIndex ? REPORTED.find((each) => state[each] !== after[each]) : "baseIndex";
    if (field !== undefined) breach("raft.reports", `has not reported its ${field}, ${after[field]}`);
  }

  #judgeLeader(turn: Turn): void {
    const { before, after } = turn;
    if (this.#leading === null && after.role === "leader") {
      const leader = new LeaderDuties(turn);
      const confirmations = new ConfirmationDuties(leader, this.#reader);
      this.#leading = { leader, confirmations, requests: new RequestDuties(leader) };
    }
    const leading = this.#leading;
    if (leading !== null && after.term === before.term) {
      leading.leader.judge(turn);
      leading.confirmations.judgeIndexesAndLease(turn);
      leading.requests.judge(turn);
      leading.confirmations.judgeRounds(turn);
    }
    if (after.role !== "leader") this.#leading = null;
  }
}

function isDurable(view: RaftView): boolean {
  return view.durableTerm === view.term && view.durableVote === view.vote && view.durableIndex === view.lastIndex;
}
