/**
 * Turns scheduled jobs into steps of episodes. It plans the flows and runs that race a job, and executes such a step.
 */
import type { PlannedOperation } from "../../run/scenario.ts";
import type { Job } from "../definition.ts";
import type { Sent } from "../episodes/harness.ts";
import type { SimulatedParts } from "../simulated/deployment.ts";
import { partnersOf } from "../episodes/plan.ts";
import { type Flow, isWriteStep, namesOf, routeOfStep, type Step } from "../flows/flow.ts";
import type { Pending } from "../flows/http.ts";
import { aheadMs, type Jobs } from "./jobs.ts";

export type JobRun = { readonly job: Job; readonly flow: Flow; readonly operations: PlannedOperation[] };

export function routeOfJob({ name, on }: Job): string {
  return `JOB ${name}${on === undefined ? "" : ` on ${on}`}`;
}

export function isJob({ route }: Pick<Step, "route">): boolean {
  return route?.startsWith("JOB ") === true;
}

/**
 * Plans up to two runs for a job. One suspends the job while other requests run. The other suspends each write from the
 * job's position in the flow onwards, while the job runs.
 */
export function jobRunsOf(job: Job, flows: readonly Flow[]): JobRun[] {
  const { steps } = flows.find(({ name }) => name === job.flow) ?? flows[0]!;
  const route = routeOfJob(job);
  const after = Math.min(job.after ?? steps.length, steps.length);
  const step = { request: route, route, ...(job.on && { to: job.on }) };
  const held = { name: route, steps: steps.toSpliced(after, 0, step) };
  const last = { name: `${route}, last`, steps: [...steps, step] };
  const operation = (f: string, flow: Flow, at: number, other: number): PlannedOperation => ({
    process: 0,
    afterUs: 1_000,
    f,
    key: routeOfStep(flow.steps[at]!),
    value: { flow: flow.name, step: at, with: other },
  });
  const partners = partnersOf(held, after).filter((i) => isWriteStep(held.steps[i]!));
  const names = steps.map((each, i) =>
    i >= after - 1 && isWriteStep(each) && (each.status ?? 200) < 400 ? namesOf(each).join() : null,
  );
  const writes = [...names.keys()].filter((i) => names[i] !== null && names.indexOf(names[i]!) === i);
  return [
    {
      job,
      flow: held,
      operations: [operation("job", held, after, after), ...partners.map((i) => operation("race", held, after, i))],
    },
    { job, flow: last, operations: writes.map((i) => operation("during", last, i, steps.length)) },
  ].filter(({ operations }) => operations.length > 0);
}

export class JobSteps {
  readonly jobs: Jobs;
  /** The job that the current run tests, or undefined if it tests none. */
  active: Job | undefined;
  /** True while a race sends both runs of the job to the same process, rather than to two replicas. */
  isOverlap = false;
  /** True while the application recovers from a fault. Its infrequent jobs then run on their own schedule. */
  isRecovering = false;
  readonly #parts: SimulatedParts;
  #clock: Job["clock"];
  #request: Pick<Pending, "response"> | undefined;

  /**
   * Mutes the job under test, and listed jobs with long periods, which would otherwise change data in the middle of an
   * unrelated episode.
   */
  constructor(parts: SimulatedParts) {
    this.#parts = parts;
    this.jobs = parts.jobs;
    this.jobs.isMuted = (name, periodMs) =>
      name === this.active?.name ||
      (periodMs > parts.settleUs / 1000 && !this.isRecovering && parts.jobNames.includes(name));
  }

  /** How far the programs' clocks may be moved ahead for the active job, in milliseconds. */
  get aheadMs(): number {
    return aheadMs(this.#parts.host, this.active?.clock);
  }

  send(node: string): Pending {
    const { host } = this.#parts;
    const { name, clock } = this.active!;
    const response = this.jobs.halt(host).then(() => {
      this.setClock(clock);
      return this.jobs.run(host, node, name).response;
    });
    return { response, abort: () => {} };
  }

  /**
   * Sets the programs' clocks back to the present until `request`, by default the latest request, has its response.
   * While a job runs, its option `clock` keeps the clocks ahead, where the request's token and deadline would have
   * expired.
   */
  during(request: Pick<Pending, "response"> | undefined = this.#request): void {
    this.#request = request;
    const { control, host } = this.#parts;
    if (this.#clock === undefined || request === undefined) return;
    this.jobs.moveClocks(control, host, undefined);
    void request.response.then(() => this.setClock(this.#clock));
  }

  setClock(clock: Job["clock"]): void {
    this.#clock = clock;
    this.jobs.moveClocks(this.#parts.control, this.#parts.host, clock);
  }

  /**
   * After a race between a job and a request, runs the job once more, since it may leave rows that the request locked
   * or added to its next run. Returns true if it ran the job.
   */
  async catchUp(sent: readonly Sent[]): Promise<boolean> {
    if (sent.length !== 2 || sent.filter(isJob).length !== 1) return false;
    const { layout } = this.#parts;
    await this.send(layout.replicasOf(this.active!.on ?? layout.front.group)[0]!.name).response;
    return true;
  }
}
