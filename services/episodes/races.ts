/** Holds A at each of its messages while B runs, and compares with the serial orders: `as-if-serial` and `no-new-errors`. */
import { isSameRequest, methodOf, namesOf, routeOfStep, type Step } from "../flows/flow.ts";
import { type Execution, hasSucceeded, isError, messagesOf, type Reference, statusesOf } from "./bench.ts";
import { anomalyOf } from "./anomalies.ts";
import { errorOf, remedyOf } from "./causes.ts";
import { comparisonAfter } from "./comparison.ts";
import { type Context, holdsOf } from "./episode.ts";
import { evidenceOf, isTimeSensitive, withHistory } from "./evidence.ts";
import { footprintOf, isWriting } from "./footprints.ts";
import { doubleGrant } from "./grants.ts";
import { NUMBER } from "./profile.ts";
import { areIndependent, areTransparent, equalsPreviousHold, isAwaited, rivalsIn } from "./reduction.ts";
import { isResponseShared, overwrittenValue, overwrittenWinner } from "./responses.ts";
import type { Held, Message } from "./tap.ts";
import { isJob } from "../jobs/job-steps.ts";

/** B: a step of the flow. With `hasOtherValues`, it is A with another `$id` and `$n` in its body. `asOther` is A from another account. */
export type Partner = { readonly index: number; readonly hasOtherValues: boolean; readonly asOther?: Step | undefined };

type Pair = {
  readonly other: Step;
  readonly bodyNumber: number;
  readonly isSame: boolean;
  readonly serial: readonly Reference[];
  readonly alone: Reference;
};

/** The number of A's message. Without one, both requests are sent at once. */
type Hold = { readonly at: number | null; readonly instead?: "reply" | "commit" };
/** `hasWaited`: B could not finish while A was held. */
type Race = { readonly execution: Execution; readonly held: Held | null; readonly hasWaited: boolean };

const NOTHING: Reference = { key: "", label: "neither", script: async () => [] };

export async function race(context: Context, partner: Partner): Promise<void> {
  const { bench } = context;
  const { isLate, alwaysBoots } = bench;
  const profile = bench.profiles[partner.index]!;
  const pair = pairOf(context, partner);
  if (profile !== bench.profile && (profile.status === null || profile.isHarmful))
    return context.onGap(`races with ${routeOfStep(pair.other)}, which fails without any fault`);
  for (const [host, why] of context.solo.undecoded)
    if (why === "broken") context.onUntested(`its traffic with ${host} could not be decoded`);
    else context.onGap(`the traffic with ${host} is not decoded, so no request was held there`);
  bench.isLate ||= profile.isLate;
  let { raced, unreached } = await raceAll(context, pair);
  // B may have changed what the programs keep in memory, such as a session.
  const mayBeSpoiled = unreached > 0 || methodOf(pair.other) !== "GET";
  if (!alwaysBoots && !context.isDone() && mayBeSpoiled && !bench.isAsUsual(await bench.execute(bench.once.script))) {
    // A B without messages, such as a logout, is not worth a boot for each hold.
    const isSilent = raced + unreached === 0 && messagesOf(await bench.reference(pair.alone)).length === 0;
    bench.alwaysBoots = true;
    bench.forgetReferences();
    if (isSilent) context.onGap(`races with ${routeOfStep(pair.other)}, which changes only memory: use --exhaustive`);
    else ({ raced, unreached } = await raceAll(context, pair, true));
    bench.reboot();
  }
  for (let i = 0; i < raced; i++) context.onSchedule("as-if-serial", "no-new-errors");
  if (unreached > 0) context.onUntested("a hold was not reached: the request behaves differently when it is repeated");
  Object.assign(bench, { isLate, alwaysBoots });
}

/** The same for both orders. */
export function routesOf(...steps: readonly Step[]): string {
  return [...new Set(steps.flatMap(namesOf))].sort((x, y) => (x < y ? -1 : 1)).join(" and ");
}

