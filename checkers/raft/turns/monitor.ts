/**
 * Watches the inputs of each Raft node, and checks that the node does what each input requires and nothing else.
 *
 * Timeouts and retries hide a node that ignores a message, repeats work or gives up too early: clients only see a delay.
 * These rules are local. They use one node's inputs and its own clock, so they hold under every fault. Most are design
 * rules; the obligations call `breach`.
 */
import { addViolation, designRule, type RuleSet } from "../../design-rule.ts";
import type { Listeners, Moment, Monitor, Violation } from "../../monitor.ts";
import { objectsOf } from "../objects.ts";
import type { RaftRecords, RaftStateRecord, RaftStepRecord, RaftTurnRecord } from "../record.ts";
import { CompactionRules } from "./compaction.ts";
import { Debts } from "./debts.ts";
import { Duties } from "./duties.ts";
import { ElectionRules } from "./elections.ts";
import { FollowerRules } from "./following.ts";
import { LeadershipRules } from "./leadership.ts";
import { ConfirmationRules, ReaderRules } from "./reads.ts";
import { judgeRequestOfFollower, RequestRules } from "./requests.ts";
import { TIMER_SLACK_US, type Turn, type TurnProperty } from "./turn.ts";

/** The parts of a node's state that the rules of each property depend on. */
const STATE_OF: { readonly [property in TurnProperty]: readonly string[] } = {
  "raft.elections": ["role"],
  "raft.responses": ["log", "role"],
  "raft.replication": ["log"],
  "raft.leadership": ["role", "log", "configuration"],
  "raft.requests": ["log", "configuration", "role"],
  "raft.reads": ["role", "log"],
  "raft.compaction": ["snapshot", "log"],
  "raft.reports": ["log", "role"],
};

