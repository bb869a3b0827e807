/**
 * Checks the supervisor's reseeds, which start a new cluster from one surviving member's data. A reseed may begin only
 * after the quorum has been lost for `reseedTimeoutUs`. The new cluster must keep the writes that survivors had, must
 * not reuse a revision, and must start from exactly one seed member.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import type { Fleet } from "./fleet.ts";
import type { PlacedRecord, StateRecord, SupervisorRecords, SupervisorRules } from "./record.ts";

/** What the scheduler has seen in its current boot. Times are the starts of its rounds, on its own clock. */
type Boot = {
  readonly incarnation: number;
  nowUs: number;
  /** Start of the last round that reached a quorum or chose a new seed, or else of the boot's first round. */
  healthyUs: number;
  /** When each task was first requested to stop, since the last seed was chosen. `answeredUs` has its last reply. */
  readonly askedUs: Map<number, number>;
  readonly answeredUs: Map<number, number>;
};

/** The minimum revision that a reseeded cluster must start with, and the surviving task (`holder`) that had it. */
type RequiredRevision = {
  readonly revision: number;
  readonly holder: number;
  readonly generation: number | null;
  readonly source: number | null;
  /** True if the scheduler considers the reseed lossless, and therefore does not bump the revision. */
  readonly isLossless: boolean;
};

/**
 * Returns the time since a task's last reply to a stop request, or else since the first such request; 0 if none was
 * sent.
 */
function silenceOf(number: number, { nowUs, askedUs, answeredUs }: Boot): number {
  return nowUs - (answeredUs.get(number) ?? askedUs.get(number) ?? nowUs);
}

export class ReseedMonitor implements Monitor<SupervisorRecords> {
  readonly name: string = "supervisor.reseeds";
  readonly violations: Violation[] = [];
  readonly #fleet: Fleet;
  readonly #rules: SupervisorRules;
  #boot: Boot | null = null;
  #state: StateRecord = { generation: 0, isFencing: false, tasks: [] };
  readonly #requiredRevisions: Map<number, RequiredRevision> = new Map();
  /** The number of the task that started each generation's cluster, by generation. */
  readonly #seeds: Map<number, number> = new Map();
  /** The generations for which the scheduler has begun a reseed. Each such decision is checked only once. */
  readonly #givenUp: Set<number> = new Set();
  #wasHealthy = false;
  /** The highest revision that any member has applied. */
  #revisionMax = 0;

  constructor(fleet: Fleet, rules: SupervisorRules) {
    this.#fleet = fleet;
    this.#rules = rules;
  }

