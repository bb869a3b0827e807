/** Keeps a healthy cluster at its size, one change at a time: first removals, then one learner, then its promotion. */
import type { Host } from "../../sim/host.ts";
import type { Driver, Member, Task } from "./driver.ts";
import type { StateStore } from "./state-store.ts";
import type { TaskState } from "./state.ts";
import { shareOf } from "./timeouts.ts";

/** The result of one round's successful health check. */
export type Health = {
  /** The member through which a quorum was confirmed. `members` is the list that it returned. */
  readonly via: Task;
  readonly members: readonly Member[];
  /** True if the task has replied in this round, and reported that it has a leader. */
  readonly isWell: (task: Task) => boolean;
  /** The time since the previous round started. */
  readonly stepUs: number;
};

type RepairOptions = { readonly driver: Driver; readonly size: number; readonly replaceTimeoutUs: number };

export class Repair {
  readonly #host: Host;
  readonly #store: StateStore;
  readonly #options: RepairOptions;
  /** For each task number, how long the task has been silent or without a leader while the cluster was healthy. */
  #unwellUs: Map<number, number> = new Map();

  constructor(host: Host, store: StateStore, options: RepairOptions) {
    this.#host = host;
    this.#store = store;
    this.#options = options;
  }

  /** Takes one repair step. Returns a description of what the cluster is waiting for, or "" if it is complete. */
  async step(health: Health): Promise<string> {
    await this.#reconcile(health.members);
    await this.#giveUp(health);
    return (await this.#remove(health)) ?? (await this.#admit(health)) ?? (await this.#grow(health));
  }

  /** Restarts the timeout of a task that is well. Call it in every round, even if the health check then fails. */
  noteWell({ number }: Task): void {
    this.#unwellUs.delete(number);
  }

  #listingOf(task: Task, members: readonly Member[]): Member | undefined {
    return members.find(({ peerUrl }) => peerUrl === this.#options.driver.peerUrlOf(task));
  }

  /**
   * Updates the tasks' roles from the member list, which shows the outcome of earlier commands, even from earlier
   * boots.
   */
  async #reconcile(members: readonly Member[]): Promise<void> {
    const store = this.#store;
    if (!store.state.isFounded) await store.save({ isFounded: true });
    for (const task of store.withRole("learner", "promoting", "voter", "leaving")) {
      const listing = this.#listingOf(task, members);
      if (listing === undefined) {
        if (task.role !== "learner") await store.update([task], { role: "retired" });
      } else if (task.id === null) await store.update([task], { id: listing.id });
      else if (task.role === "promoting" && !listing.isLearner) await store.update([task], { role: "voter" });
    }
  }

  /**
   * Marks for removal all tasks that have ended. If there are none, marks one task that has been unhealthy for too
   * long.
   */
  async #giveUp({ isWell, stepUs }: Health): Promise<void> {
    const store = this.#store;
    const wanted = store.withRole("learner", "promoting", "voter");
    const unwell = wanted.filter((task) => !isWell(task));
    const shareUs = shareOf(this.#options.replaceTimeoutUs, stepUs);
    this.#unwellUs = new Map(unwell.map(({ number }) => [number, (this.#unwellUs.get(number) ?? 0) + shareUs]));
    const ended = wanted.filter(({ hasEnded }) => hasEnded);
    for (const task of ended) await this.#dismiss(task);
    const overdue = unwell.find(({ number }) => this.#unwellUs.get(number)! >= this.#options.replaceTimeoutUs);
    if (overdue === undefined || ended.length > 0 || store.withRole("leaving").length > 0) return;
    // An unresponsive voter may still be part of the quorum. Remove it only if the other voters have a healthy
    // majority, and an agent is free for its replacement.
    const others = store.withRole("voter").filter(({ number }) => number !== overdue.number);
    const isSpared = 2 * others.filter(isWell).length > others.length && store.freeAgents().length > 0;
    if (overdue.role === "voter" && !isSpared) return;
    this.#host.reachable("supervisor: a member that does not answer is given up");
    await this.#dismiss(overdue);
  }

  #dismiss(task: TaskState): Promise<void> {
    return this.#store.update([task], { role: task.role === "learner" ? "discarded" : "leaving" });
  }

  /**
   * Removes one listed member that is not wanted, such as a learner that a delayed command added for an abandoned task.
   * Returns what the cluster is waiting for, or null if there is nothing to remove.
   */
  async #remove({ via, members }: Health): Promise<string | null> {
    const store = this.#store;
    const listingsOf = (tasks: readonly Task[]): unknown[] => tasks.map((task) => this.#listingOf(task, members));
    const wanted = listingsOf(store.withRole("learner", "promoting", "voter"));
    const running = listingsOf(store.withRole("leaving").filter(({ hasEnded }) => !hasEnded));
    const unwanted = members.filter((member) => !wanted.includes(member));
    // Remove dead members first, because until they are gone the quorum may need a running member that is leaving.
    const member = unwanted.find((each) => !running.includes(each)) ?? unwanted[0];
    if (member === undefined) return null;
    this.#host.mark("supervisor.removing");
    await this.#options.driver.remove(via, member.id);
    return `the removal of member ${member.id}`;
  }

  async #admit({ via, isWell }: Health): Promise<string | null> {
    const { driver } = this.#options;
    const [task] = this.#store.withRole("learner", "promoting");
    if (task === undefined) return null;
    if (task.id === null) {
      this.#host.mark("supervisor.adding");
      await driver.addLearner(via, task);
    } else if (isWell(task)) {
      if (task.role === "learner") await this.#store.update([task], { role: "promoting" });
      this.#host.mark("supervisor.promoting");
      await driver.promote(via, task.id);
    } else if (task.role === "learner") {
      this.#host.mark("supervisor.launching");
      await driver.launch(task, { kind: "join", peers: this.#store.withRole("voter") });
    }
    return `the new member on ${task.agent}`;
  }

  async #grow({ isWell }: Health): Promise<string> {
    const store = this.#store;
    const voters = store.withRole("voter");
    if (!voters.every(isWell)) return "a member that does not answer, or has no leader";
    if (voters.length >= this.#options.size) {
      await store.update(store.withRole("retired"), { role: "discarded" });
      return "";
    }
    const free = store.freeAgents();
    if (free.length === 0) return "a free agent";
    await store.place(this.#host.random.pick(free), "learner");
    return "a new member";
  }
}
