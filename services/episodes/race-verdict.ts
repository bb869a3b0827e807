/** Checks `as-if-serial` and `no-new-errors`, by comparing one race with the serial orders of its two requests. */
import { isSameRequest, namesOf, type Step } from "../flows/flow.ts";
import { isJob } from "../jobs/job-steps.ts";
import { anomalyOf } from "./anomalies.ts";
import { errorOf, remedyOf } from "./causes.ts";
import { comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import { evidenceOf, isTimeSensitive } from "./evidence.ts";
import { type Execution, hasSucceeded, isError, messagesOf, type Reference, statusesOf } from "./execution.ts";
import { doubleGrant } from "./grants.ts";
import { isResponseShared, overwrittenValue, overwrittenWinner } from "./responses.ts";

export type Pair = {
  readonly other: Step;
  readonly bodyNumber: number;
  readonly isSame: boolean;
  readonly serial: readonly Reference[];
  readonly alone: Reference;
};

const NOTHING: Reference = { key: "", label: "neither", script: async () => [] };

/** Returns a name for the routes of these steps that does not depend on their order. */
export function routesOf(...steps: readonly Step[]): string {
  return [...new Set(steps.flatMap(namesOf))].sort((x, y) => (x < y ? -1 : 1)).join(" and ");
}

export async function checkRace(context: Context, pair: Pair, execution: Execution): Promise<void> {
  const { executor } = context;
  const [hasA, hasB] = execution.sent.map(hasSucceeded);
  // A request that failed may have had no effect, so executions without it are valid references too. The exception is a
  // request that is also refused when it runs alone: a wrong password must still be counted.
  const [countsA, countsB] = execution.sent.map(
    (each) =>
      hasSucceeded(each) ||
      (context.searched && !executor.profile.works && each.response!.status === executor.profile.status),
  );
  const references = [
    ...(execution.sent.some(isJob) ? await ordersWithJob(context, pair, execution) : pair.serial),
    ...(countsA ? [] : [pair.alone]),
    ...(countsB ? [] : [executor.once]),
    ...(countsA || countsB ? [] : [NOTHING]),
  ];
  const mismatch = await executor.mismatchOf(execution, references, comparisonAfter("a race", context));
  const isSelf = isSameRequest(pair.other, executor.step);
  const again = (pair.other.as ?? "") === (executor.step.as ?? "") ? "twice" : "from two accounts";
  const [own, other] = [executor.step, pair.other].map((step) => namesOf(step).join(", "));
  const routes = own === other ? `${own} ${again}` : `${own} and ${other}`;
  if (mismatch !== null) {
    // Report nothing if request A alone now behaves differently, for example because an earlier episode emptied the
    // pool. `race` then repeats the races, with a restart for each.
    if (!executor.alwaysBoots && !executor.isAsUsual(await executor.execute(executor.once.script))) return;
    const serial: Execution[] = [];
    for (const each of pair.serial) serial.push(await executor.reference(each));
    const { cause, name, remedy } = anomalyOf(execution, mismatch, {
      route: executor.route,
      isSelf,
      isAtLimit: context.searched?.isAtLimit === true,
      serial,
      alone: [context.solo, await executor.reference(pair.alone)],
    });
    if (isTimeSensitive(mismatch)) executor.timeSensitive.add(`as-if-serial: ${name}`);
    context.onFinding({
      check: "as-if-serial",
      cause,
      accept: `as-if-serial: ${name}`,
      title: `${routes} at once: ${name.replace(` of ${executor.route}`, "")}`,
      remedy,
      ...(context.searchesStates && own !== other ? { pair: routesOf(executor.step, pair.other) } : {}),
      ...evidenceOf(execution, mismatch),
    });
    return;
  }
  const report = (anomaly: NonNullable<ReturnType<typeof overwrittenValue>>, prefix = ""): void => {
    const title = `${routes} at once: ${prefix}${anomaly.cause.replace(` of ${executor.route}`, "")}`;
    const accept = `as-if-serial: ${anomaly.cause.replace(executor.route, () => routesOf(executor.step, pair.other))}`;
    context.onFinding({ check: "as-if-serial", title, accept, ...anomaly });
  };
  if (pair.isSame && hasA && hasB) {
    const inTurn = await executor.reference(pair.serial[0]!);
    const anomaly = overwrittenValue(context, execution, inTurn);
    if (anomaly !== null) return report(anomaly);
    if (isResponseShared(context, execution, inTurn))
      context.onNote(`${routes} at once get the same response, and in turn different ones`);
  }
  const serial: Execution[] = [];
  const grant = (): string | null => (hasA && hasB && isSelf ? doubleGrant(context, execution, serial) : null);
  for (const each of pair.serial) {
    serial.push(await executor.reference(each));
    if (statusesOf(serial.at(-1)!) === statusesOf(execution) && execution.crashes.length === 0 && !grant()) return;
  }
  const anomaly = hasA && hasB ? await overwrittenWinner(context, execution, serial, pair.alone) : null;
  if (anomaly !== null) return report(anomaly, "a stale check with ");
  if (grant() !== null)
    return report({
      cause: `a repeated effect of ${executor.route}: ${grant()}`,
      remedy: remedyOf("repeatedEffect", messagesOf(execution)),
      ...evidenceOf(execution),
    });
  const isUsual = (i: number): boolean => serial.some(({ sent }) => (pair.isSame ? sent : [sent[i]!]).some(isError));
  let victim = execution.sent.findIndex((each, i) => isError(each) && !isUsual(i));
  if (victim < 0 && execution.crashes.length > 0 && serial.every(({ crashes }) => crashes.length === 0)) victim = 0;
  const swapped = statusesOf({ sent: execution.sent.toReversed() });
  if (victim >= 0)
    context.onFinding({
      check: "no-new-errors",
      ...errorOf([executor.step, pair.other], execution, victim),
      ...evidenceOf(execution),
    });
  else if (!pair.isSame || swapped !== statusesOf(serial[0]!))
    context.onNote(
      `${routes} at once get ${statusesOf(execution)}, which no serial order gives; the compared data does not differ`,
    );
}

/**
 * Returns the references for a race with a job. If both are job runs, one may do nothing because it finds a lock taken.
 * If both sides succeeded, only the serial orders in which both succeed count, provided that there are any.
 */
async function ordersWithJob(
  { executor }: Context,
  { serial }: Pair,
  { sent }: Execution,
): Promise<readonly Reference[]> {
  if (sent.every(isJob)) return [...serial, executor.once];
  const fitting: Reference[] = [];
  for (const each of serial) if ((await executor.reference(each)).sent.every(hasSucceeded)) fitting.push(each);
  return sent.every(hasSucceeded) && fitting.length > 0 ? fitting : serial;
}
