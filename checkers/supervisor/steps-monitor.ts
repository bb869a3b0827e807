/**
 * Checks that every membership change by the scheduler is justified by the replies that it has received, and that the
 * scheduler does not ignore a task's confirmed end.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import type { Fleet } from "./fleet.ts";
import type {
  CommandRecord,
  ListingRecord,
  PlacedRecord,
  StateRecord,
  SupervisorRecords,
  SupervisorRules,
  ViewRecord,
} from "./record.ts";

/** The replies that the scheduler has received in one round of its control loop. */
type Round = {
  readonly incarnation: number;
  readonly nowUs: number;
  readonly well: Set<number>;
  readonly offered: Set<string>;
  /** The numbers of the tasks that this round's survey of the agents reported as ended. */
  ended: readonly number[];
  members: readonly ListingRecord[] | null;
  changes: number;
};

const WANTED: readonly string[] = ["learner", "promoting", "voter"];

export class StepsMonitor implements Monitor<SupervisorRecords> {
  readonly name: string = "supervisor.steps";
  readonly violations: Violation[] = [];
  readonly #fleet: Fleet;
  readonly #rules: SupervisorRules;
  #round: Round | null = null;
  #state: StateRecord = { generation: 0, isFencing: false, tasks: [] };
  /**
   * False from a scheduler's restart until its next decision, because it may load an older state than it last decided.
   */
  #isStateKnown = true;
  /**
   * For each task, the start of the last round of this boot in which it was placed or reported that it has a leader.
   */
  readonly #wellUs: Map<number, number> = new Map();
  #bootUs = 0;
  #commands = 0;

  constructor(fleet: Fleet, rules: SupervisorRules) {
    this.#fleet = fleet;
    this.#rules = rules;
  }

  readonly listens: Monitor<SupervisorRecords>["listens"] = {
    "supervisor.round": ({ nowUs, view }, moment) => {
      const { incarnation } = moment;
      if (this.#round?.incarnation !== incarnation) {
        this.#wellUs.clear();
        this.#bootUs = nowUs;
        this.#isStateKnown = this.#round === null;
      } else if (view !== null) this.#checkRound(this.#round, view, moment);
      this.#round = { incarnation, nowUs, well: new Set(), offered: new Set(), ended: [], members: null, changes: 0 };
    },
    "supervisor.answer": (answer) => {
      const round = this.#round!; // Set by the first round, which precedes every reply.
      if (answer.call === "members") round.members = answer.members;
      if (answer.call === "status" && answer.hasLeader) {
        round.well.add(answer.task.number);
        this.#wellUs.set(answer.task.number, round.nowUs);
      }
      if (answer.call !== "survey") return;
      for (const { agent } of answer.reports) round.offered.add(agent);
      const isReported = (task: PlacedRecord): boolean =>
        answer.reports.some(
          ({ agent, session, ended }) =>
            agent === task.agent && (session > task.session || ended.includes(task.number)),
        );
      round.ended = this.#state.tasks.filter(isReported).map(({ number }) => number);
    },
    "supervisor.command": (command, moment) => this.#checkCommand(command, moment),
    "supervisor.decided": (state, moment) => {
      for (const task of state.tasks) {
        const was = this.#state.tasks.find(({ number }) => number === task.number);
        const problem = this.#isStateKnown ? this.#problemOf(task, was, state) : null;
        if (problem !== null) this.#fail(`task ${task.number} ${problem}.`, moment);
        if (task.hasEnded && !this.#fleet.isConfirmedEnded(task))
          this.#fail(`task ${task.number} counts as ended without its agent's word.`, moment);
      }
      this.#state = state;
      this.#isStateKnown = true;
    },
  };

  judged(): number {
    return this.#commands;
  }

  #fail(message: string, { timeUs }: Moment): void {
    this.violations.push({ message, timeUs });
  }

