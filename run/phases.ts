/** The phases of a simulated run, in their order. A run that has failed, or has reached a limit, skips the rest. */
import { compare } from "../checkers/differences.ts";
import type { Verdict } from "../checkers/verdict.ts";
import { noteWarm } from "../runtime/processes/progress.ts";
import { behavioursOf } from "../sim/behaviours.ts";
import { assertInvariant } from "../sim/invariant.ts";
import { callsReturn } from "./calls/accounting.ts";
import { declinedWrites } from "./calls/declined-writes.ts";
import { writesAnswer } from "./calls/last-writes.ts";
import { mayBeLost } from "./calls/lost-calls.ts";
import { validVerdict, violatedVerdict } from "./checks.ts";
import { remainingOperations, shortfallsOf } from "./clients/catch-up.ts";
import { type Bound, completeAll, FINAL_US_MAX } from "./clients/completion.ts";
import { around, type Wait } from "./extension.ts";
import { noLeak, resourceBounds } from "./leaks.ts";
import { chooseOutsiders, runReplacingRefusers, withoutOutsiders } from "./outsiders.ts";
import { chaosEndUs, scriptUs, WORKLOAD_START_US } from "./timeline.ts";
import type { Run } from "./run.ts";
import type { Eventually, PlannedOperation } from "./scenario.ts";
import { checkHistoryNow } from "./verdict/outcome.ts";

/** How often conditions are polled after healing. */
const POLL_US = 50_000;
/** How often the catch-up phase compares the completed operations with the floor. */
const CATCH_UP_STEP_US = 20_000;
/** How long a scenario without liveness operations goes on after healing. */
const SETTLE_US = 1_000_000;
/** TCP waits at most 120 s between two retransmissions. */
const RETRANSMISSION_US_MAX = 130_000_000;

export async function goThroughPhases(run: Run): Promise<void> {
  // The hosts boot.
  if (!(await run.runUntil(WORKLOAD_START_US))) return;
  // The runs that learn the timing are stopped early, so this one comes after them.
  if (run.untilUs === Number.POSITIVE_INFINITY) noteWarm();
  for (const { prelude } of run.extensions) await prelude?.(run);
  if (!run.goesOn) return;
  const scripted = run.workload.fates.map(({ operation }) => operation);
  const remaining = await chaos(run);
  if (run.goesOn) await heal(run);
  if (run.goesOn) await openCalls(run);
  const silenceStartUs = run.control.nowUs;
  if (run.goesOn) await silence(run);
  const silentUs = run.control.nowUs - silenceStartUs;
  if (run.goesOn) await rest(run);
  const silenceEndUs = run.control.nowUs;
  if (run.goesOn) await liveness(run, silentUs);
  if (run.goesOn) await awaitConditions(run, run.watch.eventually ?? [], silenceEndUs);
  if (!run.goesOn) return;
  const reads = withKeysOf(scripted, run.scenario.finalOperations?.(run.context) ?? []);
  await catchUp(
    run,
    remaining,
    reads.filter(({ f }) => !mayWait(run, f)),
  );
  await finalReads(run, reads);
  if (run.goesOn) await awaitConditions(run, [callsReturn(run, "last")], run.control.nowUs);
  if (run.goesOn) await awaitConditions(run, [writesAnswer(run, () => checkHistoryNow(run))], run.control.nowUs);
  if (run.goesOn) await run.stuck.wait();
  if (!run.goesOn || !run.scenario.checksLeaks) return;
  const bounds = resourceBounds(run.scenario, run.context);
  await awaitConditions(
    run,
    [noLeak(run.control, bounds, run.limits.livenessUsMax)],
    run.control.nowUs,
    "faults or new operations",
  );
}

