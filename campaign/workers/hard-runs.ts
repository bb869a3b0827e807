/**
 * A history that the checker cannot decide quickly costs as much as a hundred runs. In a campaign that may stop early, a
 * few such runs wait for the end of their round. They are then executed in full, even if the campaign has stopped.
 */
import type { Job } from "./protocol.ts";

/** This bounds by how much they can exceed a time limit. */
const WAITING_MAX = 3;

export class HardRuns {
  readonly #waiting: Set<Job> = new Set();

  /** The job as a runner gets it. Only the run of a seed may wait, and only once. */
  offered(job: Job): Job {
    const mayWait = job.input.workload === undefined && this.#waiting.size < WAITING_MAX && !this.#waiting.has(job);
    return mayWait ? { ...job, isCheckedBriefly: true } : job;
  }

  add(job: Job): void {
    this.#waiting.add(job);
  }

  /** Each is a round of its own. A runner gets it at once, so a campaign that stops cannot drop it. */
  *afterEach(rounds: Iterable<Iterable<Job>>): Generator<Iterable<Job>> {
    for (const round of rounds) {
      yield round;
      for (const job of this.#waiting) yield [job];
      this.#waiting.clear();
    }
  }
}