  #taskOf({ peerUrl }: ListingRecord): PlacedRecord | undefined {
    return this.#state.tasks.find((task) => this.#rules.peerUrlOf(task) === peerUrl);
  }

  /**
   * Returns the cluster's size if a quorum listed the members in this round and all are healthy voters; otherwise 0.
   */
  #settledSize({ members, well }: Round): number {
    const isSettled = (listing: ListingRecord): boolean =>
      !listing.isLearner && well.has(this.#taskOf(listing)?.number ?? 0);
    return members?.every(isSettled) === true ? members.length : 0;
  }

  #checkRound(round: Round, view: ViewRecord, moment: Moment): void {
    if (view.isHealthy !== (round.members !== null)) this.#fail(`the view has isHealthy: ${view.isHealthy}.`, moment);
    if (!this.#isStateKnown) return;
    const { tasks, isFencing } = this.#state;
    const ignored = tasks.find(({ number, hasEnded }) => !hasEnded && round.ended.includes(number));
    if (ignored !== undefined) this.#fail(`the reported end of task ${ignored.number} is ignored.`, moment);
    const isComplete = view.phase === "complete";
    if (isComplete !== (view.waitsFor === "") || (isComplete && this.#settledSize(round) !== this.#rules.size))
      this.#fail(`the view is "${view.phase}", and waits for "${view.waitsFor}".`, moment);
    if (isFencing && view.phase !== "fencing") this.#fail(`the view is "${view.phase}" during a reseed.`, moment);
    if (view.members.some(({ number }) => round.ended.includes(number)))
      this.#fail("the view lists a member that has ended.", moment);
  }

  #checkCommand(command: CommandRecord, moment: Moment): void {
    const round = this.#round!; // Set by the first round, which precedes every command.
    const { call } = command;
    this.#commands += 1;
    if (call !== "add" && call !== "promote" && call !== "remove") return;
    const fail = (problem: string): void => this.#fail(`the scheduler sends "${call}" ${problem}.`, moment);
    if (round.members === null) fail("without a health check");
    if (++round.changes > 1) fail("in the same round as another change");
    if (round.members === null || !this.#isStateKnown) return;
    const listed = round.members.map((listing) => ({ ...listing, task: this.#taskOf(listing) }));
    const target = "id" in command ? listed.find(({ id }) => id === command.id)?.task : undefined;
    const isDead = ({ task }: { task: PlacedRecord | undefined }): boolean => task?.hasEnded ?? true;
    if (call === "add" && listed.length >= this.#rules.size) fail("to a cluster of full size");
    if (call !== "remove" && listed.some(isDead)) fail("before it has removed a dead member");
    if (call === "promote" && target?.role !== "promoting") fail("without having stored that");
    if (call === "remove" && WANTED.includes(target?.role ?? "")) fail("without having stored that");
    if (call === "remove" && target?.hasEnded === false && target.role === "leaving" && listed.some(isDead))
      fail("for a running member before a dead one");
  }

  #problemOf(task: PlacedRecord, was: PlacedRecord | undefined, next: StateRecord): string | null {
    const round = this.#round!; // Set by the first round, which precedes every decision.
    if (was === undefined) return this.#problemOfPlacing(task, round);
    if (task.role === was.role || (task.role === "retired" && next.generation > this.#state.generation)) return null;
    if (round.members === null) return `becomes ${task.role} without a health check`;
    const listing = round.members.find(({ peerUrl }) => peerUrl === this.#rules.peerUrlOf(task));
    if (task.role === "promoting") return round.well.has(task.number) ? null : "is promoted although it is not well";
    if (task.role === "voter")
      return listing?.isLearner === false ? null : "counts as a voter, but is not listed as one";
    if (task.role === "retired") return listing === undefined ? null : "counts as removed, but is listed";
    if (was.role === "retired")
      return this.#settledSize(round) === this.#rules.size ? null : "loses its data before the cluster is complete";
    if (task.role === "discarded" && was.role !== "learner") return "is discarded although it may be a voter";
    return task.hasEnded ? null : this.#problemOfGivingUp(was, round);
  }

  #problemOfPlacing(task: PlacedRecord, round: Round): string | null {
    this.#wellUs.set(task.number, round.nowUs);
    if (!round.offered.has(task.agent)) return `is placed on ${task.agent} without an offer`;
    if (this.#state.tasks.some(({ agent, hasEnded }) => agent === task.agent && !hasEnded))
      return `is placed on ${task.agent}, where another one may run`;
    if (task.role !== "learner") return null;
    if (this.#state.tasks.some(({ role }) => role === "learner" || role === "promoting"))
      return "is placed while another one is joining";
    const size = this.#settledSize(round);
    return size > 0 && size < this.#rules.size ? null : "is placed although the cluster is unhealthy or complete";
  }

  #problemOfGivingUp(task: PlacedRecord, { nowUs, well, offered }: Round): string | null {
    const { tasks } = this.#state;
    const silentUs = nowUs - (this.#wellUs.get(task.number) ?? this.#bootUs);
    if (silentUs < this.#rules.replaceTimeoutUs) return `is given up ${silentUs} µs after it was well`;
    if (tasks.some(({ role }) => role === "leaving")) return "is given up while another one is leaving";
    if (task.role !== "voter") return null;
    const others = tasks.filter(({ role, number }) => role === "voter" && number !== task.number);
    if (2 * others.filter(({ number }) => well.has(number)).length <= others.length)
      return "is given up although the quorum may need it";
    const isFree = (agent: string): boolean => tasks.every((other) => other.agent !== agent || other.hasEnded);
    return [...offered].some(isFree) ? null : "is given up without a place for its successor";
  }
}
