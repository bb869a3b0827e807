/**
 * Kills the program wherever the request under test (A) has committed a part of its work. A kill before the response
 * checks `all-or-nothing`, and a kill after it checks `acknowledged-survives`.
 */
import { isExpected, methodOf, referencesOf, routeOfStep, type Step } from "../flows/flow.ts";
import type { Session } from "../flows/session.ts";
import { type Execution, hasSucceeded, isError, messagesOf, type Reference } from "./execution.ts";
import { comparisonAfter } from "./comparison.ts";
import { type CrashPoint, crashPointsOf, KILLS_MAX } from "./crash-points.ts";
import type { Context } from "./episode.ts";
import { evidenceOf, NOT_SENT, placesOf, responseText } from "./evidence.ts";
import { isFinishedLater } from "./finishing.ts";
import { type Sent, stateOf } from "./harness.ts";
import { isLoggedOut } from "./profile.ts";
import { untilRecovered } from "./recovery.ts";
import { CALL_REMEDY, repeatedCallIn } from "./repeated-calls.ts";
import { isOfSkippedId } from "./skipped-ids.ts";

/**
 * Tests each crash point of the request. With `isAlways`, it also kills the program after the request has completed,
 * which detects a program that loses its data at startup.
 */
export async function crash(context: Context, isAlways: boolean): Promise<void> {
  const points = await crashPointsOf(context);
  if (isAlways && context.solo.change.changed.length > 0 && !points.some(({ isAcknowledged }) => isAcknowledged))
    points.push({ holdAt: null, isAcknowledged: true, isComplete: true });
  const killsMax = context.isExhaustive ? points.length : KILLS_MAX;
  if (points.length > killsMax)
    context.onGap({
      subject: context.executor.route,
      kind: "limit",
      reason: `it has ${points.length} partial states, and was killed at the first ${KILLS_MAX}`,
    });
  const { suspects, rules } = context.executor.harness.pace;
  const keyOf = ({ holdAt }: CrashPoint): string => `${context.executor.route} ${holdAt}`;
  const again = context.executor.isConfirming ? points.filter((each) => suspects?.has(keyOf(each))) : [];
  let hasFailedMidway = false;
  for (const point of again.length > 0 ? again : points.slice(0, killsMax)) {
    const onFinding: Context["onFinding"] = (finding) => {
      // A route has at most one `all-or-nothing` finding, so the remaining kills before the response can be skipped.
      hasFailedMidway ||= rules.endsEarly && !point.isAcknowledged;
      suspects?.add(keyOf(point));
      context.onFinding(finding);
    };
    if ((point.isAcknowledged || !hasFailedMidway) && !context.isDone())
      await (point.isAcknowledged ? killAcknowledged : killMidway)({ ...context, onFinding }, point);
  }
}

/**
 * Sends the request under test, kills the program at the crash point, and lets it recover. `isUp` is false if the
 * program does not start again.
 */
async function sendAndKill(
  { executor, solo }: Context,
  session: Session,
  { holdAt, after }: CrashPoint,
): Promise<{ readonly sent: Sent; readonly isUp: boolean }> {
  const { harness } = executor;
  const { tap } = harness;
  tap.instead = "kill";
  const sent = holdAt === null ? harness.send(executor.step, session) : await executor.sendHeld(session, holdAt);
  if (holdAt === null) await harness.responseOf(sent);
  if (tap.missed) return { sent, isUp: true };
  const message = tap.held?.message ?? tap.killed ?? undefined;
  const names = message === undefined ? harness.programs : [message.from];
  const log = [
    ...tap.log,
    ...(message === undefined ? [] : [{ ...message, reply: NOT_SENT }]),
    `${names.join(" and ")} is killed here, and restarts`,
  ];
  tap.holdAt = null;
  await harness.kill(names);
  const isUp = await harness.untilUp();
  if (isUp) await untilRecovered(executor, { atKill: stateOf(after ?? []), usual: solo.change.after });
  // Keep the messages that the program sent during its restart out of the finding's log.
  tap.log = [...log, ...tap.log.filter((each) => typeof each === "string").slice(0, 1)];
  return { sent, isUp };
}

async function killAcknowledged(context: Context, point: CrashPoint): Promise<void> {
  const { executor } = context;
  const execution = await executor.execute(async (session) => [(await sendAndKill(context, session, point)).sent]);
  if (!hasSucceeded(execution.sent[0]!)) return;
  const mismatch = await executor.mismatchOf(
    execution,
    [await undisturbed(context)],
    comparisonAfter("a fault", context),
  );
  if (mismatch === null) return;
  if (point.isComplete === true) {
    if (mismatch.references[0]!.difference.missing.length === 0) return;
  } else if (await isExplainedByRestart(context, execution, "after")) return;
  const isRepeated =
    mismatch.references[0]!.difference.missing.length === 0 ||
    messagesOf(execution).some(({ from }) => from !== messagesOf(execution)[0]!.from);
  context.onFinding({
    check: "acknowledged-survives",
    cause: `${executor.route} in ${placesOf(mismatch)}`,
    title: `a kill after the response to ${executor.route} leaves other data in ${placesOf(mismatch)}`,
    remedy: isRepeated
      ? "make the job safe to repeat: record that it is done in the transaction that does it, or use an idempotency key."
      : "await the write before responding, or hand it to a durable queue. Keep the data when the program starts.",
    ...evidenceOf(execution, mismatch),
  });
}

/**
 * True if a plain restart before or after the complete request has the same effect as this execution, because the
 * program changes data at startup.
 */
