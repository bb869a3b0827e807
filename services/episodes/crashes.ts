/**
 * Kills the program wherever A has committed a part of its work: `all-or-nothing` before the response, and
 * `acknowledged-survives` after it. The committed state at each message shows where a real kill is worth its time.
 */
import { changeOf } from "../../checkers/states/change.ts";
import { differenceOf, type Effect } from "../../checkers/states/effect.ts";
import { methodOf, referencesOf, routeOfStep, type Step } from "../flows/flow.ts";
import type { Session } from "../flows/session.ts";
import { type Execution, hasSucceeded, isError, messagesOf } from "./execution.ts";
import { comparisonAfter } from "./comparison.ts";
import { type Context, holdsOf } from "./episode.ts";
import { evidenceOf, NOT_SENT, placesOf, responseText } from "./evidence.ts";
import { isWriting } from "./footprints.ts";
import { isFinishedLater } from "./finishing.ts";
import { type Sent, type Snapshots, stateOf } from "./lab.ts";
import { isLoggedOut } from "./profile.ts";
import { untilRecovered } from "./recovery.ts";
import { CALL_REMEDY, repeatedCallIn } from "./repeated-calls.ts";
import type { Message } from "./tap.ts";

/** `holdAt` is null for the moment of the response. `after` is the data at that point. */
type CrashPoint = {
  readonly holdAt: number | null;
  readonly isAcknowledged: boolean;
  readonly isComplete?: true;
  readonly after?: Snapshots | null;
};

const KILLS_MAX = 8;

/** With `isAlways` it also kills after A is complete, which shows a program that loses its data when it starts. */
export async function crash(context: Context, isAlways: boolean): Promise<void> {
  const points = await crashPointsOf(context);
  if (isAlways && context.solo.change.changed.length > 0 && !points.some(({ isAcknowledged }) => isAcknowledged))
    points.push({ holdAt: null, isAcknowledged: true, isComplete: true });
  const killsMax = context.isExhaustive ? points.length : KILLS_MAX;
  if (points.length > killsMax)
    context.onGap(
      `${context.bench.route} has ${points.length} partial states, and was killed at the first ${KILLS_MAX}`,
    );
  const suspects = context.bench.lab.pace?.suspects;
  const keyOf = ({ holdAt }: CrashPoint): string => `${context.bench.route} ${holdAt}`;
  const rank = (point: CrashPoint): number => Number(!suspects?.has(keyOf(point)));
  const failed = new Set<boolean>();
  for (const point of points.slice(0, killsMax).sort((x, y) => rank(x) - rank(y))) {
    const onFinding: Context["onFinding"] = (finding) => {
      failed.add(point.isAcknowledged);
      suspects?.add(keyOf(point));
      context.onFinding(finding);
    };
    // In real time, all points are tried until one fails, whatever the budget. More of its kind would only repeat it.
    const isDue = suspects
      ? failed.size === 0 || !(failed.has(point.isAcknowledged) || context.isDone())
      : !context.isDone();
    if (isDue) await (point.isAcknowledged ? killAcknowledged : killMidway)({ ...context, onFinding }, point);
  }
}

/** One for each state that is neither the one before A nor the one after it, and for lost work after the response. */
async function crashPointsOf(context: Context): Promise<CrashPoint[]> {
  const { bench, solo } = context;
  const { lab } = bench;
  const { tap } = lab;
  const holds = holdsOf(context);
  const seen: (CrashPoint & { readonly after: Snapshots | null })[] = [];
  const stepped = await bench.execute(async (session) => {
    const sent = await bench.sendHeld(session, 0);
    while (tap.held !== null && seen.length < holds.length) {
      seen.push({ holdAt: tap.holdAt, isAcknowledged: hasSucceeded(sent), after: await lab.peek() });
      tap.step();
      await bench.untilHeld(sent);
    }
    return [sent];
  });
  const states = seen.map((each) => ({ ...each, change: stepped.change }));
  for (const holdAt of synchronousPointsOf(context)) {
    let after: (typeof states)[number]["after"] = null;
    const { sent, change } = await bench.execute(async (session) => {
      tap.instead = "kill";
      const killed = await bench.sendHeld(session, holdAt);
      after = await lab.peek();
      return [killed];
    });
    states.push({ holdAt, isAcknowledged: hasSucceeded(sent[0]!), after, change });
  }
  // A timer may write a file without any message that could be held.
  if (bench.profile.isLate && !seen.some(({ isAcknowledged }) => isAcknowledged))
    return [...distinct(), { holdAt: null, isAcknowledged: true }];
  context.onSchedule("all-or-nothing", "acknowledged-survives");
  return distinct();

  function distinct(): CrashPoint[] {
    const lasting = comparisonAfter("a fault", context).isIgnored;
    const whole = [stepped, solo].map(({ change }) => bench.effectOf(change, lasting));
    const [midway, acknowledged]: [Effect[], Effect[]] = [[[], ...whole], whole];
    return states.filter(({ after, change, holdAt, isAcknowledged }, i) => {
      context.onSchedule(isAcknowledged ? "acknowledged-survives" : "all-or-nothing");
      if (context.isExhaustive) return true;
      // An open transaction hides the data. It is that of the previous point, unless A has written outside of it.
      if (after === null) {
        const before = messagesOf(solo)[holdAt! - 1];
        const hasWritten =
          before !== undefined && (before.isInTransaction ? before.statement.role === "commit" : isWriting(before));
        return hasWritten || (isAcknowledged && states[i - 1]?.isAcknowledged !== true);
      }
      const effect = bench.effectOf(changeOf(change.before, stateOf(after), change.span), lasting);
      const known = isAcknowledged ? acknowledged : midway;
      if (known.some((each) => differenceOf(effect, each) === null)) return false;
      known.push(effect);
      return true;
    });
  }
}

