/** Tests races of a job with itself, and races that need a second replica which the application does not declare. */
import { isJob } from "../jobs/job-steps.ts";
import type { Executor } from "./executor.ts";
import { messagesOf, type Reference } from "./execution.ts";
import { comparisonAfter } from "./comparison.ts";
import { type Context, holdsOf } from "./episode.ts";
import { evidenceOf, placesOf } from "./evidence.ts";
import { isWriting, mayRead } from "./footprints.ts";
import { type Partner, race } from "./races.ts";
import type { Step } from "../flows/flow.ts";
import type { Harness } from "./harness.ts";

const HOUR_MS = 3_600_000;
/** A job that still changes data after this many runs is assumed to redo its work in every run. */
const RUNS = 6;
const QUEUED = "B waits for the connection";
const CLAIM =
  "claim the work before doing it (UPDATE … RETURNING, or FOR UPDATE SKIP LOCKED), or hold a lock in the database during the run.";

export async function raceJob(context: Context, index: number): Promise<void> {
  const { harness, step } = context.executor;
  const jobSteps = harness.jobSteps!; // it exists in every run that tests a job
  const { jobs, active } = jobSteps;
  const nodes = harness.deployment.replicasOf(step);
  const scheduled = jobs.scheduled.get(nodes[0]!)?.get(active!.name);
  if (scheduled === undefined) return context.onUntested("jobs", "the program does not schedule it");
  const self = { index, hasOtherValues: false };
  let isFound = false;
  const titled = (given: Context, how: string): Context => ({
    ...given,
    onFinding: (finding) => {
      isFound = true;
      given.onFinding({ ...finding, title: finding.title.replace("twice at once", how), remedy: CLAIM });
    },
  });
  const onTwo = async (given: Context): Promise<void> => {
    await race(titled(given, "on two replicas"), self);
    if (!isFound) await repeatOnReplicas(given);
  };
  if (nodes.length > 1) await onTwo(context);
  if (scheduled.canOverlap && !isFound) {
    jobSteps.isOverlap = true;
    const given = scheduled.periodMs <= HOUR_MS ? context : warning(context, "only if a run takes hours");
    await race(titled(given, "overlaps its next run"), self);
    jobSteps.isOverlap = false;
  }
  if (nodes.length === 1 && !isFound) await withSpare(context, onTwo);
}

/**
 * Runs a race. If a route races with itself and only something inside the process, such as a mutex, keeps the second
 * request from writing, it repeats the race on two replicas.
 */
export async function raceOnReplicas(context: Context, partner: Partner): Promise<void> {
  const { executor, solo } = context;
  const { harness, step } = executor;
  await race(context, partner);
  if (
    executor.flow.steps[partner.index] !== step ||
    isJob(step) ||
    harness.deployment.setSpare === undefined ||
    harness.deployment.replicasOf(step).length > 1
  )
    return;
  const at = messagesOf(solo).findIndex((each) => isWriting(each) || each.statement.locks);
  if (at < 0 || context.isDone() || messagesOf(solo)[at]!.statement.locks) return;
  const script: Reference["script"] = async (session) => {
    const a = await executor.sendHeld(session, at);
    harness.tap.running = ["B"];
    const b = harness.send(step, session);
    await harness.untilQuiet(() => b.response !== undefined);
    if (harness.tap.held?.blocksB) harness.tap.log.push(QUEUED);
    harness.tap.running = ["A"];
    return [a, b];
  };
  const { log } = await executor.reference({ key: "B before the first write", label: "", script });
  if (!log.includes(QUEUED) && !messagesOf({ log }).some((each) => each.who === "B" && isWriting(each)))
    await withSpare(context, (given) => race(given, partner));
}

async function withSpare(context: Context, task: (context: Context) => Promise<void>): Promise<void> {
  const { harness, step } = context.executor;
  // Skip requests that use files or an embedded database, since replicas do not share those.
  if (
    harness.deployment.setSpare === undefined ||
    messagesOf(context.solo).some(({ connection }) => connection === null)
  )
    return;
  if (await setSpare(harness, step))
    await task(warning(context, "with two replicas (the scenario has one; see it with try --replicas 2)"));
  else
    context.onGap({
      subject: context.executor.route,
      kind: "limit",
      reason: "races on a second replica, which does not start",
    });
  await setSpare(harness, null);
}

function warning(context: Context, label: string): Context {
  const onFinding: Context["onFinding"] = ({ title }) => context.onNote(`${label}: ${title}`);
  // These tests can only produce warnings, so their gaps get the kind "limit", which does not prevent a pass.
  const onGap: Context["onGap"] = (gap) => context.onGap({ ...gap, kind: "limit" });
  const onUntested: Context["onUntested"] = (kind, reason) => onGap({ subject: context.executor.route, kind, reason });
  return { ...context, onFinding, onNote: () => {}, onGap, onUntested };
}

/**
 * Checks a job that redoes all of its work in every run, such as a daily digest. Two serial runs are no valid reference
 * for it: on two replicas it must have the effect of one run.
 */
async function repeatOnReplicas(context: Context): Promise<void> {
  const { executor } = context;
  const { harness, step, route, profiles } = executor;
  const usual = comparisonAfter("a race", context);
  const requested = profiles.flatMap((each) => (each === executor.profile ? [] : each.requested));
  const isIgnored: typeof usual.isIgnored = (each, field) =>
    usual.isIgnored(each, field) ||
    each.isExpiring === true ||
    !(each.isMail || each.isOutside || mayRead(requested, each));
  const comparison = { ...usual, isIgnored };
  if (
    (await executor.mismatchOf(
      await executor.reference(runsOf(executor, RUNS + 1)),
      [runsOf(executor, RUNS)],
      comparison,
    )) === null
  )
    return;
  // Suspend the job halfway through its run, when it would hold any lock that it takes.
  const holds = holdsOf(context);
  const execution = await executor.execute(async (session) => {
    const a = await executor.sendHeld(session, holds[holds.length >> 1] ?? 0);
    harness.tap.running = ["B"];
    const b = harness.send(step, session, { replica: 1 });
    await harness.until(() => b.response !== undefined, harness.settleUs);
    harness.tap.running = ["A"];
    return [a, b];
  });
  const mismatch = await executor.mismatchOf(execution, [{ ...executor.once, label: "on one replica" }], comparison);
  // A difference that updates or deletes rows is no bug: a polling job may have taken the next item of a long queue.
  if (mismatch === null || mismatch.references[0]!.difference.extra.some(({ isAdded }) => !isAdded)) return;
  context.onFinding({
    check: "as-if-serial",
    cause: `${route} runs on every replica`,
    title: `${route} runs on every replica: a repeated effect in ${placesOf(mismatch)}`,
    remedy: "record each period under a unique constraint, and skip the run if it is there already.",
    ...evidenceOf(execution, mismatch),
  });
}

function runsOf(executor: Executor, count: number): Reference {
  return {
    key: `${count} runs`,
    label: "",
    script: (session) => executor.inTurn(session, Array(count).fill(executor.step)),
  };
}

/**
 * Starts a second replica of the step's program, or stops it if `step` is null. Returns false if a program is not up
 * afterwards.
 */
async function setSpare(harness: Harness, step: Step | null): Promise<boolean> {
  harness.deployment.setSpare!(step);
  await harness.sleep(harness.settleUs);
  return harness.untilUp();
}
