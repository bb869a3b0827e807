/** Keeps a healthy cluster at its size, one change at a time: first removals, then one learner, then its promotion. */
import type { Host } from "../../sim/host.ts";
import type { Driver, Member, Task } from "./driver.ts";
import type { Ledger } from "./ledger.ts";
import type { TaskState } from "./state.ts";
import { shareOf } from "./timeouts.ts";

/** What one round has found. */
export type Health = {
  /** The member that has confirmed the quorum, and its list. */
  readonly via: Task;
  readonly members: readonly Member[];
  /** Whether a task has answered, and has a leader. */
  readonly isWell: (task: Task) => boolean;
  /** The time since the start of the round before. */
  readonly stepUs: number;
};

type RepairOptions = { readonly driver: Driver; readonly size: number; readonly replaceTimeoutUs: number };

export class Repair {
  readonly #host: Host;
  readonly #ledger: Ledger;
  readonly #options: RepairOptions;
  /** For how long each task has been unwell while the cluster was healthy. */
  #unwellUs: Map<number, number> = new Map();

  constructor(host: Host, ledger: Ledger, options: RepairOptions) {
    this.#host = host;
    this.#ledger = ledger;
    this.#options = options;
  }

  /** Returns what the cluster waits for; "" if it is complete. */
  async step(health: Health): Promise<string> {
    await this.#reconcile(health.members);
    await this.#giveUp(health);
    return (await this.#remove(health)) ?? (await this.#admit(health)) ?? (await this.#grow(health));
  }

  #listingOf(task: Task, members: readonly Member[]): Member | undefined {
    return members.find(({ peerUrl }) => peerUrl === this.#options.driver.peerUrlOf(task));
  }

  /** Records the outcome of earlier commands, also those of earlier boots. */
  async #reconcile(members: readonly Member[]): Promise<void> {
    const ledger = this.#ledger;
    if (!ledger.state.isFounded) await ledger.save({ isFounded: true });
    for (const task of ledger.withRole("learner", "promoting", "voter", "leaving")) {
      const listing = this.#listingOf(task, members);
      if (listing === undefined) {
        if (task.role !== "learner") await ledger.update([task], { role: "retired" });
      } else if (task.id === null) await ledger.update([task], { id: listing.id });
      else if (task.role === "promoting" && !listing.isLearner) await ledger.update([task], { role: "voter" });
    }
  }

  /** Gives up the tasks that have ended, or else one that has been unwell for too long. */
  async #giveUp({ isWell, stepUs }: Health): Promise<void> {
    const ledger = this.#ledger;
    const wanted = ledger.withRole("learner", "promoting", "voter");
    const unwell = wanted.filter((task) => !isWell(task));
    const shareUs = shareOf(this.#options.replaceTimeoutUs, stepUs);
    this.#unwellUs = new Map(unwell.map(({ number }) => [number, (this.#unwellUs.get(number) ?? 0) + shareUs]));
    const ended = wanted.filter(({ hasEnded }) => hasEnded);
    for (const task of ended) await this.#dismiss(task);
    const overdue = unwell.find(({ number }) => this.#unwellUs.get(number)! >= this.#options.replaceTimeoutUs);
    if (overdue === undefined || ended.length > 0 || ledger.withRole("leaving").length > 0) return;
    // It may be alive and part of the quorum, so the others must do without it, and a successor must have a place.
    const others = ledger.withRole("voter").filter(({ number }) => number !== overdue.number);
    const isSpared = 2 * others.filter(isWell).length > others.length && ledger.freeAgents().length > 0;
    if (overdue.role === "voter" && !isSpared) return;
    this.#host.reachable("supervisor: a member that does not answer is given up");
    await this.#dismiss(overdue);
  }

  #dismiss(task: TaskState): Promise<void> {
    return this.#ledger.update([task], { role: task.role === "learner" ? "discarded" : "leaving" });
  }

  /** Also removes a learner that a delayed command has added for a task that was given up. */
  async #remove({ via, members }: Health): Promise<string | null> {
    const ledger = this.#ledger;
    const listingsOf = (tasks: readonly Task[]): unknown[] => tasks.map((task) => this.#listingOf(task, members));
    const wanted = listingsOf(ledger.withRole("learner", "promoting", "voter"));
    const running = listingsOf(ledger.withRole("leaving").filter(({ hasEnded }) => !hasEnded));
    const unwanted = members.filter((member) => !wanted.includes(member));
    // The quorum may need a running one until the dead ones are gone.
    const member = unwanted.find((each) => !running.includes(each)) ?? unwanted[0];
    if (member === undefined) return null;
    this.#host.mark("supervisor.removing");
    await this.#options.driver.remove(via, member.id);
    return `the removal of member ${member.id}`;
  }

  async #admit({ via, isWell }: Health): Promise<string | null> {
    const { driver } = this.#options;
    const [task] = this.#ledger.withRole("learner", "promoting");
    if (task === undefined) return null;
    if (task.id === null) {
      this.#host.mark("supervisor.adding");
      await driver.addLearner(via, task);
    } else if (isWell(task)) {
      if (task.role === "learner") await this.#ledger.update([task], { role: "promoting" });
      this.#host.mark("supervisor.promoting");
      await driver.promote(via, task.id);
    } else if (task.role === "learner") {
      this.#host.mark("supervisor.launching");
      await driver.launch(task, { kind: "join", peers: this.#ledger.withRole("voter") });
    }
    return `the new member on ${task.agent}`;
  }

  async #grow({ isWell }: Health): Promise<string> {
    const ledger = this.#ledger;
    const voters = ledger.withRole("voter");
    if (!voters.every(isWell)) return "a member that does not answer, or has no leader";
    if (voters.length >= this.#options.size) {
      await ledger.update(ledger.withRole("retired"), { role: "discarded" });
      return "";
    }
    const free = ledger.freeAgents();
    if (free.length === 0) return "a free agent";
    await ledger.place(this.#host.random.pick(free), "learner");
    return "a new member";
  }
}