/** With `sharesMemory`, the requests are known to affect each other without any message. */
async function raceAll(
  context: Context,
  pair: Pair,
  sharesMemory = false,
): Promise<{ raced: number; unreached: number }> {
  const { bench, solo } = context;
  const counts = { raced: 0, unreached: 0 };
  const messages = messagesOf(solo);
  const alone = await bench.reference(pair.alone);
  const isReadOnly = !messagesOf(alone).some(isWriting);
  // Requests of one route run the same code, and so share its variables.
  const isRival = isSameRequest(pair.other, bench.step) && hasSucceeded(alone.sent[0]!);
  const prunes = !context.isExhaustive && !sharesMemory && !isRival && areTransparent(solo, alone);
  if (prunes && areIndependent(solo, alone)) return counts;
  const check = async (hold: Hold): Promise<Race> => {
    const outcome = await interleave(context, pair, hold);
    if (outcome.execution.sent.length === 2) {
      counts.raced++;
      const { history = [] } = outcome.execution.point;
      const onFinding: Context["onFinding"] = (finding) => context.onFinding(withHistory(finding, bench, history));
      await judge(context.searched ? { ...context, onFinding } : context, pair, outcome.execution);
    }
    // Otherwise A has done its work with fewer messages, or a timer had sent this one.
    else if (!bench.isAsUsual(outcome.execution)) counts.unreached++;
    return outcome;
  };
  /** What B has sent at the previous hold; null if that says nothing about the next. */
  let rivals: readonly Message[] | null = null;
  for (const at of holdsOf(context)) {
    if (context.isDone()) return counts;
    if (rivals !== null && equalsPreviousHold(messages, at, rivals)) continue;
    // Before A's only pending message, a B that writes nothing runs as it does alone.
    if (prunes && isReadOnly && at === 0 && isAwaited(messages, 0)) {
      rivals = messagesOf(alone);
      continue;
    }
    const { execution, held, hasWaited } = await check({ at });
    const isAligned = held !== null && footprintOf(held.message) === footprintOf(messages[at]!);
    rivals = prunes && isAligned && !hasWaited ? [...messagesOf(alone), ...rivalsIn(execution, solo)] : null;
    // B cannot overtake A on a connection that they share. It can while A waits for a slow reply on another.
    const before = messages[at - 1];
    if (before === undefined || !(hasWaited || context.isExhaustive)) continue;
    if (before.connection === null) {
      if (held?.blocksB && !before.embedded?.isSynchronous)
        context.onGap(`races of ${bench.route} on its shared connection to ${held.message.to}: test two replicas`);
    } else if (before.connection !== messages[at]!.connection || context.isExhaustive)
      await check({ at: at - 1, instead: "reply" });
  }
  for (const at of isReadOnly && !context.isExhaustive ? [] : implicitCommitsOf(context))
    if (!context.isDone()) await check({ at, instead: "commit" });
  // Between two synchronous statements A may wait for something that is no message, such as a password hash.
  const hasGaps = messages.length === 0 || messages.some(({ embedded }) => embedded?.isSynchronous);
  if (hasGaps && !context.isDone()) await check({ at: null });
  return counts;
}

/** The statements outside of a transaction that may both check and write. B does not see their work until they commit. */
function implicitCommitsOf(context: Context): number[] {
  const { bench, solo } = context;
  const messages = messagesOf(solo);
  const hasHiddenWrite =
    solo.change.changed.length > 0 && messages.every(({ statement }) => statement.writes.length === 0);
  return holdsOf(context).filter((at) => {
    const { statement, isInTransaction, connection } = messages[at]!;
    const { wrappable, isUnknown, names } = statement;
    if (isInTransaction || connection === null || !isWriting(messages[at]!)) return false;
    if (wrappable === undefined && names !== undefined && hasHiddenWrite)
      context.onGap(`races inside a procedure that ${bench.route} calls outside of a transaction`);
    return wrappable !== undefined && (wrappable.hasQuery || isUnknown || context.isExhaustive);
  });
}

function pairOf({ bench }: Context, { index, hasOtherValues, asOther }: Partner): Pair {
  const { step } = bench;
  const other = asOther ?? bench.flow.steps[index]!;
  const bodyNumber = hasOtherValues ? NUMBER + 1 : NUMBER;
  const isSame = other === step && !hasOtherValues;
  const key = `${index} ${bodyNumber} ${asOther?.as}`;
  const first: Reference = {
    key: isSame ? bench.twice.key : `A ${key}`,
    label: "A then B",
    script: (session) => bench.inTurn(session, [step, other], [NUMBER, bodyNumber]),
  };
  const second: Reference = {
    key: `${key} A`,
    label: "B then A",
    script: async (session) => (await bench.inTurn(session, [other, step], [bodyNumber])).reverse(),
  };
  const alone: Reference = {
    key: isSame ? bench.once.key : key,
    label: "B alone",
    script: (session) => bench.inTurn(session, [other], [bodyNumber]),
  };
  return { other, bodyNumber, isSame, serial: isSame ? [first] : [first, second], alone };
}

/** The execution has only A if that has no such message. */
async function interleave({ bench, solo }: Context, { other, bodyNumber }: Pair, { at, instead }: Hold): Promise<Race> {
  const { lab } = bench;
  const { tap } = lab;
  let [held, hasWaited] = [null as Held | null, false];
  const execution = await bench.execute(async (session) => {
    tap.instead = instead ?? null;
    const a = at === null ? lab.send(bench.step, session) : await bench.sendHeld(session, at);
    ({ held } = tap);
    if (at !== null && held === null) return [a];
    tap.isAtOnce = at === null;
    // Statements at the same instant would count as those of one request.
    if (tap.isAtOnce && messagesOf(solo).length > 0) await lab.sleep(10);
    tap.running = ["B"];
    const b = lab.send(other, session, { replica: 1, bodyNumber });
    // If it falls silent without a response, it waits for a lock or a connection of A.
    await lab.untilQuiet(() => b.response !== undefined);
    hasWaited = b.response === undefined || held?.blocksB === true;
    tap.running = b.response === undefined ? ["A", "B"] : ["A"];
    return [a, b];
  });
  return { execution, held, hasWaited };
}

