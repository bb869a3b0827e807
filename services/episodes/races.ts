/** Races two requests: suspends request A at each of its messages in turn, while request B runs. */
import { isSameRequest, methodOf, routeOfStep, type Step } from "../flows/flow.ts";
import { type Context, candidatesOf, costOf, holdsOf } from "./episode.ts";
import { withHistory } from "./evidence.ts";
import { hasSucceeded, messagesOf, type Reference } from "./execution.ts";
import { isWriting } from "./footprints.ts";
import { NUMBER } from "./profile.ts";
import { type Pairing, prune, type Raced, SHIFTS } from "./pruning.ts";
import { checkRace, type Pair } from "./race-verdict.ts";
import type { Held } from "./tap.ts";

/**
 * Selects request B of a race, as the index of a step in the flow. With `hasOtherValues`, B is request A with a
 * different `$id` and `$n`. If `asOther` is set, B is that step: A as sent by another account.
 */
export type Partner = { readonly index: number; readonly hasOtherValues: boolean; readonly asOther?: Step | undefined };

/**
 * Where request A is suspended. `at` is the number of its message, or null to send both requests at once. With
 * `instead`, the message is sent, and its reply or its implicit commit is delayed.
 */
type Hold = { readonly at: number | null; readonly instead?: "reply" | "commit" };
/**
 * The result of a race. `timeout` describes the gap if request B neither finished nor was seen to wait for A, and is
 * otherwise null.
 */
type Race = Raced & { readonly timeout: string | null };
type Counts = { raced: number; unreached: number };

const TIMEOUTS_MAX = 3;

export async function race(context: Context, partner: Partner): Promise<void> {
  const { executor } = context;
  const profile = executor.profiles[partner.index]!;
  const pair = pairOf(context, partner);
  if (profile !== executor.profile && (profile.status === null || profile.crashesOrLeaks))
    return context.onGap({
      subject: routeOfStep(pair.other),
      kind: "routes",
      reason: "races with it, since it fails without any fault",
    });
  for (const [host, why] of context.solo.undecoded)
    if (why === "broken" || !executor.harness.pace.rules.allowsOtherProtocols)
      context.onUntested("traffic", `its traffic with ${host} could not be decoded`);
    else
      context.onGap({
        subject: host,
        kind: "traffic",
        reason: "its traffic is not decoded, so no request was suspended there",
      });
  const { raced, unreached } = await executor.with({ partner: profile }, () => raceWithBootsIfNeeded(context, pair));
  for (let i = 0; i < raced; i++) context.onSchedule("as-if-serial", "no-new-errors");
  if (unreached > 0)
    context.onUntested(
      "suspensions",
      "a suspension was not reached: the request behaves differently when it is repeated",
    );
}

/**
 * Runs all races of a pair. If request B has changed state in the programs' memory, such as a session, it repeats them
 * with a restart for each.
 */
async function raceWithBootsIfNeeded(context: Context, pair: Pair): Promise<Counts> {
  const { executor } = context;
  const counts = await raceAll(context, pair, false);
  const mayBeSpoiled = counts.unreached > 0 || methodOf(pair.other) !== "GET";
  if (executor.alwaysBoots || context.isDone() || !mayBeSpoiled) return counts;
  if (executor.isAsUsual(await executor.execute(executor.once.script))) return counts;
  // A request B that sends no messages, such as a logout, is not worth a restart for each suspension.
  const isSilent =
    counts.raced + counts.unreached === 0 && messagesOf(await executor.reference(pair.alone)).length === 0;
  executor.forgetReferences();
  if (isSilent)
    context.onGap({
      subject: routeOfStep(pair.other),
      kind: "memory",
      reason: "races with it, since it changes only memory",
    });
  const repeated = isSilent ? counts : await executor.with({ boots: true }, () => raceAll(context, pair, true));
  executor.reboot();
  return repeated;
}

