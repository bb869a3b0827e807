/**
 * The scheduler: in each round it reads the agents' reports, polls every member, and takes one step of a repair or a
 * reseed.
 *
 * It acts only on its stored state and on the replies of the same round, so it may be killed at any point.
 * Observations: "supervisor.decided" before each change of the state (checkers/supervisor/record.ts).
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Host } from "../../sim/host.ts";
import { orExit } from "../kit/files.ts";
import type { Driver, MemberStatus, Task } from "./driver.ts";
import { StateStore } from "./state-store.ts";
import { isFenced, hasNoElectableMember, mayVote } from "./quorum.ts";
import { Repair } from "./repair.ts";
import { found, Reseed } from "./reseed.ts";
import { loadState, SupervisorError, type TaskState } from "./state.ts";
import { shareOf } from "./timeouts.ts";

export type SchedulerTiming = {
  /** The pause between two rounds. Default: 0.5 s. */
  readonly roundUs: number;
  /** How long the cluster must be without a quorum before a reseed. Default: 240 s. */
  readonly reseedTimeoutUs: number;
  /** How long a member of a healthy cluster may be silent or without a leader before it is replaced. Default: 60 s. */
  readonly replaceTimeoutUs: number;
  /** How long a reseed waits for agents that do not reply, if it can do without their data. Default: 10 s. */
  readonly fenceTimeoutUs: number;
};

export type SchedulerOptions = Partial<SchedulerTiming> & {
  readonly driver: Driver;
  /** The desired number of members, from 1 to 7. A larger cluster is not shrunk, but ended members are not replaced. */
  readonly size: number;
};

export type SchedulerView = {
  readonly phase: "founding" | "repairing" | "complete" | "unhealthy" | "fencing";
  readonly generation: number;
  /** True if the last round's health check reached a quorum. */
  readonly isHealthy: boolean;
  /** The voters that are not known to have ended. */
  readonly members: readonly Task[];
  /** A description of what the scheduler is waiting for, or "" if the cluster is complete. */
  readonly waitsFor: string;
};

export type Scheduler = {
  view(): SchedulerView;
  /** Stops the scheduler, and resolves when the current round is over. The members keep running. */
  stop(): Promise<void>;
};

type Progress = Pick<SchedulerView, "phase" | "waitsFor">;
type Options = SchedulerOptions & SchedulerTiming;

const SIZE_MAX = 7;

/**
 * Starts the scheduler's control loop. Rejects with SupervisorError for invalid options or stored state. The program
 * exits if the disk fails.
 */
export async function startScheduler(host: Host, given: SchedulerOptions): Promise<Scheduler> {
  const options = withDefaults(given);
  const store = new StateStore(host, await orExit(host, () => loadState(host)));
  const rounds = new Rounds(host, store, options);
  let progress: Progress = { phase: "unhealthy", waitsFor: "the first round" };
  let isStopping = false;
  const run = async (): Promise<void> => {
    let lastUs = host.clock.monotonicUs();
    while (!isStopping) {
      const nowUs = host.clock.monotonicUs();
      const next = await rounds.next(nowUs - lastUs);
      if (next.waitsFor !== progress.waitsFor)
        host.log(next.waitsFor === "" ? "The cluster is complete." : `Waits for ${next.waitsFor}.`);
      progress = next;
      lastUs = nowUs;
      await host.timers.sleep(options.roundUs);
    }
  };
  const stopped = new Promise<void>((resolve) => host.spawn("scheduler", () => run().then(resolve)));
  return {
    view: () => ({
      ...progress,
      generation: store.state.generation,
      isHealthy: progress.phase === "repairing" || progress.phase === "complete",
      members: store.withRole("voter").filter(({ hasEnded }) => !hasEnded),
    }),
    stop: () => {
      isStopping = true;
      return stopped;
    },
  };
}

function withDefaults({ driver, size, ...given }: SchedulerOptions): Options {
  refuseUnknown(
    "The scheduler",
    given,
    { names: "driver size roundUs reseedTimeoutUs replaceTimeoutUs fenceTimeoutUs" },
    (text) => new SupervisorError(text),
  );
  if (!Number.isInteger(size) || size < 1 || size > SIZE_MAX)
    throw new SupervisorError(`The size must be an integer from 1 to ${SIZE_MAX}, not ${size}.`);
  const timing = {
    roundUs: given.roundUs ?? 500_000,
    reseedTimeoutUs: given.reseedTimeoutUs ?? 240_000_000,
    replaceTimeoutUs: given.replaceTimeoutUs ?? 60_000_000,
    fenceTimeoutUs: given.fenceTimeoutUs ?? 10_000_000,
  };
  for (const [name, value] of Object.entries(timing))
    if (!Number.isSafeInteger(value) || value < 1)
      throw new SupervisorError(`${name} must be a positive integer, not ${value}.`);
  return { driver, size, ...timing };
}

