/** Holds the scheduler's state and the latest survey of agents. Every change is durable before its promise resolves. */
import type { Host } from "../../sim/host.ts";
import { orExit } from "../kit/files.ts";
import { type AgentReport, nameOf, type Task } from "./driver.ts";
import { type Role, type State, saveState, type TaskState } from "./state.ts";

/** Maximum number of tasks in the scheduler's state, including ended tasks whose data is still kept. */
export const TASKS_MAX = 256;

export class StateStore {
  state: State;
  readonly #host: Host;
  /** The session of each agent in the latest survey, by name. Only these "offered" agents can be given a task. */
  #offers: Map<string, number> = new Map();

  constructor(host: Host, state: State) {
    this.#host = host;
    this.state = state;
  }

  get tasks(): readonly TaskState[] {
    return this.state.tasks;
  }

  withRole(...roles: readonly Role[]): readonly TaskState[] {
    return this.tasks.filter(({ role }) => roles.includes(role));
  }

  /** Stores a change of the state durably, and then applies it. The program exits if the disk fails. */
  async save(change: Partial<State>): Promise<void> {
    const state = { ...this.state, ...change };
    this.#host.observe("supervisor.decided", () => state);
    await orExit(this.#host, () => saveState(this.#host, state));
    this.state = state;
  }

  async update(tasks: readonly Task[], change: Partial<TaskState>): Promise<void> {
    if (tasks.length === 0) return;
    const isChanged = ({ number }: Task): boolean => tasks.some((task) => task.number === number);
    await this.save({ tasks: this.tasks.map((task) => (isChanged(task) ? { ...task, ...change } : task)) });
    this.#host.log("Records a change of tasks.", () => ({ tasks: tasks.map(nameOf), ...change }));
  }

  /**
   * Records the offered agents and the ended tasks from a survey. Stale or repeated reports are harmless: a task's end
   * is final, and a stale offer only leads to a task that never starts.
   */
  async takeReports(reports: readonly AgentReport[]): Promise<void> {
    this.#offers = new Map();
    for (const { agent, session } of reports) this.#offers.set(agent, Math.max(session, this.#offers.get(agent) ?? 0));
    const isConfirmed = (task: Task): boolean =>
      reports.some(
        ({ agent, session, ended }) => agent === task.agent && (session > task.session || ended.includes(task.number)),
      );
    const ended = this.tasks.filter((task) => !task.hasEnded && isConfirmed(task));
    await this.update(ended, { hasEnded: true });
  }

  isOffered(agent: string): boolean {
    return this.#offers.has(agent);
  }

  /** Returns the agents that are offered and certainly run no task. Returns none once there are `TASKS_MAX` tasks. */
  freeAgents(): readonly string[] {
    if (this.tasks.length >= TASKS_MAX) return [];
    return [...this.#offers.keys()].filter((agent) =>
      this.tasks.every((task) => task.agent !== agent || task.hasEnded),
    );
  }

  /**
   * Records a new task on `agent`, which must be free. The task is a learner, or the first voter of the next
   * generation, which retires all other tasks.
   */
  async place(
    agent: string,
    role: "learner" | "voter",
    source: number | null = null,
    isLossless = false,
  ): Promise<void> {
    const isFirst = role === "voter";
    const number = this.state.lastNumber + 1;
    const generation = this.state.generation + (isFirst ? 1 : 0);
    const session = this.#offers.get(agent)!; // A free agent is always offered.
    const task = {
      number,
      agent,
      session,
      generation,
      role,
      id: null,
      source,
      ...(isLossless && { isLossless }),
      hasEnded: false,
    };
    const others = this.tasks.map(
      (other): TaskState => (isFirst && other.role !== "discarded" ? { ...other, role: "retired" } : other),
    );
    await this.save({ generation, lastNumber: number, isFencing: false, tasks: [...others, task] });
    this.#host.log("Places a task.", () => ({ task: nameOf(task), agent, generation, role, source }));
  }
}