/** Clients work while the nemesis injects the plan's faults. Returns the operations that are left for the catch-up. */
async function chaos(run: Run): Promise<readonly PlannedOperation[]> {
  const { scenario, input, context, workload, nemesis, aiming } = run;
  const earlier = workload.history.length;
  if (scenario.script !== undefined) {
    run.input = { ...input, settings: { ...input.settings, scriptUs: run.control.nowUs - WORKLOAD_START_US } };
    const isGiven = input.workload.length > 0 || input.plan.faults.some(({ step }) => step === undefined);
    if (!scenario.script.search && !isGiven) return [];
  }
  const { settings } = run.input;
  workload.assign(input.workload, { mustSucceed: false });
  nemesis.start(aiming?.offer.bind(aiming), scriptUs(settings) - scriptUs(input.settings));
  const wait = async (): Promise<void> => void (await run.runUntil(chaosEndUs(settings)));
  await around(run, (extension) => extension.chaos, wait);
  if (scenario.floors?.catchUpUsMax === undefined) return [];
  const planned = remainingOperations(input.workload, workload.history.slice(earlier), context.clients.length);
  return [...workload.backlog, ...planned];
}

/** A scenario's final reads know only the keys of its workload, and a script may have used others. */
function withKeysOf(scripted: readonly PlannedOperation[], reads: readonly PlannedOperation[]): PlannedOperation[] {
  const keys = new Set(scripted.flatMap(({ key }) => (reads.some((read) => read.key === key) ? [] : (key ?? []))));
  const ofOneKey = reads.filter(({ key }) => key !== undefined && key === reads.at(-1)!.key);
  return [...reads, ...[...keys].flatMap((key) => ofOneKey.map((read) => ({ ...read, key })))];
}

/** Whether a final read need not complete. A composition puts the name of a part before that of its function. */
function mayWait({ calls, context }: Run, f: string): boolean {
  const name = f.split("/").at(-1)!;
  return behavioursOf(context.settings).excusesByFacts && calls.boots.some(({ rules }) => rules.mayWait.includes(name));
}

/** All faults end, and hosts that are down boot again. */
async function heal(run: Run): Promise<void> {
  const endFaults = async (): Promise<void> => {
    const hosts = chooseOutsiders(run);
    if (hosts.length > 0) run.keptDown = { kind: "kill", hosts, startUs: run.control.nowUs, isKeptDown: true };
    run.nemesis.healAll({ keepDown: hosts });
    const { replacesDownClients } = behavioursOf(run.context.settings);
    for (const [place, host] of run.context.clients.entries())
      if (hosts.includes(host) && replacesDownClients) run.workload.setClient(place, null);
    run.stuck.healed();
  };
  await around(run, (extension) => extension.heal, endFaults);
  run.faultsEndUs = run.control.nowUs;
}

/** With `awaitsOpenCalls`, the open calls must end by themselves. A new call could repair what has stranded them. */
async function openCalls(run: Run): Promise<void> {
  const { calls, control } = run;
  if (!calls.requires("awaitsOpenCalls")) return;
  await endOperations(run);
  // The back-off of TCP is not the system's, so the deadline begins after it.
  const endUs = control.nowUs + RETRANSMISSION_US_MAX;
  const condition = callsReturn(run, "healed");
  while (run.goesOn && condition.pending() !== null && control.network.isRetransmitting && control.nowUs < endUs)
    await run.runUntil(control.nowUs + POLL_US);
  await awaitConditions(run, [condition], control.nowUs, "faults or new operations");
}

/** Without new operations, the `silently` conditions must come true. */
async function silence(run: Run): Promise<void> {
  const conditions = run.watch.silently ?? [];
  if (conditions.length === 0) return;
  await endOperations(run);
  await awaitConditions(run, conditions, run.control.nowUs, "faults or new operations");
}

/** Outstanding operations end, and no new ones begin. */
async function endOperations(run: Run): Promise<void> {
  const { control, workload, limits } = run;
  const endUs = control.nowUs + limits.livenessUsMax;
  workload.assign([], { mustSucceed: false });
  while (run.goesOn && !workload.isIdle && control.nowUs < endUs) await run.runUntil(control.nowUs + POLL_US);
}