class Rounds {
  readonly #host: Host;
  readonly #store: StateStore;
  readonly #options: Options;
  readonly #repair: Repair;
  #reseed: Reseed | null = null;
  /** How long the cluster has been without a quorum, as counted towards the reseed timeout. Null while it has one. */
  #unhealthyUs: number | null = null;

  constructor(host: Host, store: StateStore, options: Options) {
    this.#host = host;
    this.#store = store;
    this.#options = options;
    this.#repair = new Repair(host, store, options);
    host.sometimes(store.state.isFencing, "supervisor: a boot resumes the fencing");
    const isSeeding = store.withRole("voter").some(({ id, source }) => id === null && source !== null);
    host.sometimes(isSeeding, "supervisor: a boot resumes with the chosen seed");
  }

  async next(stepUs: number): Promise<Progress> {
    const store = this.#store;
    await store.takeReports(await this.#options.driver.survey());
    await this.#clear();
    if (store.state.generation === 0)
      return { phase: "founding", waitsFor: await found(this.#host, store, this.#options.size) };
    if (!store.state.isFencing) {
      this.#reseed = null;
      return await this.#supervise(stepUs);
    }
    this.#unhealthyUs = null;
    this.#reseed ??= new Reseed(this.#host, store, this.#options);
    return { phase: "fencing", waitsFor: await this.#reseed.step(stepUs) };
  }

  /** Stops retired members as soon as their agents are reachable, and deletes the data of discarded tasks. */
  async #clear(): Promise<void> {
    const store = this.#store;
    const { driver } = this.#options;
    const isOffered = ({ agent }: Task): boolean => store.isOffered(agent);
    const running = store.withRole("retired").filter((task) => !task.hasEnded && isOffered(task));
    const discarded = store.withRole("discarded").filter(isOffered);
    const [answers] = await Promise.all([
      Promise.all(discarded.map((task) => driver.destroy(task))),
      Promise.all(running.map((task) => driver.stop(task))),
    ]);
    const gone = discarded.filter((_, i) => answers[i]);
    if (gone.length > 0) await store.save({ tasks: store.tasks.filter((task) => !gone.includes(task)) });
  }

  async #supervise(stepUs: number): Promise<Progress> {
    const store = this.#store;
    const { driver, reseedTimeoutUs } = this.#options;
    const running = store.withRole("learner", "promoting", "voter", "leaving").filter(({ hasEnded }) => !hasEnded);
    const first = running.find(({ role, id }) => role === "voter" && id === null);
    if (first !== undefined) await this.#launchFirst(first);
    const statuses: ReadonlyMap<number, MemberStatus | null> = new Map(
      await Promise.all(running.map(async (task) => [task.number, await driver.status(task)] as const)),
    );
    const isWell = ({ number }: Task): boolean => statuses.get(number)?.hasLeader === true;
    for (const task of running.filter(isWell)) this.#repair.noteWell(task);
    // Do not use a possible learner for the health check, because real etcd rejects most requests at a learner.
    const askable = running.filter((task) => mayVote(task) && task.role !== "promoting" && isWell(task));
    const via = askable.length === 0 ? null : this.#host.random.pick(askable);
    const members = via === null ? null : await driver.members(via);
    if (via !== null && members !== null) {
      this.#unhealthyUs = null;
      const waitsFor = await this.#repair.step({ via, members, isWell, stepUs });
      return { phase: waitsFor === "" ? "complete" : "repairing", waitsFor };
    }
    this.#unhealthyUs = this.#unhealthyUs === null ? 0 : this.#unhealthyUs + shareOf(reseedTimeoutUs, stepUs);
    if (this.#unhealthyUs < reseedTimeoutUs) return { phase: "unhealthy", waitsFor: "a quorum" };
    if (!isFenced(store.tasks) && !hasNoElectableMember(store.tasks, statuses)) {
      this.#host.reachable("supervisor: waits for members that it cannot see");
      return { phase: "unhealthy", waitsFor: "a quorum, or agents to confirm that it is lost" };
    }
    this.#host.sometimes(!isFenced(store.tasks), "supervisor: the members settle a change in doubt");
    await store.save({ isFencing: true });
    return { phase: "fencing", waitsFor: "the members to stop" };
  }

  #launchFirst(task: TaskState): Promise<void> {
    const from = this.#store.tasks.find(({ number }) => number === task.source);
    const known = task.isLossless === true ? { isLossless: true } : {};
    return this.#options.driver.launch(
      task,
      from === undefined ? { kind: "found" } : { kind: "reseed", from, ...known },
    );
  }
}