async function isExplainedByRestart(
  context: Context,
  execution: Execution,
  when: "before" | "after",
): Promise<boolean> {
  const { executor } = context;
  const restart = restartOf(context, when);
  const comparison = comparisonAfter("a fault", context);
  // First check whether a restart changes anything. Most do not, and learning the noise of a restart is slow.
  const plain = executor.harness.pace.rules.triesPlainRestart && (await executor.reference(restart));
  if (plain && (await executor.mismatchOf(plain, [executor.once], comparison)) === null) return false;
  return (await executor.mismatchOf(execution, [restart], comparison)) === null;
}

function restartOf(context: Context, when: "before" | "after"): Reference {
  const { executor } = context;
  const { harness } = executor;
  const script = async (session: Session): Promise<readonly Sent[]> => {
    const sent = when === "after" ? await (await undisturbed(context)).script(session) : null;
    await harness.kill(harness.programs);
    if (await harness.untilUp()) await harness.sleep(harness.recoveryUs);
    return sent ?? executor.once.script(session);
  };
  return { key: `a restart ${when} A`, label: "", script };
}

/** Returns the reference execution without a fault: the request alone, followed by the same wait as after a kill. */
export async function undisturbed({ executor }: Context): Promise<typeof executor.once> {
  const script = async (session: Session): Promise<readonly Sent[]> => {
    const sent = await executor.once.script(session);
    await executor.harness.sleep(executor.harness.recoveryUs);
    return sent;
  };
  return { key: "A, and a long wait", label: "without the kill", script };
}

async function killMidway(context: Context, point: CrashPoint): Promise<void> {
  const { executor } = context;
  const { harness, route } = executor;
  const reads = executor.flow.steps.filter(
    (step, i) =>
      methodOf(step) === "GET" &&
      executor.profiles[i]!.change.changed.length === 0 &&
      (executor.profiles[i]!.status ?? 500) < 500,
  );
  let isUp = true;
  let broken = [] as [Step, Sent][];
  const execution = await executor.execute(async (session) => {
    const killed = await sendAndKill(context, session, point);
    isUp = killed.isUp;
    if (!isUp) return [killed.sent];
    const { log } = harness.tap;
    harness.tap.log = [];
    broken = await failingReads(context, session, reads);
    await harness.untilUp();
    harness.tap.log = [
      ...log,
      ...broken.slice(0, 3).map(([step, sent]) => `${routeOfStep(step)} now gets ${responseText(sent)}`),
      "the client retries, as B",
    ];
    harness.tap.running = ["B"];
    return [killed.sent, harness.send(executor.step, session)];
  });
  const report = (consequence: string, mismatch?: Parameters<typeof evidenceOf>[1], remedy?: string): void =>
    context.onFinding({
      check: "all-or-nothing",
      cause: route,
      title: `a kill in the middle of ${route}: ${consequence}`,
      remedy:
        remedy ??
        (messagesOf(execution).some(({ connection, embedded }) => connection === null && embedded === undefined)
          ? "write a temporary file, and rename it."
          : "put the writes into one transaction, or let a retry finish what it finds half done."),
      ...evidenceOf(execution, mismatch),
    });
  if (!isUp) return report("the program does not start again");
  const mismatch = await executor.mismatchOf(
    execution,
    [{ ...executor.once, label: "without the kill" }, executor.twice],
    comparisonAfter("a fault", context),
  );
  if (broken.length > 0 && !(await failsAnyway(context, broken[0]![0])))
    return report(`${routeOfStep(broken[0]![0])} then fails`, mismatch ?? undefined);
  if (mismatch === null || (await isOfSkippedId(context, execution))) return;
  const restarted =
    harness.pace.rules.triesPlainRestart && (await executor.reference(restartOf(context, "before"))).sent[0]!;
  if (restarted && !isExpected(executor.step, restarted.response!))
    return context.onNote(
      `a kill in the middle of ${route} leaves a part of its work. A retry was not tested: any restart makes it fail, as with a session in memory`,
    );
  if (await isExplainedByRestart(context, execution, "before")) return;
  const call = repeatedCallIn(mismatch, executor.step);
  if (call !== undefined) return report(`a retry makes ${call} twice`, mismatch, CALL_REMEDY);
  const retry = execution.sent[1]!;
  const lacks = mismatch.references.every(({ difference }) => difference.missing.length > 0);
  // A retry that is refused as logged out is no bug: a session in memory is lost with the program, and a token may
  // expire.
  const hasCredentials =
    retry.request?.headers["cookie"] !== undefined || referencesOf({ ...executor.step, request: "" }).length > 0;
  const isWrong = lacks && !(hasCredentials && isLoggedOut(executor.step, retry.response));
  if (isWrong && (await isFinishedLater(context, mismatch, (session) => sendAndKill(context, session, point)))) return;
  if (isWrong)
    report(
      `a retry ${hasSucceeded(retry) ? "leaves wrong data" : `gets ${retry.response!.status ?? "no response"}, and cannot finish the work`}`,
      mismatch,
    );
  else
    context.onNote(
      `a kill in the middle of ${route} leaves other rows in ${placesOf(mismatch)}, which change no response of the flow`,
    );
}

async function failingReads(
  { executor: { harness } }: Context,
  session: Session,
  reads: readonly Step[],
): Promise<[Step, Sent][]> {
  const failing: [Step, Sent][] = [];
  for (const step of reads) {
    const sent = harness.send(step, session);
    await harness.responseOf(sent);
    if (isError(sent)) failing.push([step, sent]);
    if (!(await harness.untilUp())) break;
  }
  return failing;
}

/** True if the read also fails without any kill, either before or after the complete request under test. */
async function failsAnyway({ executor }: Context, read: Step): Promise<boolean> {
  const { sent }: Execution = await executor.execute((session) =>
    executor.inTurn(session, [read, executor.step, read]),
  );
  return isError(sent[0]!) || isError(sent[2]!);
}