/** A cannot be held at a synchronous statement. These are the first ones after each commit or other message. */
function synchronousPointsOf({ bench, solo, onGap, isExhaustive }: Context): number[] {
  const messages = messagesOf(solo);
  const mayChange = ({ embedded }: Message): boolean => embedded === undefined || embedded.commits === true;
  const isPoint = (i: number): boolean =>
    i > 0 &&
    messages[i]!.embedded?.isSynchronous === true &&
    mayChange(messages[i - 1]!) &&
    messages.slice(i).some(mayChange);
  if (isExhaustive) return [...messages.keys()].filter((i) => messages[i]!.embedded?.isSynchronous);
  const points = [...messages.keys()].filter(isPoint);
  if (points.length > KILLS_MAX)
    onGap(`${bench.route} commits more than ${KILLS_MAX} times, and was not killed after the later ones`);
  return points.slice(0, KILLS_MAX);
}

/** Sends A, kills the program at the point, and lets it recover. False in `isUp` if it does not start again. */
async function sendAndKill(
  { bench, solo }: Context,
  session: Session,
  { holdAt, after }: CrashPoint,
): Promise<{ readonly sent: Sent; readonly isUp: boolean }> {
  const { lab } = bench;
  const { tap } = lab;
  tap.instead = "kill";
  const sent = holdAt === null ? lab.send(bench.step, session) : await bench.sendHeld(session, holdAt);
  if (holdAt === null) await lab.responseOf(sent);
  if (tap.missed) return { sent, isUp: true };
  const message = tap.held?.message ?? tap.killed ?? undefined;
  const names = message === undefined ? lab.programs : [message.from];
  const log = [
    ...tap.log,
    ...(message === undefined ? [] : [{ ...message, reply: NOT_SENT }]),
    `${names.join(" and ")} is killed here, and restarts`,
  ];
  tap.holdAt = null;
  await lab.kill(names);
  const isUp = await lab.untilUp();
  if (isUp) await untilRecovered(bench, { atKill: stateOf(after ?? []), usual: solo.change.after });
  // What a program does at its start is no part of the story.
  tap.log = [...log, ...tap.log.filter((each) => typeof each === "string").slice(0, 1)];
  return { sent, isUp };
}

async function killAcknowledged(context: Context, point: CrashPoint): Promise<void> {
  const { bench } = context;
  const execution = await bench.execute(async (session) => [(await sendAndKill(context, session, point)).sent]);
  if (!hasSucceeded(execution.sent[0]!)) return;
  const mismatch = await bench.mismatchOf(execution, [await undisturbed(context)], comparisonAfter("a fault", context));
  if (mismatch === null) return;
  if (point.isComplete === true) {
    if (mismatch.references[0]!.difference.missing.length === 0) return;
  } else if (await isOfRestart(context, execution, "after")) return;
  const isRepeated =
    mismatch.references[0]!.difference.missing.length === 0 ||
    messagesOf(execution).some(({ from }) => from !== messagesOf(execution)[0]!.from);
  context.onFinding({
    check: "acknowledged-survives",
    cause: `${bench.route} in ${placesOf(mismatch)}`,
    title: `a kill after the response to ${bench.route} leaves other data in ${placesOf(mismatch)}`,
    remedy: isRepeated
      ? "make the job safe to repeat: record that it is done in the transaction that does it, or use an idempotency key."
      : "await the write before responding, or hand it to a durable queue. Keep the data when the program starts.",
    ...evidenceOf(execution, mismatch),
  });
}

