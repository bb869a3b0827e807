/** For each scheduled job, finds the step of a flow and the clock time at which the job has the most work to do. */
import type { Host } from "../../sim/host.ts";
import type { Job, ProgramHost } from "../definition.ts";
import { callerOf, onClient, setupCallOf, textOf } from "../discovery/caller.ts";
import type { Gaps } from "../discovery/hidden.ts";
import { roleOf } from "../discovery/order.ts";
import { type Flow, isMailNeeded, isSetup, isWriteStep, methodOf, routeOfStep } from "../flows/flow.ts";
import { Session } from "../flows/session.ts";
import { routeOfJob } from "../jobs/job-steps.ts";
import { ABSENT } from "../jobs/jobs.ts";
import type { ProbeResult } from "./probe-result.ts";
import type { Probe } from "./probe.ts";
import type { WithFreshBoot } from "./replays.ts";
import { WRITE_SCORE } from "./server-traffic.ts";

/**
 * The clock settings at which a job is tried: unchanged, three offsets, and just before and after the future dates that
 * discovery sends.
 */
const CLOCKS = [undefined, "40m", "25h", "769h", "2031-01-01T09:55:00Z", "2031-01-03T10:00:00Z"];
const JOBS_MAX = 8;
const START_US = 5_000_000;
const WORK_US = 500_000;
/**
 * A job with a period below this may be a heartbeat, such as a lease renewal. It keeps running while other jobs are
 * measured.
 */
const HEARTBEAT_MS = 30_000;
const WRITES_LATE = "a request starts it, and it writes later than episodes wait";

export function jobsIn({ layout, jobs }: Probe): Job[] {
  const firsts = layout.programs.filter((node) => layout.replicasOf(node.group)[0] === node);
  return firsts.flatMap((node) =>
    [...(jobs.scheduled.get(node.name) ?? [])].flatMap(([name, { isLive }]) =>
      isLive() ? { name, ...(firsts.length > 1 && { on: node.group }) } : [],
    ),
  );
}

/**
 * Fires the pending timeouts that are longer than `waitedMs` and not in `early`, the jobs from startup. Returns as
 * untested each timeout that writes, or does something that cannot be simulated.
 */
export async function delayedWrites(probe: Probe, early: readonly Job[], waitedMs: number): Promise<Gaps> {
  const { layout, jobs } = probe;
  const gaps: Gaps = {};
  jobs.isMuted = () => true;
  for (const job of jobsIn(probe)) {
    const node = layout.replicasOf(job.on ?? layout.programs[0]!.group)[0]!.name;
    const { periodMs = 0 } = jobs.scheduled.get(node)!.get(job.name) ?? {};
    if (!job.name.startsWith("timeout") || periodMs <= waitedMs) continue;
    if (early.map(routeOfJob).includes(routeOfJob(job))) continue;
    const measure = probe.measureWork();
    probe.refusals.take();
    await onClient(probe, (host) => jobs.run(host, node, job.name).response);
    const gap = probe.refusals.take() ?? (measure() >= WRITE_SCORE ? WRITES_LATE : undefined);
    if (gap !== undefined) gaps[routeOfJob(job)] = gap;
  }
  return gaps;
}

/**
 * Returns each job with the flow step and clock at which to run it, or with the reason why it is untested. Returns null
 * if the application must be probed again.
 */
export async function placeJobs(looked: ProbeResult, withFreshBoot: WithFreshBoot): Promise<Job[] | null> {
  const flows = looked.replayed.map(({ flow }) => flow).filter(({ steps }) => steps.some(isWriteStep));
  const [flow] = flows.sort((x, y) => y.steps.length - x.steps.length);
  const placed: Job[] = [];
  for (const job of looked.jobs ?? []) {
    const place =
      flow === undefined || placed.length >= JOBS_MAX
        ? { gap: flow === undefined ? "no flow gives it work" : `discovery tries only ${JOBS_MAX} jobs` }
        : await withFreshBoot((probe) => onClient(probe, (host) => placeOf(job, flow, probe, host)));
    if (place === null) return null;
    placed.push({ ...job, ...place });
  }
  return placed;
}

async function placeOf({ name, on }: Job, flow: Flow, probe: Probe, host: Host): Promise<Partial<Job>> {
  const { layout, jobs, control, supervisor } = probe;
  const node = layout.replicasOf(on ?? layout.front.group)[0]!.name;
  let sends = false;
  let isAbsent = false;
  let refusal: string | undefined;
  const run = async (clock: Job["clock"]): Promise<number> => {
    if (clock !== undefined) await jobs.halt(host);
    jobs.moveClocks(control, host, clock);
    const measure = probe.measureWork();
    probe.refusals.take();
    isAbsent = textOf(await jobs.run(host, node, name).response) === ABSENT;
    await host.timers.sleep(WORK_US);
    refusal ??= probe.refusals.take();
    jobs.moveClocks(control, host, undefined);
    sends ||= probe.tables.exchanges.length + measure() > 0;
    return measure();
  };
  jobs.isMuted = (other, periodMs) => other === name || periodMs >= HEARTBEAT_MS;
  await host.timers.sleep(START_US);
  const idle: number[] = [];
  for (const clock of CLOCKS) idle.push(await run(clock));
  const usual = await run(undefined);
  if (isAbsent) return { gap: "it runs only once, or a request starts it", isHarmless: true };
  const isSilent = supervisor.outbox.mails.length + supervisor.outbox.calls.length === 0;
  let best: { work: number; after: number; clock: Job["clock"] } | undefined;
  let session = new Session(1);
  for (const [i, step] of flow.steps.entries()) {
    const request = session.requestOf(step);
    if ("missing" in request) continue;
    const { name: to, definition } = layout.replicasOf(step.to ?? layout.front.group)[0]!;
    const call = isSetup(step)
      ? setupCallOf(probe, host, step)
      : callerOf(probe, host, { host: to, port: (definition as ProgramHost).port! });
    const { response } = await call(request);
    if (response.status !== null && isMailNeeded(flow, step)) await response.outgoing?.untilMail();
    session = session.after(step, response);
    if (methodOf(step) === "GET") continue;
    await host.timers.sleep(WORK_US);
    for (const clock of CLOCKS) {
      const work = await run(clock);
      if (work >= (best?.work ?? usual) + WRITE_SCORE) best = { work, after: i + 1, clock };
    }
  }
  if (refusal !== undefined) return { gap: refusal };
  if (!sends) return { gap: "it used no server in this test", isHarmless: true };
  if (
    best === undefined &&
    usual >= WRITE_SCORE &&
    isSilent &&
    (jobs.scheduled.get(node)?.get(name)?.periodMs ?? 0) < HEARTBEAT_MS
  )
    return { gap: "it does the same in every state, as a heartbeat does" };
  // If no step gave the job more work, run it after the last creation. The earlier trial runs may have used up the
  // seeded rows, or recorded that the day's work is done.
  const created = flow.steps.findLastIndex((step) =>
    /create|sign-up/.test(roleOf({ method: methodOf(step), path: routeOfStep(step) })),
  );
  const { after, clock } = best ?? { after: created + 1, clock: CLOCKS[idle.indexOf(Math.max(...idle))] };
  return { flow: flow.name, after, ...(clock && { clock }) };
}