  readonly listens: Monitor<SupervisorRecords>["listens"] = {
    "supervisor.round": ({ nowUs }, { incarnation }) => {
      if (this.#boot?.incarnation !== incarnation)
        this.#boot = { incarnation, nowUs, healthyUs: nowUs, askedUs: new Map(), answeredUs: new Map() };
      this.#boot.nowUs = nowUs;
    },
    "supervisor.command": (command, moment) => {
      const { askedUs, nowUs } = this.#boot!; // Set by the first round, which precedes every command.
      if (command.call !== "stop" && command.call !== "destroy") return;
      const { number, generation } = command.task;
      if (!askedUs.has(number)) askedUs.set(number, nowUs);
      if (this.#fleet.quorumOf(generation).some(({ task }) => task.number === number))
        this.#fail(`the scheduler stops task ${number}, a voter of a cluster whose quorum is alive.`, moment);
    },
    "supervisor.answer": (answer) => {
      const boot = this.#boot!; // Set by the first round, which precedes every reply.
      if (answer.call === "stop") boot.answeredUs.set(answer.task.number, boot.nowUs);
      if (answer.call === "members") boot.healthyUs = boot.nowUs;
    },
    "supervisor.decided": (state, moment) => this.#checkDecision(state, moment),
    "supervisor.started": ({ task, start }, moment) => {
      if (start.kind === "found" && this.#wasHealthy)
        this.#fail("an empty cluster replaces one that had data.", moment);
      if (start.kind !== "join") this.#seeds.set(task.generation, task.number);
    },
    "nested/etcd.applied": ({ label, data }, moment) => {
      const { generation } = this.#fleet.runOf(Number(label.split("-")[1]))!.task; // The task has started.
      const required = this.#requiredRevisions.get(generation);
      this.#requiredRevisions.delete(generation);
      const first = data.revision - (data.kind === "put" ? 1 : 0);
      const seen = this.#revisionMax;
      this.#revisionMax = Math.max(seen, data.revision);
      if (required === undefined || this.#fleet.runOf(required.source ?? 0)?.isDamaged === true) return;
      if (required.isLossless) {
        if (first < seen)
          this.#fail(
            `cluster ${generation} begins at revision ${first} without a bump, but ${seen} was applied.`,
            moment,
          );
        return;
      }
      // Add the revision bump to the requirement, or the bump would hide lost writes.
      const bump =
        required.source === null ? 0 : this.#rules.revisionBump * (generation - (required.generation ?? generation));
      if (first >= required.revision + bump) return;
      const had = `task ${required.holder} had revision ${required.revision} on an intact disk`;
      this.#fail(
        `cluster ${generation} begins at revision ${first}, but ${had}, and the reseed must add ${bump}.`,
        moment,
      );
    },
  };

  judged(): number {
    return this.#seeds.size;
  }

  #fail(message: string, { timeUs }: Moment): void {
    this.violations.push({ message, timeUs });
  }

  #checkDecision(state: StateRecord, moment: Moment): void {
    const { generation, isFencing, tasks } = state;
    const boot = this.#boot!; // Set by the first round, which precedes every decision.
    const before = this.#state;
    this.#state = state;
    this.#wasHealthy ||= tasks.some(({ role }) => role === "learner");
    if (isFencing && !this.#givenUp.has(generation)) {
      this.#givenUp.add(generation);
      const quorum = this.#fleet.quorumOf(generation).map(({ task }) => task.number);
      if (quorum.length > 0) this.#fail(`a reseed begins while tasks ${quorum.join(", ")} are a quorum.`, moment);
      if (boot.nowUs - boot.healthyUs < this.#rules.reseedTimeoutUs)
        this.#fail(`a reseed begins after only ${boot.nowUs - boot.healthyUs} µs without a quorum.`, moment);
    }
    if (generation <= before.generation) return;
    const seed = tasks.at(-1)!; // A new generation's seed is the newest task.
    const unconfirmed = before.tasks.filter((task) => task.generation === generation - 1 && task.role === "voter");
    if (unconfirmed.length > 0 && !unconfirmed.some((task) => this.#fleet.isConfirmedEnded(task)))
      this.#fail(`a seed is chosen although no voter of cluster ${generation - 1} has ended.`, moment);
    if ((this.#seeds.get(generation) ?? seed.number) !== seed.number)
      this.#fail(`cluster ${generation} gets a second seed.`, moment);
    const unanswered = before.tasks.find(
      ({ number, role }) =>
        role !== "discarded" && !boot.answeredUs.has(number) && silenceOf(number, boot) < this.#rules.fenceTimeoutUs,
    );
    if (unanswered !== undefined) this.#fail(`a seed is chosen without waiting for task ${unanswered.number}.`, moment);
    this.#requiredRevisions.set(generation, {
      ...this.#mostHeld(before.tasks),
      source: seed.source,
      isLossless: seed.isLossless === true,
    });
    boot.healthyUs = boot.nowUs;
    boot.askedUs.clear();
    boot.answeredUs.clear();
  }

  /** Returns the highest revision held by an undamaged survivor of the latest cluster, reachable or not. */
  #mostHeld(tasks: readonly PlacedRecord[]): Omit<RequiredRevision, "source" | "isLossless"> {
    const held = tasks.flatMap(({ number, role, generation }) => {
      const run = this.#fleet.runOf(number);
      if (run === undefined || run.isDamaged || role === "discarded") return [];
      return [{ generation, holder: number, revision: this.#fleet.revisionHeldBy(run) }];
    });
    // Only the latest cluster counts: it supersedes earlier clusters even if it started with fewer writes.
    const latest = Math.max(...tasks.filter(({ number }) => this.#hasLog(number)).map((task) => task.generation));
    const [most] = held.filter(({ generation }) => generation >= latest).sort((a, b) => b.revision - a.revision);
    return most ?? { revision: 0, holder: 0, generation: null };
  }

  #hasLog(number: number): boolean {
    return (this.#fleet.runOf(number)?.raft ?? null) !== null;
  }
}
