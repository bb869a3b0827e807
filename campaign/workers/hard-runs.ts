/**
 * Postpones runs whose history the checker cannot decide quickly, since each costs as much as a hundred runs. In a
 * campaign that may stop early, a few such runs wait for the end of their round. They are then checked in full, even if
 * the campaign has stopped.
 */
import type { Job } from "./protocol.ts";

/** Maximum number of postponed runs. It bounds how far they can take a campaign past its time limit. */
const WAITING_MAX = 3;

export class HardRuns {
  readonly #waiting: Set<Job> = new Set();

  /**
   * Returns the job to send to a worker, marked for a brief check if it may be postponed. Only a seed's run may be, and
   * only once.
   */
  offered(job: Job): Job {
    const mayWait = job.input.workload === undefined && this.#waiting.size < WAITING_MAX && !this.#waiting.has(job);
    return mayWait ? { ...job, isCheckedBriefly: true } : job;
  }

  add(job: Job): void {
    this.#waiting.add(job);
  }

  /**
   * Yields the rounds, each followed by its postponed jobs. Each such job is a round of its own, so that it is sent at
   * once and a stopping campaign cannot drop it.
   */
  *afterEach(rounds: Iterable<Iterable<Job>>): Generator<Iterable<Job>> {
    for (const round of rounds) {
      yield round;
      for (const job of this.#waiting) yield [job];
      this.#waiting.clear();
    }
  }
}
