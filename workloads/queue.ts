/** `queue`: each participant enqueues jobs, and runs a worker. */
import { z } from "zod";
import type { Mismatch } from "../checkers/differences.ts";
import type { Moment, Monitor, Violation } from "../checkers/monitor.ts";
import { MID_JOB } from "../nemesis/draw/job-kills.ts";
import { watchMonitors } from "../run/monitors.ts";
import type { Client, Scenario, ScenarioContext } from "../run/scenario.ts";
import { assemble, stepsOf } from "./assemble.ts";
import { type Definition, hasServers, WITHIN_US } from "./definition.ts";
import { JOB_KILLS, NO_JOB_KILL, workFor } from "./job-kills.ts";
import { loadOf, spread } from "./load.ts";
import { argumentOf, keyOf, NAME_FIELDS, type Name, type Names, nameOf, namesIn, naming, withNames } from "./names.ts";
import { type Participant, toJson } from "./participant.ts";
import { some } from "./polling.ts";

export type QueueFunctions = {
  /** Adds a new job, such as "j7". It is acknowledged when the function returns. `name` needs `names`. */
  readonly enqueue: (job: string, name?: string) => unknown;
  /** Starts this boot's worker of one queue, which awaits `handle(job)` for each job that it gets. It need not return. */
  readonly work: (handle: (job: string) => Promise<void>, name?: string) => unknown;
};

const JOBS = 10;
const GUARANTEES = ["at-least-once", "at-most-once", "exactly-once", "started-at-least-once"] as const;

export type QueueDefinition = Definition<QueueFunctions> &
  Names & {
    /**
     * How often a job is handled.
     * - "at-least-once" (default): After healing, every acknowledged job finishes, without a new job to wake the queue.
     *   Duplicates are allowed.
     * - "exactly-once": The same, and no job finishes twice. Participants are not killed by default.
     * - "at-most-once": No job starts twice, and jobs are handled again after healing.
     * - "started-at-least-once": Every acknowledged job starts. It suits a queue that forgets a job when a worker takes it.
     */
    readonly guarantee?: (typeof GUARANTEES)[number];
    /** The longest time that a job takes. Default: 1 s. */
    readonly jobUs?: number;
    /** In some runs, the handler of one job never returns from its first attempt. Default: false. */
    readonly hasHangingJobs?: boolean;
  };

type Event = {
  readonly job: string;
  readonly queue?: Name;
  readonly stage: "offered" | "refused" | "enqueued" | "started" | "hangs" | "finished";
};
type Stages = { [Stage in Event["stage"]]?: Moment & { readonly queue: Name } };

const BACKLOG = {
  kind: "boolean",
  truePerMillion: 650_000,
  inOlderRepros: false,
  inProfile: false,
  about: "jobs do not get shorter as the load rises, so workers fall behind",
} as const;
const WORKERS = { kind: "choice", of: [1, 2, 3], about: "number of participants" } as const;

const WORDS = {
  offered: null,
  refused: null,
  enqueued: "enqueues",
  started: "starts",
  hangs: "hangs forever in the handler of",
  finished: "finishes",
};

/** The name of the job whose first attempt hangs. A run has at most one, because each may cost the queue a timeout. */
const HANGING = "hanging";
const HANGING_PER_MILLION = 500_000;
/** The runs in which that attempt has begun. */
const hung: WeakSet<ScenarioContext> = new WeakSet();

/** Jobs are handled as often as the guarantee says, and after healing none stays stuck. */
export function queue(definition: QueueDefinition): Scenario {
  const { guarantee = "at-least-once", jobUs = 1_000_000, hasHangingJobs } = definition ?? {};
  return assemble(definition, {
    workload: "queue",
    fields: {
      ...NAME_FIELDS,
      guarantee: z.enum(GUARANTEES).optional(),
      jobUs: z.int().min(1).optional(),
      hasHangingJobs: z.boolean().optional(),
    },
    operationNames: ["enqueue"],
    writes: ["enqueue"],
    signatures: { enqueue: "job", work: "handle" },
    lastWrites: { enqueue: (id) => ({ f: "enqueue", value: `again${id}` }) },
    waiting: ["work"],
    // No queue can know whether a worker that died had finished its job.
    killsParticipants: guarantee !== "exactly-once",
    usualCalls: JOBS,
    loadMax: 32,
    invoker: (participant, context) => invoker(participant, context, namesIn(definition, context), jobUs),
    scenario: withNames("queue", definition, {
      title: `each job is ${guarantee.startsWith("started") ? "" : "handled "}${guarantee.replaceAll("-", " ")}`,
      // Healthy workers hide one that is stuck, so some runs have only one.
      settings: {
        ...(hasServers(definition ?? {}) && definition.participants === undefined && { clients: WORKERS }),
        hasBacklog: BACKLOG,
        hasJobKills: JOB_KILLS,
      },
      leftOut: [
        ...(hasHangingJobs ? [] : [{ what: "a job handler that hangs (hasHangingJobs: true)" }]),
        ...(guarantee === "exactly-once" ? [] : [NO_JOB_KILL]),
      ],
      operations: (random, context) => {
        const planned = spread(JOBS, (_, id) => ({ f: "enqueue", value: `j${id}` }))(random, context);
        const hanging = hasHangingJobs && random.chance(HANGING_PER_MILLION) ? random.pick(planned) : null;
        return planned.map((each) => (each === hanging ? { ...each, value: HANGING } : each));
      },
      livenessOperations: (process, context) =>
        namesIn(definition, context).flatMap((name, i) =>
          [...(i === 0 ? "abc" : "def")].flatMap((letter) =>
            stepsOf(process, { f: "enqueue", ...keyOf(name), value: `last${process + 1}${letter}` }),
          ),
        ),
      watch: watchOf(definition, guarantee),
      sentences: () => ({
        [MID_JOB]: () => null,
        job: ({ job, stage, queue }: Event) =>
          WORDS[stage] && { text: `${WORDS[stage]} "${job}"${naming("on", queue)}`, about: [`"${job}"`] },
      }),
    }),
  });
}

