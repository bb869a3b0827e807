/** The `queue` workload: each participant enqueues jobs, and runs a worker. */
import { z } from "zod";
import type { Mismatch } from "../checkers/differences.ts";
import { callLogOf } from "./calls/call-log.ts";
import { watchMonitors } from "../run/monitors.ts";
import type { Client, Scenario, ScenarioContext } from "../run/scenario.ts";
import { current } from "../runtime/guards/kit.ts";
import { childFunctions } from "../runtime/guest-bridge/child-functions.ts";
import type { Host } from "../sim/host.ts";
import { assemble, stepsOf } from "./assemble.ts";
import { type Definition, hasServers, WITHIN_US } from "./definition.ts";
import { jobKills, JOB_KILL, workFor } from "./job-kills.ts";
import { type Event, Jobs } from "./jobs.ts";
import { loadOf, spread } from "./load.ts";
import { argumentOf, keyOf, NAME_FIELDS, type Name, type Names, nameOf, namesIn, naming, withNames } from "./names.ts";
import { type Participant, toJson } from "./participant.ts";
import { MID_JOB } from "../run/workload-names.ts";
import { stateOf } from "../run/scenario-extension.ts";

export type QueueFunctions = {
  /**
   * Adds a new job, such as "j7". It counts as acknowledged when the function returns. `name` is passed only if the
   * workload has `names`.
   */
  readonly enqueue: (job: string, name?: string) => unknown;
  /**
   * Starts a worker, which awaits `handle(job)` for each job that it receives. Called once for each boot and queue. It
   * need not return.
   */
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
    /** If true, in some runs the handler of one job never returns from its first attempt. Default: false. */
    readonly hasHangingJobs?: boolean;
    /**
     * If true, no job may start twice before the first fault, crash or hanging job. This finds a visibility timeout or
     * a lock that is shorter than `jobUs`. Default: false.
     */
    readonly repeatsOnlyAfterFaults?: boolean;
  };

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
const HANGING_JOB = { state: () => ({ hasBegun: false }) };

/**
 * Builds a scenario that tests a job queue. Jobs must be handled as often as the guarantee says, and none may stay
 * stuck after healing.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { rpc } from "seedbed";
 * import { queue } from "seedbed/workloads";
 *
 * type Jobs = { add(job: string): void; next(): string | undefined; finish(job: string): void };
 * const api = rpc<Jobs>(7000, ["add", "next", "finish"]);
 *
 * export const jobs = queue({
 *   server: (host) => {
 *     // A job stays here until it is finished, so several workers may get it.
 *     const open = new Set<string>();
 *     api.serve(host, {
 *       add: (job) => void open.add(job),
 *       next: () => open.values().next().value,
 *       finish: (job) => void open.delete(job),
 *     });
 *   },
 *   participant: (host) => {
 *     const server = api.client(host, "n1");
 *     return {
 *       enqueue: (job) => server.add(job),
 *       work: async (handle) => {
 *         for (;;) {
 *           const job = await server.next();
 *           if (job === undefined) await host.timers.sleep(100_000);
 *           else await handle(job).then(() => server.finish(job));
 *         }
 *       },
 *     };
 *   },
 *   guarantee: "at-least-once",
 *   jobUs: 10_000,
 * });
 * ```
 */
export function queue(definition: QueueDefinition): Scenario {
  const { guarantee = "at-least-once", jobUs = 1_000_000, hasHangingJobs } = definition ?? {};
  return assemble(definition, {
    workload: "queue",
    fields: {
      ...NAME_FIELDS,
      guarantee: z.enum(GUARANTEES).optional(),
      jobUs: z.int().min(1).optional(),
      hasHangingJobs: z.boolean().optional(),
      repeatsOnlyAfterFaults: z.boolean().optional(),
    },
    operationNames: ["enqueue"],
    writes: ["enqueue"],
    signatures: { enqueue: "job", work: "handle" },
    lastWrites: { enqueue: (id) => ({ f: "enqueue", value: `again${id}` }) },
    waiting: ["work"],
    runsWithoutCalls: true,
    // Exactly-once is impossible with kills: no queue can know whether a dead worker had finished its job.
    killsParticipants: guarantee !== "exactly-once",
    needsLiveParticipants: guarantee === "exactly-once",
    measuresTime: true,
    usualCalls: JOBS,
    loadMax: 32,
    extensions: [jobKills],
    invoker: (participant, context) => invoker(participant, context, namesIn(definition, context), jobUs),
    scenario: withNames("queue", definition, {
      title: `each job is ${guarantee.startsWith("started") ? "" : "handled "}${guarantee.replaceAll("-", " ")}`,
      // Healthy workers would hide a stuck worker, so some runs have only one worker.
      settings: {
        ...(hasServers(definition ?? {}) && definition.participants === undefined && { clients: WORKERS }),
        hasBacklog: BACKLOG,
      },
      goals: [
        ...(hasHangingJobs
          ? []
          : [{ what: "a job handler that hangs (hasHangingJobs: true)", importance: "minor" } as const]),
        ...(guarantee === "exactly-once" ? [] : [JOB_KILL]),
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
    const log = callLogOf(control);
    const hanging = stateOf(HANGING_JOB, context);
    const isCalm = (): boolean =>
      log?.isFaultFree === true && log.firstOutageUs === Infinity && control.exits.length === 0 && !hanging.hasBegun;
    const jobs = new Jobs(guarantee, () => definition.repeatsOnlyAfterFaults === true && isCalm());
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
      const reason = jobs.stalledQueue(namesIn(definition, context));
      // Include the count of started jobs, because a changing reason shows that a backlog is still moving.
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
  const hanging = stateOf(HANGING_JOB, context);
  const report = (host: Host, job: string, stage: Event["stage"], queue: Name): void =>
    host.observe("job", () => ({ job, stage, ...(queue && { queue }) }));
  const handle = async (host: Host, queue: Name, given: unknown): Promise<void> => {
    const json = toJson(given);
    const job = typeof json === "string" ? json : JSON.stringify(json).slice(0, 80);
    report(host, job, "started", queue);
    if (job.split("-")[0] === HANGING && !hanging.hasBegun) {
      hanging.hasBegun = true;
      report(host, job, "hangs", queue);
      await new Promise(() => {});
    }
    // Workers that keep up fill a journal with finished jobs. Workers that fall behind (`hasBacklog`) leave more jobs
    // for a crash to lose.
    const isLong = host.random.chance(
      Math.ceil(250_000 / (context.settings["hasBacklog"] === true ? 1 : loadOf(context))),
    );
    await workFor(host, context, host.random.below(isLong ? jobUs : Math.ceil(jobUs / 20)));
    report(host, job, "finished", queue);
  };
  // Offer `handle` to the participant's child processes and threads. `current()` identifies the participant's boot,
  // because this code runs in that boot's first event.
  childFunctions.set(current()!, (child) => ({
    handle: (job: unknown, queue: Name = names[0]) => handle(child, queue, job),
  }));
  for (const queue of names)
    void participant.ready.then((functions) =>
      participant.orRestart("work", () =>
        functions.work(handle.bind(null, participant.host, queue), ...argumentOf(queue)),
      ),
    );
  return ({ key, value }) =>
    participant.write(async (functions) => {
      const job = participant.unique(value);
      const queue = nameOf(names, key);
      report(participant.host, job, "offered", queue);
      const result = await functions.enqueue(job, ...argumentOf(queue));
      report(participant.host, job, result === "refused" ? "refused" : "enqueued", queue);
      return result === "refused" ? result : null;
    });
}