/** If nothing is left to wait for, the participants must be at rest before the next operation too. */
async function rest(run: Run): Promise<void> {
  const { calls, control } = run;
  if (calls.atRest.length === 0 || calls.open().length > 0) return;
  // Only new traffic may reveal a dead connection.
  const conditions = calls.atRest.map((each) => ({
    ...each,
    pending: () => (mayBeLost(control, Infinity) ? null : each.pending()),
  }));
  await awaitConditions(run, conditions, control.nowUs, "faults or new operations");
}

/** Every client must complete its liveness operations before a deadline. */
async function liveness(run: Run, silentUs: number): Promise<void> {
  const { scenario, context, control, workload, limits } = run;
  const operations = context.clients.flatMap((_, process) => scenario.livenessOperations?.(process, context) ?? []);
  if (operations.length === 0) {
    workload.assign([], { mustSucceed: false });
    await run.runUntil(control.nowUs + SETTLE_US);
    return;
  }
  // The silence shortens the deadline, by at most two thirds.
  const withinUs = Math.max(limits.livenessUsMax - silentUs, Math.ceil(limits.livenessUsMax / 3));
  const startUs = control.nowUs;
  await complete(run, operations, { name: "liveness", withinUs, silentUs });
  if (run.liveness?.kind !== "invalid") run.recoveryUs.set("liveness", control.nowUs - startUs);
}

/** The conditions must all be true at one time. Their deadlines count from `startUs`. */
async function awaitConditions(
  run: Run,
  all: readonly Eventually[],
  startUs: number,
  absent = "faults",
): Promise<void> {
  const { control, eventually, hasMonitors } = run;
  assertInvariant(run.nemesis.isOver, "a condition has a deadline only after the faults have ended");
  const conditions = all.filter((condition) => condition.applies?.() !== false);
  const firstUs = control.nowUs - startUs;
  const patientUs = firstUs + (run.options.patienceUs ?? Infinity);
  let pending: readonly (Eventually & { readonly reason: string; readonly dueUs: number })[] = [];
  const poll = (): string | null => {
    pending = conditions.flatMap((condition) => {
      const reason = condition.pending();
      if (reason === null) return [];
      const before = pending.find(({ name }) => name === condition.name);
      const { withinUs, withinUsMax = withinUs } = condition;
      const renewedUs = Math.max(withinUs, Math.min(withinUsMax, control.nowUs - startUs + withinUs));
      return [{ ...condition, reason, dueUs: before?.reason === reason ? before.dueUs : renewedUs }];
    });
    return pending[0]?.reason ?? null;
  };
  while (run.goesOn) {
    if (poll() === null) {
      if (hasMonitors) for (const { name } of conditions) eventually.set(name, validVerdict(name, 0));
      return;
    }
    const sinceUs = control.nowUs - startUs;
    // A condition that needs time to be measured gets at least that, even if this phase began late.
    const late = pending.find(
      ({ dueUs, measuredUs = 0 }) => sinceUs >= Math.max(Math.min(dueUs, patientUs), firstUs + measuredUs),
    );
    if (late !== undefined && !hasMonitors) return;
    if (late !== undefined) {
      const what = `After ${late.withinUs / 1000} ms without ${absent}, the property still does not hold: ${late.reason}`;
      for (const { name } of conditions) eventually.delete(name);
      const verdict = violatedVerdict(late.name, 0, late.reason, [what], compare(late.mismatch?.() ?? {}));
      eventually.set(late.name, verdict);
      const kinds = (): readonly string[] => pending.flatMap((condition) => condition.mismatch?.().kinds ?? []);
      return missDeadline(run, verdict, { startUs, reason: late.lateReason?.() ?? late.reason, pending: poll, kinds });
    }
    for (const { name } of pending) run.recoveryUs.set(name, (run.recoveryUs.get(name) ?? 0) + POLL_US);
    await run.runUntil(control.nowUs + POLL_US);
  }
}

/**
 * If the faults have kept the run below its floor, the workload continues until it is reached. This comes after the
 * deadlines, so that it gives a system no extra time to recover.
 */