/** Whether a restart before or after a whole A has the same effect, because the program changes data when it starts. */
async function isOfRestart(context: Context, execution: Execution, when: "before" | "after"): Promise<boolean> {
  const { bench } = context;
  const { lab } = bench;
  const script = async (session: Session): Promise<readonly Sent[]> => {
    const sent = when === "after" ? await (await undisturbed(context)).script(session) : null;
    await lab.kill(lab.programs);
    if (await lab.untilUp()) await lab.sleep(lab.recoveryUs);
    return sent ?? bench.once.script(session);
  };
  return (
    (await bench.mismatchOf(
      execution,
      [{ key: `a restart ${when} A`, label: "", script }],
      comparisonAfter("a fault", context),
    )) === null
  );
}

/** A alone, with as much time afterwards as a program gets after a kill. */
export async function undisturbed({ bench }: Context): Promise<typeof bench.once> {
  const script = async (session: Session): Promise<readonly Sent[]> => {
    const sent = await bench.once.script(session);
    await bench.lab.sleep(bench.lab.recoveryUs);
    return sent;
  };
  return { key: "A, and a long wait", label: "without the kill", script };
}

async function killMidway(context: Context, point: CrashPoint): Promise<void> {
  const { bench } = context;
  const { lab, route } = bench;
  const reads = bench.flow.steps.filter(
    (step, i) =>
      methodOf(step) === "GET" &&
      bench.profiles[i]!.change.changed.length === 0 &&
      (bench.profiles[i]!.status ?? 500) < 500,
  );
  let [isUp, broken] = [true, [] as [Step, Sent][]];
  const execution = await bench.execute(async (session) => {
    const killed = await sendAndKill(context, session, point);
    isUp = killed.isUp;
    if (!isUp) return [killed.sent];
    const { log } = lab.tap;
    lab.tap.log = [];
    broken = await failingReads(context, session, reads);
    await lab.untilUp();
    lab.tap.log = [
      ...log,
      ...broken.slice(0, 3).map(([step, sent]) => `${routeOfStep(step)} now gets ${responseText(sent)}`),
      "the client retries, as B",
    ];
    lab.tap.running = ["B"];
    return [killed.sent, lab.send(bench.step, session)];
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
  const mismatch = await bench.mismatchOf(
    execution,
    [{ ...bench.once, label: "without the kill" }, bench.twice],
    comparisonAfter("a fault", context),
  );
  if (broken.length > 0 && !(await failsAnyway(context, broken[0]![0])))
    return report(`${routeOfStep(broken[0]![0])} then fails`, mismatch ?? undefined);
  if (mismatch === null || (await isOfRestart(context, execution, "before"))) return;
  const call = repeatedCallIn(mismatch, bench.step);
  if (call !== undefined) return report(`a retry makes ${call} twice`, mismatch, CALL_REMEDY);
  const retry = execution.sent[1]!;
  const lacks = mismatch.references.every(({ difference }) => difference.missing.length > 0);
  // A session in memory is lost with the program, and a token may have expired meanwhile.
  const hasCredentials =
    retry.request?.headers["cookie"] !== undefined || referencesOf({ ...bench.step, request: "" }).length > 0;
  const isWrong = lacks && !(hasCredentials && isLoggedOut(bench.step, retry.response));
  if (isWrong && (await isFinishedLater(context, mismatch, (session) => sendAndKill(context, session, point)))) return;
  if (isWrong)
    report(
      `a retry ${hasSucceeded(retry) ? "leaves wrong data" : `gets ${retry.response!.status ?? "no response"}, and cannot finish the work`}`,
      mismatch,
    );
  else
    context.onNote(
      `a kill in the middle of ${route} leaves other rows in ${placesOf(mismatch)}, which no request of the flow minds`,
    );
}

async function failingReads(
  { bench: { lab } }: Context,
  session: Session,
  reads: readonly Step[],
): Promise<[Step, Sent][]> {
  const failing: [Step, Sent][] = [];
  for (const step of reads) {
    const sent = lab.send(step, session);
    await lab.responseOf(sent);
    if (isError(sent)) failing.push([step, sent]);
    if (!(await lab.untilUp())) break;
  }
  return failing;
}

/** Whether the read also fails before or after a whole A. */
async function failsAnyway({ bench }: Context, read: Step): Promise<boolean> {
  const { sent }: Execution = await bench.execute((session) => bench.inTurn(session, [read, bench.step, read]));
  return isError(sent[0]!) || isError(sent[2]!);
}