async function judge(context: Context, pair: Pair, execution: Execution): Promise<void> {
  const { bench } = context;
  const [hasA, hasB] = execution.sent.map(hasSucceeded);
  // A request that failed may also have had no effect.
  // That is no excuse if the refusal is what A does alone: a wrong password has to be counted.
  const [countsA, countsB] = execution.sent.map(
    (each) =>
      hasSucceeded(each) ||
      (context.searched && !bench.profile.works && each.response!.status === bench.profile.status),
  );
  const references = [
    ...(execution.sent.some(isJob) ? await ordersWithJob(context, pair, execution) : pair.serial),
    ...(countsA ? [] : [pair.alone]),
    ...(countsB ? [] : [bench.once]),
    ...(countsA || countsB ? [] : [NOTHING]),
  ];
  const mismatch = await bench.mismatchOf(execution, references, comparisonAfter("a race", context));
  const isSelf = isSameRequest(pair.other, bench.step);
  const again = (pair.other.as ?? "") === (bench.step.as ?? "") ? "twice" : "from two accounts";
  const [own, other] = [bench.step, pair.other].map((step) => namesOf(step).join(", "));
  const routes = own === other ? `${own} ${again}` : `${own} and ${other}`;
  if (mismatch !== null) {
    // An earlier episode may have emptied the pool, for example. `race` then repeats them with a boot for each.
    if (!bench.alwaysBoots && !bench.isAsUsual(await bench.execute(bench.once.script))) return;
    const serial: Execution[] = [];
    for (const each of pair.serial) serial.push(await bench.reference(each));
    const { cause, name, remedy } = anomalyOf(execution, mismatch, {
      route: bench.route,
      isSelf,
      namesJobs: context.searchesStates,
      isAtLimit: context.searched?.isAtLimit === true,
      serial,
      alone: [context.solo, await bench.reference(pair.alone)],
    });
    if (isTimeSensitive(mismatch)) bench.timeSensitive.add(`as-if-serial: ${name}`);
    context.onFinding({
      check: "as-if-serial",
      cause,
      accept: `as-if-serial: ${name}`,
      title: `${routes} at once: ${name.replace(` of ${bench.route}`, "")}`,
      remedy,
      ...(context.searchesStates && own !== other ? { pair: routesOf(bench.step, pair.other) } : {}),
      ...evidenceOf(execution, mismatch),
    });
    return;
  }
  const report = (anomaly: NonNullable<ReturnType<typeof overwrittenValue>>, prefix = ""): void => {
    const title = `${routes} at once: ${prefix}${anomaly.cause.replace(` of ${bench.route}`, "")}`;
    const accept = `as-if-serial: ${anomaly.cause.replace(bench.route, () => routesOf(bench.step, pair.other))}`;
    context.onFinding({ check: "as-if-serial", title, accept, ...anomaly });
  };
  if (pair.isSame && hasA && hasB) {
    const inTurn = await bench.reference(pair.serial[0]!);
    const anomaly = overwrittenValue(context, execution, inTurn);
    if (anomaly !== null) return report(anomaly);
    if (isResponseShared(context, execution, inTurn))
      context.onNote(`${routes} at once get the same response, and in turn different ones`);
  }
  const serial: Execution[] = [];
  const grant = (): string | null => (hasA && hasB && isSelf ? doubleGrant(context, execution, serial) : null);
  for (const each of pair.serial) {
    serial.push(await bench.reference(each));
    if (statusesOf(serial.at(-1)!) === statusesOf(execution) && execution.crashes.length === 0 && !grant()) return;
  }
  const anomaly = hasA && hasB ? await overwrittenWinner(context, execution, serial, pair.alone) : null;
  if (anomaly !== null) return report(anomaly, "a stale check with ");
  if (grant() !== null)
    return report({
      cause: `a repeated effect of ${bench.route}: ${grant()}`,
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
      ...errorOf([bench.step, pair.other], execution, victim),
      ...evidenceOf(execution),
    });
  else if (!pair.isSame || swapped !== statusesOf(serial[0]!))
    context.onNote(
      `${routes} at once get ${statusesOf(execution)}, which no serial order gives; the compared data does not differ`,
    );
}

/** A run that finds a lock taken may do nothing. A request that has succeeded must not end up as if a job had ruled it out. */
async function ordersWithJob({ bench }: Context, { serial }: Pair, { sent }: Execution): Promise<readonly Reference[]> {
  if (sent.every(isJob)) return [...serial, bench.once];
  const fitting: Reference[] = [];
  for (const each of serial) if ((await bench.reference(each)).sent.every(hasSucceeded)) fitting.push(each);
  return sent.every(hasSucceeded) && fitting.length > 0 ? fitting : serial;
}