async function catchUp(
  run: Run,
  remaining: readonly PlannedOperation[],
  reads: readonly PlannedOperation[],
): Promise<void> {
  const { scenario, control, workload } = run;
  const { operationsMin = 1, catchUpUsMax } = scenario.floors ?? {};
  if (catchUpUsMax === undefined) return;
  // Final reads count towards the floor, and all of them complete in a run that holds.
  const missing = (): number => {
    const shortfalls = shortfallsOf(scenario.floors, workload.history, reads);
    const total = operationsMin - reads.length - workload.counts.ok;
    return Math.max(total, ...shortfalls.map(({ floor, completed }) => floor - completed));
  };
  // A workload that is too small for the floor, such as a shrunk one, runs as it would without this phase.
  if (missing() <= 0 || remaining.length < missing()) return;
  const endUs = control.nowUs + catchUpUsMax;
  const runWhile = async (isNeeded: () => boolean): Promise<void> => {
    while (run.goesOn && !workload.isIdle && control.nowUs < endUs && isNeeded())
      await run.runUntil(Math.min(endUs, control.nowUs + CATCH_UP_STEP_US));
  };
  workload.assign(withoutOutsiders(run, remaining), { mustSucceed: false });
  await runWhile(() => missing() > 0);
  // The final reads expect a quiet system: outstanding operations end, and what they changed settles.
  workload.assign([], { mustSucceed: false });
  await runWhile(() => true);
  await awaitConditions(run, run.watch.eventually ?? [], control.nowUs);
}

/** The clients read the final state. Answers to operations that have timed out may arrive before and after that. */
async function finalReads(run: Run, reads: readonly PlannedOperation[]): Promise<void> {
  const { control, workload, limits } = run;
  const withinUs = limits.finalUsMax ?? FINAL_US_MAX;
  const lateAnswers = (): Promise<void> => workload.late.wait(control.world, withinUs, run.runUntil);
  if (run.goesOn && reads.length > 0) await lateAnswers();
  if (run.goesOn && reads.length > 0) await complete(run, reads, { name: "final-reads", withinUs });
  run.hasReadFinally = reads.length === 0 || (run.goesOn && workload.isIdle);
  if (run.goesOn) await lateAnswers();
}

/** Repeats each operation until it succeeds, or until the deadline. */
async function complete(run: Run, planned: readonly PlannedOperation[], bound: Bound): Promise<void> {
  const { control, workload, context } = run;
  const runUntil = runReplacingRefusers.bind(null, run);
  assertInvariant(run.nemesis.isOver, "an operation must succeed only after the faults have ended");
  const operations = withoutOutsiders(run, planned);
  const isLiveness = bound.name === "liveness";
  const startUs = control.nowUs - (bound.silentUs ?? 0);
  const backsOff = behavioursOf(context.settings).backsOffRetries;
  const beginUs = control.nowUs;
  const verdict = await completeAll({ control, workload, nodes: context.nodes, backsOff, runUntil }, operations, bound);
  if (isLiveness && verdict?.kind === "invalid" && !run.options.blamesDeclinedWrites) {
    run.calls.declined = declinedWrites(run, beginUs);
    if (run.calls.declined.length > 0) return endOperations(run);
  }
  if (verdict?.kind === "invalid" || isLiveness) run.liveness = verdict;
  if (verdict?.kind !== "invalid") return;
  const pending = (): string | null => (workload.isIdle ? null : (workload.waiting()[0] ?? ""));
  const limit = isLiveness ? "livenessUsMax" : "finalUsMax";
  await missDeadline(run, verdict, { startUs, reason: pending()!, pending, limit });
}

/** The run ends, unless an extension lets it go on. */
async function missDeadline(run: Run, verdict: Verdict, wait: Wait): Promise<void> {
  for (const extension of run.extensions) if (await extension.missedDeadline?.(run, verdict, wait)) return;
  run.isOverdue = run.goesOn;
}