async function raceAll(context: Context, pair: Pair, sharesMemory: boolean): Promise<Counts> {
  const { executor, solo } = context;
  const counts = { raced: 0, unreached: 0 };
  const messages = messagesOf(solo);
  const alone = await executor.reference(pair.alone);
  let timeouts = 0;
  const { suspects } = executor.harness.pace;
  const keyOf = (at: number | null): string => `${executor.route} ${pair.alone.key} ${at}`;
  const check = async (hold: Hold, isRepeated = false): Promise<Race> => {
    let outcome = await interleave(context, pair, hold);
    // Retry the first timeout. A mutex would block request B again, whereas a stall of the machine would not.
    if (outcome.timeout !== null && timeouts === 0) outcome = await interleave(context, pair, hold);
    if (outcome.execution.sent.length === 2) {
      if (outcome.timeout === null) counts.raced++;
      else if (++timeouts === 1) context.onUntested("suspensions", outcome.timeout);
      const { history = [] } = outcome.execution.point;
      let isDoubtful = false;
      const onFinding: Context["onFinding"] = (finding) => {
        const name = `${executor.route} ${finding.accept ?? finding.cause}`;
        // With real processes, executions vary, so a finding is confirmed only if the same difference appears twice.
        isDoubtful = executor.isConfirming && suspects?.has(name) === false;
        suspects?.add(name).add(keyOf(hold.at));
        if (!isDoubtful) context.onFinding(context.searched ? withHistory(finding, executor, history) : finding);
      };
      await checkRace({ ...context, onFinding }, pair, outcome.execution);
      if (isDoubtful) executor.forgetReferences();
      if (isDoubtful && !isRepeated) return check(hold, true);
    }
    // Request A never sent that message. This is harmless if it still had its usual effect: it needed fewer messages,
    // or a timer had sent this one.
    else if (!executor.isAsUsual(outcome.execution)) counts.unreached++;
    return outcome;
  };
  const places = executor.isConfirming ? [...Array(messages.length + Math.max(...SHIFTS)).keys()] : [];
  const pairing: Pairing = {
    ...candidatesOf(context),
    alone,
    isRival: isSameRequest(pair.other, executor.step) && hasSucceeded(alone.sent[0]!),
    sharesMemory,
    cost: costOf(context),
    suspects: places.filter((at) => suspects?.has(keyOf(at))),
  };
  const races = new Map<number, Race>();
  for (;;) {
    const { holds, gaps, isIndependent } = prune(pairing, races);
    for (const gap of gaps) context.onGap(gap);
    if (isIndependent) return counts;
    const [at] = holds;
    if (at === undefined) break;
    if (timeouts >= TIMEOUTS_MAX || context.isDone()) return counts;
    const { held, hasWaited } = races.set(at, await check({ at })).get(at)!;
    // Request B cannot overtake A on a shared connection. So also try delaying A's previous reply, if that arrives on
    // another connection.
    const before = messages[at - 1];
    if (before === undefined || !(hasWaited || context.isExhaustive)) continue;
    if (before.connection === null) {
      if (held?.blocksB && !before.embedded?.isSynchronous)
        context.onGap({
          subject: executor.route,
          kind: "replicas",
          reason: `races on its shared connection to ${held.message.to}`,
        });
    } else if (before.connection !== messages[at]!.connection || context.isExhaustive)
      await check({ at: at - 1, instead: "reply" });
  }
  const isReadOnly = !messagesOf(alone).some(isWriting);
  for (const at of isReadOnly && !context.isExhaustive ? [] : implicitCommitsOf(context))
    if (!context.isDone()) await check({ at, instead: "commit" });
  // Also send both requests at once if request A has no messages, or synchronous ones. It may still yield at something
  // that is not a message, such as hashing a password.
  const hasGaps = messages.length === 0 || messages.some(({ embedded }) => embedded?.isSynchronous);
  if (hasGaps && !context.isDone()) await check({ at: null });
  return counts;
}

/**
 * Returns the numbers of the statements outside of a transaction that may both check and write. A concurrent request
 * does not see their work until their implicit commit.
 */
function implicitCommitsOf(context: Context): number[] {
  const { executor, solo } = context;
  const messages = messagesOf(solo);
  const hasHiddenWrite =
    solo.change.changed.length > 0 && messages.every(({ statement }) => statement.writes.length === 0);
  return holdsOf(context).filter((at) => {
    const { statement, isInTransaction, connection } = messages[at]!;
    const { wrappable, isUnknown, names } = statement;
    if (isInTransaction || connection === null || !isWriting(messages[at]!)) return false;
    if (wrappable === undefined && names !== undefined && hasHiddenWrite)
      context.onGap({
        subject: executor.route,
        kind: "suspensions",
        reason: "races inside a procedure that it calls outside of a transaction",
      });
    return wrappable !== undefined && (wrappable.hasQuery || isUnknown || context.isExhaustive);
  });
}

function pairOf({ executor }: Context, { index, hasOtherValues, asOther }: Partner): Pair {
  const { step } = executor;
  const other = asOther ?? executor.flow.steps[index]!;
  const bodyNumber = hasOtherValues ? NUMBER + 1 : NUMBER;
  const isSame = other === step && !hasOtherValues;
  const key = `${index} ${bodyNumber} ${asOther?.as}`;
  const first: Reference = {
    key: isSame ? executor.twice.key : `A ${key}`,
    label: "A then B",
    script: (session) => executor.inTurn(session, [step, other], [NUMBER, bodyNumber]),
  };
  const second: Reference = {
    key: `${key} A`,
    label: "B then A",
    script: async (session) => (await executor.inTurn(session, [other, step], [bodyNumber])).reverse(),
  };
  const alone: Reference = {
    key: isSame ? executor.once.key : key,
    label: "B alone",
    script: (session) => executor.inTurn(session, [other], [bodyNumber]),
  };
  return { other, bodyNumber, isSame, serial: isSame ? [first] : [first, second], alone };
}

/**
 * Runs one race: suspends request A as specified, and sends request B. If A never sends that message, B is not sent.
 */
async function interleave(
  { executor, solo }: Context,
  { other, bodyNumber, alone }: Pair,
  { at, instead }: Hold,
): Promise<Race> {
  const { harness } = executor;
  const { tap } = harness;
  const usual = messagesOf(await executor.reference(alone));
  let held = null as Held | null;
  let hasWaited = false;
  let timeout = null as string | null;
  const execution = await executor.execute(async (session) => {
    tap.instead = instead ?? null;
    const a = at === null ? harness.send(executor.step, session) : await executor.sendHeld(session, at);
    ({ held } = tap);
    if (at !== null && held === null) return [a];
    tap.isAtOnce = at === null;
    // Send B slightly later, because statements at the same instant would be attributed to one request.
    if (tap.isAtOnce && messagesOf(solo).length > 0) await harness.sleep(10);
    tap.running = ["B"];
    const b = harness.send(other, session, { replica: 1, bodyNumber });
    if (!(await harness.untilBlocked(b, usual)))
      timeout = tap.messages.some(({ who }) => who === "B")
        ? `a suspension was released by timeout: ${b.route} waited outside of the database, as for a mutex or a pool`
        : `a suspension was released by timeout: ${b.route} did not begin. If the server handles one request at a time, give it two workers or threads`;
    hasWaited = b.response === undefined || held?.blocksB === true;
    tap.running = b.response === undefined ? ["A", "B"] : ["A"];
    return [a, b];
  });
  return { execution, held, hasWaited, timeout };
}
