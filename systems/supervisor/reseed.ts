/**
 * Replaces a cluster that has lost its quorum: stops all members, then chooses the one with the most recent log as the
 * seed from which a new cluster starts. It waits while another disk may hold writes that the seed lacks.
 *
 * If the outcome of a membership change is unknown, a reseed begins only when every running member has confirmed that
 * it cannot be elected. If the seed is lost before the new cluster is complete, the scheduler reseeds again.
 */
import type { Host } from "../../sim/host.ts";
import { compareLogPositions } from "../etcd/open/offline-backup.ts";
import { type Driver, type LogEnd, nameOf } from "./driver.ts";
import { mayHoldMoreThan } from "./lost-writes.ts";
import type { TaskState } from "./state.ts";
import type { StateStore } from "./state-store.ts";
import { isFenced, mayVote } from "./quorum.ts";
import { shareOf } from "./timeouts.ts";

type Answer = { readonly task: TaskState; readonly position: LogEnd | null; readonly atUs: number };
type Candidate = Answer & { readonly position: LogEnd };

type ReseedOptions = { readonly driver: Driver; readonly fenceTimeoutUs: number };

/** One attempt to reseed. Its state is only in memory, so a restarted scheduler queries the survivors again. */
export class Reseed {
  readonly #host: Host;
  readonly #store: StateStore;
  readonly #options: ReseedOptions;
  readonly #answers: Map<number, Answer> = new Map();
  /** The time that has counted towards the fence timeout since this attempt's first round. Null before that round. */
  #nowUs: number | null = null;

  constructor(host: Host, store: StateStore, options: ReseedOptions) {
    this.#host = host;
    this.#store = store;
    this.#options = options;
  }

  /** Takes one step of the reseed. Returns a description of what the reseed is waiting for. */
  async step(stepUs: number): Promise<string> {
    const store = this.#store;
    const { driver, fenceTimeoutUs } = this.#options;
    const nowUs = this.#nowUs === null ? 0 : this.#nowUs + shareOf(fenceTimeoutUs, stepUs);
    this.#nowUs = nowUs;
    // Include retired tasks: their data is all that is left if a new cluster's seed is lost.
    const tasks = store.tasks.filter(({ role }) => role !== "discarded");
    const ask = async (task: TaskState): Promise<void> => {
      const remains = await driver.stop(task);
      if (remains !== null) this.#answers.set(task.number, { task, position: remains.position, atUs: nowUs });
    };
    this.#host.mark("supervisor.fencing");
    await Promise.all(tasks.map(ask));
    const stopped = tasks.filter(({ number, hasEnded }) => !hasEnded && this.#answers.has(number));
    await store.update(stopped, { hasEnded: true });
    if (!isFenced(store.tasks)) return "agents to confirm that the old cluster has no quorum";
    // Expire old replies, so that the choice of the seed does not rely on an agent that has since disappeared.
    const answers = [...this.#answers.values()].filter(({ atUs }) => nowUs - atUs < fenceTimeoutUs);
    const isComplete = answers.length === tasks.length;
    if (!isComplete && nowUs < fenceTimeoutUs) return "the logs of all survivors";
    const [seed] = answers.filter((answer): answer is Candidate => answer.position !== null).sort(mostRecentFirst);
    if (seed === undefined) {
      if (!isComplete || store.state.isFounded) return "a survivor with data";
      this.#host.reachable("supervisor: the first member is lost before it has data");
      return await found(this.#host, store, 1);
    }
    const logs = new Map(answers.map(({ task, position }) => [task.number, position]));
    const others = mayHoldMoreThan(seed.task, store.state, logs).map((task) => `${nameOf(task)} on ${task.agent}`);
    if (others.length > 0)
      return `the data of ${others.join(" and ")}, which may hold writes that ${nameOf(seed.task)} lacks`;
    if (!store.freeAgents().includes(seed.task.agent)) return `an offer from ${seed.task.agent}`;
    this.#host.sometimes(!isComplete, "supervisor: a reseed goes ahead without an agent");
    this.#host.sometimes(seed.task.generation < store.state.generation, "supervisor: a lost seed is replaced");
    // If every possible voter still has its log, as after a reboot, the most recent log contains every committed entry.
    const hasLog = ({ number }: TaskState): boolean => (logs.get(number) ?? null) !== null;
    const isLossless = seed.task.generation === store.state.generation && tasks.filter(mayVote).every(hasLog);
    await store.place(seed.task.agent, "voter", seed.task.number, isLossless);
    this.#host.mark("supervisor.seed-chosen");
    return "the seed";
  }
}

/**
 * Places the first member of an empty cluster, once `agentsMin` agents are free. Returns what the cluster is waiting
 * for.
 */
export async function found(host: Host, store: StateStore, agentsMin: number): Promise<string> {
  const free = store.freeAgents();
  if (free.length < agentsMin) return "free agents";
  await store.place(host.random.pick(free), "voter");
  return "the first member";
}

/** Orders candidates by latest cluster, then by Raft's rule for the most up-to-date log, then by newest task. */
function mostRecentFirst(a: Candidate, b: Candidate): number {
  return (
    b.task.generation - a.task.generation ||
    compareLogPositions(b.position, a.position) ||
    b.task.number - a.task.number
  );
}