export class RaftTurnsMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.turns";
  readonly listens: Listeners<RaftRecords & { readonly "host.resumed": string }> = {
    "raft.turn": (record, moment) => this.#onTurn(record, moment),
    "raft.step": (record) => this.#nodes.get(record.host)?.onStep(record),
    "raft.state": (record) => this.#nodes.get(record.host)?.onState(record),
    "host.resumed": (host, { timeUs }) => void this.#resumedUs.set(host, timeUs),
  };
  readonly violations: Violation[] = [];
  readonly #nodes: Map<string, NodeRules> = new Map();
  readonly #resumedUs: Map<string, number> = new Map();
  readonly #ruleSet: Required<RuleSet>;
  #judged = 0;

  constructor({ hasSlack = false, hasAddedObligations = false }: RuleSet = {}) {
    this.#ruleSet = { hasSlack, hasAddedObligations };
  }

  judged(): number {
    return this.#judged;
  }

  #onTurn(record: RaftTurnRecord, { host, timeUs, isQuarantined, blockedUntilUs }: Moment): void {
    // A quarantined node may have lost part of its state.
    if (isQuarantined) {
      this.#nodes.delete(host);
      return;
    }
    this.#judged += 1;
    const { input } = record;
    if (input.kind !== "boot") {
      const resumedUs = Math.max(this.#resumedUs.get(host) ?? -Infinity, blockedUntilUs ?? -Infinity);
      this.#nodes.get(host)?.onTurn(record, timeUs <= resumedUs + TIMER_SLACK_US);
      return;
    }
    // After a departure the design rules no longer know the node's state, so only the first one counts.
    const add = (property: TurnProperty, what: string, fields: Partial<Violation> = {}): void => {
      const about = [...STATE_OF[property], ...objectsOf(this.#nodes.get(host)?.last ?? record)];
      addViolation(this.violations, { property, host, message: `${host} ${what}.`, about, ...fields }, 1);
    };
    const report: Turn["report"] = (property, what, differences = []) => {
      if (this.violations.length === 0) add(property, what, { differences, designRule: designRule() });
    };
    const rest = { before: record.after, options: input.options, message: null, steps: [], terms: [], report };
    const boot = { ...record, ...rest, isResuming: false, ...this.#ruleSet, breach: add };
    this.#nodes.set(host, new NodeRules(boot));
  }
}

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

type Leading = {
  readonly leadership: LeadershipRules;
  readonly requests: RequestRules;
  readonly confirmations: ConfirmationRules;
};

/** The rules for one boot of one node. */
class NodeRules {
  readonly #debts = new Debts();
  readonly #following = new FollowerRules(this.#debts);
  readonly #reader = new ReaderRules(this.#debts);
  readonly #compaction = new CompactionRules();
  readonly #elections: ElectionRules;
  readonly #duties: Duties;
  readonly #terms: number[] = [];
  #leading: Leading | null = null;
  #steps: RaftStepRecord[] = [];
  #last: Turn;
  #state: RaftStateRecord | null = null;

  constructor(boot: Turn) {
    this.#last = boot;
    this.#duties = new Duties(boot);
    this.#elections = new ElectionRules(boot, this.#debts);
  }

  get last(): Turn {
    return this.#last;
  }

  get #applied(): number {
    return this.#state?.applied ?? 0;
  }

  onState(state: RaftStateRecord): void {
    const { change } = state;
    this.#state = state;
    if (change === null) return;
    let index = change.kind === "suffix" ? change.from : change.baseIndex + 1;
    for (const { term } of change.entries) this.#terms[index++] = term;
  }

  onStep(step: RaftStepRecord): void {
    if (step.name === "serve-read" || step.name === "drop-read")
      this.#reader.judgeOutcome(this.#last, step, this.#applied);
    else this.#steps.push(step);
  }

  onTurn({ node, nowUs, input, sent, after }: RaftTurnRecord, isResuming: boolean): void {
    const { after: before, options, hasSlack, hasAddedObligations, report, breach } = this.#last;
    const isMessage = "from" in input;
    const message = isMessage && input.to === node && input.kind !== "repair-request" ? input : null;
    const steps = this.#steps;
    const terms = this.#terms;
    const turn: Turn = {
      node,
      nowUs,
      input,
      sent,
      after,
      before,
      options,
      message,
      steps,
      terms,
      isResuming,
      hasSlack,
      hasAddedObligations,
      report,
      breach,
    };
    // The store may make a request in the middle of a turn, but a message arrives only between turns.
    if (isMessage) {
      this.#reader.judgeLeftovers(this.#last, this.#applied);
      this.#judgeReport(this.#last);
    }
    this.#last = turn;
    this.#steps = [];
    if (hasAddedObligations) this.#duties.judgeVoter(turn);
    this.#elections.judge(turn, this.#following.isInstalling);
    this.#following.judge(turn);
    this.#reader.judge(turn);
    this.#judgeLeader(turn);
    this.#compaction.judge(turn, this.#leading?.leadership ?? null);
    this.#debts.settle(turn);
  }

  /** The safety monitors see only "raft.state" records, so no change may be missing from those. */
  #judgeReport({ after, report }: Turn): void {
    const state = this.#state;
    const field =
      state?.base?.index === after.baseIndex ? REPORTED.find((each) => state[each] !== after[each]) : "baseIndex";
    if (field !== undefined) report("raft.reports", `has not reported its ${field}, ${after[field]}`);
  }

  #judgeLeader(turn: Turn): void {
    const { before, after } = turn;
    if (this.#leading === null && after.role === "leader") {
      const leadership = new LeadershipRules(turn);
      const confirmations = new ConfirmationRules(leadership, this.#reader, this.#debts);
      this.#leading = { leadership, confirmations, requests: new RequestRules(leadership) };
    }
    const leading = this.#leading;
    if (leading === null) judgeRequestOfFollower(turn, this.#debts);
    else if (after.term === before.term) {
      leading.leadership.judge(turn);
      if (turn.hasAddedObligations) this.#duties.judgeLeader(turn, leading.leadership);
      leading.requests.judge(turn);
      leading.confirmations.judge(turn);
    }
    if (after.role === "leader") return;
    leading?.confirmations.end(turn);
    this.#leading = null;
  }
}
