/** The monitor of the `queue` workload, which tracks each job from enqueueing to completion. */
import type { Mismatch } from "../checkers/differences.ts";
import type { Moment, Monitor, Violation } from "../checkers/monitor.ts";
import { type Name, naming } from "./names.ts";
import { some } from "./polling.ts";

export type Event = {
  readonly job: string;
  readonly queue?: Name;
  readonly stage: "offered" | "refused" | "enqueued" | "started" | "hangs" | "finished";
};
type Stages = { [Stage in Event["stage"]]?: Moment & { readonly queue: Name } };

export class Jobs implements Monitor<{ job: Event }> {
  readonly name: string;
  readonly violations: Violation[] = [];
  readonly listens = {
    job: (event: Event, moment: Moment): void => this.#onEvent(event, moment),
    "host.down": (host: string): void => {
      if ((this.#running.get(host) ?? 0) > 0) this.kills++;
      this.#running.delete(host);
    },
  };
  /** Number of times that a worker crashed during a job. */
  kills = 0;
  /** The number of jobs that each worker is handling. */
  readonly #running: Map<string, number> = new Map();
  readonly #jobs: Map<string, Stages> = new Map();
  readonly #once: Event["stage"] | null;
  /** Returns true while no job may start twice, regardless of the guarantee. */
  readonly #forbidsRepeats: () => boolean;
  #started = 0;

  constructor(guarantee: string, forbidsRepeats: () => boolean) {
    this.name = guarantee;
    this.#forbidsRepeats = forbidsRepeats;
    this.#once = guarantee === "at-most-once" ? "started" : guarantee === "exactly-once" ? "finished" : null;
  }

  judged(): number {
    return this.#started;
  }

  excused(): { readonly [name: string]: number } {
    if (this.#once === "started") return { excusedLosses: this.#open().length };
    return { excusedRepeats: this.#started - [...this.#jobs.values()].filter(({ started }) => started).length };
  }

  idle(): string | null {
    return this.#started === 0 ? "no worker started a job" : null;
  }

  unfinished(state = "stuck or lost"): string | null {
    const [first, ...rest] = this.#open();
    if (first === undefined) return null;
    const [job, { enqueued, started, hangs }] = first;
    const hang = hangs ? ` (its first attempt, on ${hangs.host}, hangs on purpose)` : "";
    const fate = started ? `${at(started, "started it")}${hang}, and no worker finished it` : "no worker started it";
    const others = rest.length === 0 ? "" : ` Also unfinished: ${some(rest.map(([name]) => `"${name}"`))}.`;
    return `"${job}" is ${state}: ${at(enqueued!, `enqueued it${naming("on", enqueued!.queue)}`)}, but ${fate}.${others}`;
  }

  stuck(): Mismatch {
    const open = this.#open();
    return {
      about: open.slice(0, 1).map(([job]) => `"${job}"`),
      kinds: open.map(([, { started, hangs }]) =>
        hangs
          ? "a hanging job was never finished"
          : `a job was ${started ? "started and never finished" : "never delivered"}`,
      ),
    };
  }

  /**
   * Returns a message if some queue has finished no job that was enqueued after healing, or else null. Even a queue
   * that may lose jobs must deliver some.
   */
  stalledQueue(names: readonly Name[]): string | null {
    const handled = [...this.#jobs].flatMap(([job, { finished }]) => (job.startsWith("last") && finished) || []);
    const still = names.filter((name) => !handled.some(({ queue }) => queue === name));
    if (still.length === 0) return null;
    return `no job that was enqueued${naming("on", still[0])} after healing has been handled.`;
  }

  #open(): (readonly [job: string, stages: Stages])[] {
    const goal = this.name === "started-at-least-once" ? "started" : "finished";
    return [...this.#jobs].filter(([, stages]) => stages.enqueued && !stages[goal]);
  }

  #onEvent({ job, stage, queue }: Event, moment: Moment): void {
    const seen = this.#jobs.get(job) ?? {};
    const violate = (message: string, kind: string): number =>
      this.violations.push({ message, timeUs: moment.timeUs, about: [`"${job}"`], kinds: [kind] });
    if (stage === "started") this.#started++;
    if (stage === "started" || stage === "finished")
      this.#running.set(moment.host, (this.#running.get(moment.host) ?? 0) + (stage === "started" ? 1 : -1));
    if (stage === "started" && (!seen.offered || seen.refused))
      violate(`${moment.host} got the job "${job}", which was never enqueued.`, "a job was never enqueued");
    else if (stage === "started" && seen.offered!.queue !== queue)
      violate(
        `${moment.host} got the job "${job}" from "${queue}", but ${at(seen.offered!, `enqueued it on "${seen.offered!.queue}"`)}.`,
        "a job arrived on the wrong queue",
      );
    if (stage === this.#once && seen[stage])
      violate(
        `"${job}" was handled twice: ${at(seen[stage], `${stage} it`)}, and ${at(moment, "did so again")}.`,
        "a job was handled twice",
      );
    else if (stage === "started" && seen.started && this.#forbidsRepeats())
      violate(
        `"${job}" was handled twice without any fault: ${at(seen.started, "started it")}, and ${at(moment, "did so again")}.`,
        "a job was handled twice without any fault",
      );
    this.#jobs.set(job, { ...seen, [stage]: { ...moment, queue } });
  }
}

function at({ host, timeUs }: Moment, what: string): string {
  return `${host} ${what} at ${Math.round(timeUs / 1000)} ms`;
}
