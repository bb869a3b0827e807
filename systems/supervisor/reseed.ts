/**
 * Replaces a cluster that has lost its quorum: stops all members, then chooses the most recent log as the seed.
 *
 * If a change of the members is in doubt, a reseed begins only when every running member has confirmed that it cannot
 * be elected. If the seed is lost before the new cluster is complete, the scheduler reseeds again.
 */
import type { Host } from "../../sim/host.ts";
import { compareLogPositions } from "../etcd/open/offline-backup.ts";
import type { Driver, LogPosition, Task } from "./driver.ts";
import type { Ledger } from "./ledger.ts";
import { isFenced, mayVote } from "./quorum.ts";
import { shareOf } from "./timeouts.ts";

type Answer = { readonly task: Task; readonly position: LogPosition | null; readonly atUs: number };
type Candidate = Answer & { readonly position: LogPosition };

type ReseedOptions = { readonly driver: Driver; readonly fenceTimeoutUs: number };

/** One attempt, within one boot. A later boot asks again. */
export class Reseed {
  readonly #host: Host;
  readonly #ledger: Ledger;
  readonly #options: ReseedOptions;
  readonly #answers: Map<number, Answer> = new Map();
  /** Since the first round. */
  #nowUs: number | null = null;

  constructor(host: Host, ledger: Ledger, options: ReseedOptions) {
    this.#host = host;
    this.#ledger = ledger;
    this.#options = options;
  }

  /** Returns what it waits for. */
  async step(stepUs: number): Promise<string> {
    const ledger = this.#ledger;
    const { driver, fenceTimeoutUs } = this.#options;
    const nowUs = this.#nowUs === null ? 0 : this.#nowUs + shareOf(fenceTimeoutUs, stepUs);
    this.#nowUs = nowUs;
    // Retired tasks count too: they are all that is left if a seed is lost.
    const tasks = ledger.tasks.filter(({ role }) => role !== "discarded");
    const ask = async (task: Task): Promise<void> => {
      const remains = await driver.stop(task);
      if (remains !== null) this.#answers.set(task.number, { task, position: remains.position, atUs: nowUs });
    };
    this.#host.mark("supervisor.fencing");
    await Promise.all(tasks.map(ask));
    const stopped = tasks.filter(({ number, hasEnded }) => !hasEnded && this.#answers.has(number));
    await ledger.update(stopped, { hasEnded: true });
    if (!isFenced(ledger.tasks)) return "agents to confirm that the old cluster has no quorum";
    // An agent that has gone away since its answer must not block the others.
    const answers = [...this.#answers.values()].filter(({ atUs }) => nowUs - atUs < fenceTimeoutUs);
    const isComplete = answers.length === tasks.length;
    if (!isComplete && nowUs < fenceTimeoutUs) return "the logs of all survivors";
    const [seed] = answers.filter((answer): answer is Candidate => answer.position !== null).sort(mostRecentFirst);
    if (seed === undefined) {
      if (!isComplete || ledger.state.isFounded) return "a survivor with data";
      this.#host.reachable("supervisor: the first member is lost before it has data");
      return await found(this.#host, ledger, 1);
    }
    if (!ledger.freeAgents().includes(seed.task.agent)) return `an offer from ${seed.task.agent}`;
    this.#host.sometimes(!isComplete, "supervisor: a reseed goes ahead without an agent");
    this.#host.sometimes(seed.task.generation < ledger.state.generation, "supervisor: a lost seed is replaced");
    // The most recent log among all voters has every committed entry, as after a reboot.
    const hasLog = ({ number }: Task): boolean =>
      answers.some(({ task, position }) => task.number === number && position !== null);
    const isLossless = seed.task.generation === ledger.state.generation && tasks.filter(mayVote).every(hasLog);
    await ledger.place(seed.task.agent, "voter", seed.task.number, isLossless);
    this.#host.mark("supervisor.seed-chosen");
    return "the seed";
  }
}

/** Places the only member of an empty cluster, once this many agents are free. Returns what it waits for. */
export async function found(host: Host, ledger: Ledger, agentsMin: number): Promise<string> {
  const free = ledger.freeAgents();
  if (free.length < agentsMin) return "free agents";
  await ledger.place(host.random.pick(free), "voter");
  return "the first member";
}

/** Raft's rule for elections, within the latest cluster. */
function mostRecentFirst(a: Candidate, b: Candidate): number {
  return (
    b.task.generation - a.task.generation ||
    compareLogPositions(b.position, a.position) ||
    b.task.number - a.task.number
  );
}
