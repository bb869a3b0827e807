/** A reseed needs a lost quorum and the timeout, keeps what reachable survivors had, reuses no revision, and has one seed. */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import type { Fleet } from "./fleet.ts";
import type { PlacedRecord, StateRecord, SupervisorRecords, SupervisorRules } from "./record.ts";

/** What the scheduler has seen in its current boot. Times are the starts of its rounds, on its own clock. */
type Boot = {
  readonly incarnation: number;
  nowUs: number;
  /** Of the last round with a quorum or a new seed, or else of the first round. */
  healthyUs: number;
  /** For each task, since the last seed: the first request to stop, and the last answer. */
  readonly askedUs: Map<number, number>;
  readonly answeredUs: Map<number, number>;
};

/** What a new cluster must begin with, and who had it. */
type Debt = {
  readonly revision: number;
  readonly holder: number;
  readonly generation: number | null;
  readonly source: number | null;
  /** The scheduler omits the bump. */
  readonly isLossless: boolean;
};

/** Since the last answer to a request to stop, or else since the first request. */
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
  readonly #debts: Map<number, Debt> = new Map();
  /** By generation: the first task that the scheduler has launched. */
  readonly #seeds: Map<number, number> = new Map();
  /** Generations whose end was decided for a reason. */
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
      const { askedUs, nowUs } = this.#boot!; // a round has begun
      if (command.call !== "stop" && command.call !== "destroy") return;
      const { number, generation } = command.task;
      if (!askedUs.has(number)) askedUs.set(number, nowUs);
      if (this.#fleet.quorumOf(generation).some(({ task }) => task.number === number))
        this.#fail(`the scheduler stops task ${number}, a voter of a cluster whose quorum is alive.`, moment);
    },
    "supervisor.answer": (answer) => {
      const boot = this.#boot!; // a round has begun
      if (answer.call === "stop") boot.answeredUs.set(answer.task.number, boot.nowUs);
      if (answer.call === "members") boot.healthyUs = boot.nowUs;
    },
    "supervisor.decided": (state, moment) => this.#judge(state, moment),
    "supervisor.started": ({ task, start }, moment) => {
      if (start.kind === "found" && this.#wasHealthy)
        this.#fail("an empty cluster replaces one that had data.", moment);
      if (start.kind !== "join") this.#seeds.set(task.generation, task.number);
    },
    "nested/etcd.applied": ({ label, data }, moment) => {
      const { generation } = this.#fleet.runOf(Number(label.split("-")[1]))!.task; // it has started
      const debt = this.#debts.get(generation);
      this.#debts.delete(generation);
      const first = data.revision - (data.kind === "put" ? 1 : 0);
      const seen = this.#revisionMax;
      this.#revisionMax = Math.max(seen, data.revision);
      if (debt === undefined || this.#fleet.runOf(debt.source ?? 0)?.isHarmed === true) return;
      if (debt.isLossless) {
        if (first < seen)
          this.#fail(
            `cluster ${generation} begins at revision ${first} without a bump, but ${seen} was applied.`,
            moment,
          );
        return;
      }
      // The bump must not pass for writes that were kept.
      const bump = debt.source === null ? 0 : this.#rules.revisionBump * (generation - (debt.generation ?? generation));
      if (first >= debt.revision + bump) return;
      const had = `task ${debt.holder} had revision ${debt.revision} and was reachable`;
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

  #judge(state: StateRecord, moment: Moment): void {
    const { generation, isFencing, tasks } = state;
    const boot = this.#boot!; // a round has begun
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
    const seed = tasks.at(-1)!; // a generation begins with its first task
    const unconfirmed = before.tasks.filter((task) => task.generation === generation - 1 && task.role === "voter");
    if (unconfirmed.length > 0 && !unconfirmed.some((task) => this.#fleet.isConfirmedEnded(task)))
      this.#fail(`a seed is chosen although no voter of cluster ${generation - 1} has ended.`, moment);
    if ((this.#seeds.get(generation) ?? seed.number) !== seed.number)
      this.#fail(`cluster ${generation} gets a second seed.`, moment);
    const unheard = before.tasks.find(
      ({ number, role }) =>
        role !== "discarded" && !boot.answeredUs.has(number) && silenceOf(number, boot) < this.#rules.fenceTimeoutUs,
    );
    if (unheard !== undefined) this.#fail(`a seed is chosen without waiting for task ${unheard.number}.`, moment);
    this.#debts.set(generation, {
      ...this.#mostHeld(before.tasks, boot),
      source: seed.source,
      isLossless: seed.isLossless === true,
    });
    boot.healthyUs = boot.nowUs;
    boot.askedUs.clear();
    boot.answeredUs.clear();
  }

  /** A survivor counts as reachable unless it was asked, and has been silent for the whole timeout. */
  #mostHeld(tasks: readonly PlacedRecord[], boot: Boot): Omit<Debt, "source" | "isLossless"> {
    const held = tasks.flatMap(({ number, role, generation }) => {
      const run = this.#fleet.runOf(number);
      const silentUs = silenceOf(number, boot);
      if (run === undefined || run.isHarmed || role === "discarded" || silentUs >= this.#rules.fenceTimeoutUs)
        return [];
      return [{ generation, holder: number, revision: this.#fleet.revisionHeldBy(run) }];
    });
    // A later cluster has replaced an earlier one even if it began with less.
    const latest = Math.max(...tasks.filter(({ number }) => this.#hasLog(number)).map((task) => task.generation));
    const [most] = held.filter(({ generation }) => generation >= latest).sort((a, b) => b.revision - a.revision);
    return most ?? { revision: 0, holder: 0, generation: null };
  }

  #hasLog(number: number): boolean {
    return (this.#fleet.runOf(number)?.raft ?? null) !== null;
  }
}
