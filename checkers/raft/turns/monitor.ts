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
import { VoterObligations } from "./elections.ts";
import { FollowerObligations } from "./following.ts";
import { LeaderObligations } from "./leadership.ts";
import { ConfirmationObligations, ReaderObligations } from "./reads.ts";
import { RequestObligations } from "./requests.ts";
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
  readonly #nodes: Map<string, NodeObligations> = new Map();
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
    const violate: Turn["violate"] = (property, what) => {
      if (this.violations.length > 0) return;
      const about = [...STATE_OF[property], ...objectsOf(this.#nodes.get(host)?.last ?? record)];
      this.violations.push({ property, host, message: `${host} ${what}.`, about });
    };
    const times = { isResuming: false, resumedUs: nowUs, waitedForDiskUs: nowUs };
    const rest = { before: after, options: input.options, message: null, steps: [], violate };
    this.#nodes.set(host, new NodeObligations({ ...record, ...times, ...rest }));
  }
}

type Leading = {
  readonly leader: LeaderObligations;
  readonly requests: RequestObligations;
  readonly confirmations: ConfirmationObligations;
};

/** Checks all obligations of one node, from a boot until the next. */
class NodeObligations {
  readonly #follower = new FollowerObligations();
  readonly #reader = new ReaderObligations();
  readonly #voter: VoterObligations;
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
    this.#voter = new VoterObligations(boot);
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
      this.#reader.checkOutcome(this.#last, step, this.#applied);
    else this.#steps.push(step);
  }

  onTurn(record: RaftTurnRecord, isResuming: boolean): void {
    // A message arrives only after the previous input is fully processed, so run the final checks of that input now. A
    // call from the application, in contrast, may interrupt the processing.
    if ("from" in record.input) {
      this.#reader.checkOpenReads(this.#last, this.#applied);
      this.#checkReport(this.#last);
    }
    const turn = this.#turnOf(record, isResuming);
    this.#last = turn;
    this.#steps = [];
    this.#voter.check(turn);
    this.#follower.check(turn);
    this.#reader.check(turn);
    this.#checkLeader(turn);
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
      violate: last.violate,
    };
  }

  /**
   * Checks that the node's last "raft.state" record matches its actual state. The safety monitors see only those
   * records, so no change may be missing from them.
   */
  #checkReport({ after, violate }: Turn): void {
    const state = this.#state;
    const field =
      state?.base?.index === after.baseIndex ? REPORTED.find((each) => state[each] !== after[each]) : "baseIndex";
    if (field !== undefined) violate("raft.reports", `has not reported its ${field}, ${after[field]}`);
  }

  #checkLeader(turn: Turn): void {
    const { before, after } = turn;
    if (this.#leading === null && after.role === "leader") {
      const leader = new LeaderObligations(turn);
      const confirmations = new ConfirmationObligations(leader, this.#reader);
      this.#leading = { leader, confirmations, requests: new RequestObligations(leader) };
    }
    const leading = this.#leading;
    if (leading !== null && after.term === before.term) {
      leading.leader.check(turn);
      leading.confirmations.checkIndexesAndLease(turn);
      leading.requests.check(turn);
      leading.confirmations.checkRounds(turn);
    }
    if (after.role !== "leader") this.#leading = null;
  }
}

function isDurable(view: RaftView): boolean {
  return view.durableTerm === view.term && view.durableVote === view.vote && view.durableIndex === view.lastIndex;
}