function watchOf(definition: QueueDefinition, guarantee: (typeof GUARANTEES)[number]): NonNullable<Scenario["watch"]> {
  const { withinUs = WITHIN_US } = definition ?? {};
  return (control, context, options) => {
    const jobs = new Jobs(guarantee);
    const { monitors } = watchMonitors(control, context.clients, options, [jobs]);
    const allFinish = {
      name: "jobs-finish",
      withinUs,
      pending: () => jobs.unfinished(),
      mismatch: () => jobs.stuck(),
    };
    const conditions = [{ ...allFinish, lateReason: () => jobs.unfinished("unfinished") }];
    const counts = () => ({ ...jobs.excused(), killsDuringJobs: jobs.kills });
    if (guarantee !== "at-most-once") return { monitors, counts, silently: conditions, eventually: conditions };
    const mismatch = (): Mismatch => ({ ...jobs.stuck(), kinds: ["no new job is handled"] });
    const pending = (): string | null => {
      const reason = jobs.standstill(namesIn(definition, context));
      // The count shows that a backlog still moves.
      return reason && loadOf(context) > 1 ? `${reason} Workers have started ${jobs.judged()} others.` : reason;
    };
    return { monitors, counts, eventually: [{ ...allFinish, pending, mismatch }] };
  };
}

function invoker(
  participant: Participant<QueueFunctions>,
  context: ScenarioContext,
  names: readonly Name[],
  jobUs: number,
): Client["invoke"] {
  const { host } = participant;
  const report = (job: string, stage: Event["stage"], queue: Name): void =>
    host.observe("job", () => ({ job, stage, ...(queue && { queue }) }));
  const handle = async (queue: Name, given: unknown): Promise<void> => {
    const json = toJson(given);
    const job = typeof json === "string" ? json : JSON.stringify(json).slice(0, 80);
    report(job, "started", queue);
    if (job.split("-")[0] === HANGING && !hung.has(context)) {
      hung.add(context);
      report(job, "hangs", queue);
      await new Promise(() => {});
    }
    // Workers that keep up fill a journal with finished jobs. Those that fall behind leave more jobs for a crash to lose.
    const isLong = host.random.chance(
      Math.ceil(250_000 / (context.settings["hasBacklog"] === true ? 1 : loadOf(context))),
    );
    await workFor(host, context, host.random.below(isLong ? jobUs : Math.ceil(jobUs / 20)));
    report(job, "finished", queue);
  };
  for (const queue of names)
    void participant.ready.then((functions) =>
      participant.orRestart("work", () => functions.work(handle.bind(null, queue), ...argumentOf(queue))),
    );
  return ({ key, value }) =>
    participant.write(async (functions) => {
      const [job, queue] = [participant.unique(value), nameOf(names, key)];
      report(job, "offered", queue);
      const result = await functions.enqueue(job, ...argumentOf(queue));
      report(job, result === "refused" ? "refused" : "enqueued", queue);
      return result === "refused" ? result : null;
    });
}

class Jobs implements Monitor<{ job: Event }> {
  readonly name: string;
  readonly violations: Violation[] = [];
  readonly listens = {
    job: (event: Event, moment: Moment): void => this.#hear(event, moment),
    "host.down": (host: string): void => {
      if ((this.#running.get(host) ?? 0) > 0) this.kills++;
      this.#running.delete(host);
    },
  };
  /** How often a worker has gone down during a job. */
  kills = 0;
  /** The number of jobs that each worker is handling. */
  readonly #running: Map<string, number> = new Map();
  readonly #jobs: Map<string, Stages> = new Map();
  readonly #once: Event["stage"] | null;
  #started = 0;

  constructor(guarantee: (typeof GUARANTEES)[number]) {
    this.name = guarantee;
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
    return this.#started === 0 ? "no worker got a job" : null;
  }

  unfinished(state = "stuck or lost"): string | null {
    const [first, ...rest] = this.#open();
    if (first === undefined) return null;
    const [job, { enqueued, started, hangs }] = first;
    const hang = hangs ? ` (its first attempt, on ${hangs.host}, hangs on purpose)` : "";
    const fate = started ? `${at(started, "started it")}${hang}, and no worker finished it` : "no worker got it";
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

  /** A queue that may lose jobs must still deliver some after healing. */
  standstill(names: readonly Name[]): string | null {
    const handled = [...this.#jobs].flatMap(([job, { finished }]) => (job.startsWith("last") && finished) || []);
    const still = names.filter((name) => !handled.some(({ queue }) => queue === name));
    if (still.length === 0) return null;
    return `no job that was enqueued${naming("on", still[0])} after healing has been handled.`;
  }

  #open(): (readonly [job: string, stages: Stages])[] {
    const goal = this.name === "started-at-least-once" ? "started" : "finished";
    return [...this.#jobs].filter(([, stages]) => stages.enqueued && !stages[goal]);
  }

  #hear({ job, stage, queue }: Event, moment: Moment): void {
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
    this.#jobs.set(job, { ...seen, [stage]: { ...moment, queue } });
  }
}

function at({ host, timeUs }: Moment, what: string): string {
  return `${host} ${what} at ${Math.round(timeUs / 1000)} ms`;
}
