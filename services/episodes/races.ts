/** Holds A at each of its messages while B runs, and compares with the serial orders: `as-if-serial` and `no-new-errors`. */
import { methodOf, routeOfStep, type Step } from "../flows/flow.ts";
import type { Session } from "../flows/session.ts";
import { type Execution, hasSucceeded, isError, messagesOf, type Reference, statusesOf } from "./bench.ts";
import { anomalyOf, errorOf } from "./causes.ts";
import { type Context, holdsOf, withoutJobs } from "./episode.ts";
import { evidenceOf } from "./evidence.ts";
import type { Sent } from "./lab.ts";
import { isPlainRead, mayWrite, mentions } from "./messages.ts";
import { affects, NUMBER } from "./profile.ts";

/** B: a step of the flow. With `hasOtherValues`, it is A with another `$id` and `$n` in its body. `asOther` is A from another account. */
export type Partner = { readonly index: number; readonly hasOtherValues: boolean; readonly asOther?: Step | undefined };

type Pair = {
  readonly other: Step;
  readonly bodyNumber: number;
  readonly isSame: boolean;
  readonly serial: readonly Reference[];
  readonly alone: Reference;
};

const NOTHING: Reference = { key: "", label: "neither", script: async () => [] };
const SQLITE_REMEDY = "add a constraint, or check and write in one statement or in one transaction (BEGIN IMMEDIATE).";

export async function race(context: Context, partner: Partner): Promise<void> {
  const { bench, solo } = context;
  if (!isWorthIt(context, partner)) return;
  const { isLate, alwaysBoots } = bench;
  bench.isLate ||= bench.profiles[partner.index]!.isLate;
  const pair = pairOf(context, partner);
  if (partner.asOther !== undefined && !hasSucceeded((await bench.reference(pair.alone)).sent[0]!)) {
    bench.isLate = isLate;
    return;
  }
  // Between two synchronous statements A may wait for something that is no message, such as a password hash.
  const hasGaps = messagesOf(solo).length === 0 || messagesOf(solo).some(({ sqlite }) => sqlite?.isSynchronous);
  const holds = [...distinctHolds(context, partner), ...(hasGaps ? [null] : [])];
  const raceAll = async (counts: boolean): Promise<void> => {
    for (const holdAt of holds) {
      if (context.isDone()) return;
      const execution = await bench.execute((session) => interleave(context, pair, session, holdAt));
      if (counts) context.onSchedule("as-if-serial", "no-new-errors");
      if (execution.sent.length === 2) await judge(context, pair, execution);
    }
  };
  await raceAll(true);
  // B may have changed what the programs keep in memory, such as a session.
  if (
    !alwaysBoots &&
    !context.isDone() &&
    methodOf(pair.other) !== "GET" &&
    !bench.isAsUsual(await bench.execute(bench.once.script))
  ) {
    bench.alwaysBoots = true;
    bench.forgetReferences();
    await raceAll(false);
    bench.reboot();
  }
  Object.assign(bench, { isLate, alwaysBoots });
}

function isWorthIt({ bench, solo }: Context, { index, hasOtherValues }: Partner): boolean {
  const [own, other] = [bench.profile, bench.profiles[index]!];
  if (own === other) return !hasOtherValues || mayMeetOtherValues(solo);
  if (other.status === null || other.isHarmful) return false;
  if (other.change.changed.length > 0) return affects(own, other) || affects(other, own);
  // A read can only fail on a state between two writes.
  return affects(own, other) && messagesOf(solo).filter(({ text }) => mayWrite(text)).length > 1;
}

/** A request with other values uses the same data if A changes rows, or reads a table that it adds to, as for a limit. */
function mayMeetOtherValues(solo: Context["solo"]): boolean {
  const reads = messagesOf(solo).filter(({ text }) => !mayWrite(text));
  return solo.change.changed.some(
    ({ collection, removed }) => removed.length > 0 || reads.some(({ text }) => mentions(text, collection)),
  );
}

/**
 * Holding A before or after a message is the same if that is a query of tables which B does not change. A B that changes
 * nothing sees only A's writes.
 */
function distinctHolds(context: Context, { index }: Partner): number[] {
  const { change, text } = context.bench.profiles[index]!;
  const messages = messagesOf(context.solo);
  const written = text.split("\n").filter(mayWrite).join("\n");
  const changed = change.after.filter(
    (each) => mentions(written, each) || change.changed.some(({ collection }) => collection.name === each.name),
  );
  return holdsOf(context).filter((holdAt) => {
    const before = messages[holdAt - 1]?.text;
    if (change.changed.length === 0 && context.bench.profile !== context.bench.profiles[index])
      return before !== undefined && !isPlainRead(before) && !/^(?:BEGIN|START)/i.test(before);
    if (before === undefined || !isPlainRead(before) || messages[holdAt - 1]!.sqlite?.isSynchronous) return true;
    // A query that names no table may use a view or a function.
    return changed.some((each) => mentions(before, each)) || !change.after.some((each) => mentions(before, each));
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

/** Without `holdAt`, both are sent at once. Returns only A if that has no such message. */
async function interleave(
  { bench, solo }: Context,
  { other, bodyNumber }: Pair,
  session: Session,
  holdAt: number | null,
): Promise<Sent[]> {
  const { lab } = bench;
  const { tap } = lab;
  const a = holdAt === null ? lab.send(bench.step, session) : await bench.sendHeld(session, holdAt);
  if (holdAt !== null && tap.held === null) return [a];
  tap.isAtOnce = holdAt === null;
  // Statements at the same instant would count as those of one request.
  if (tap.isAtOnce && messagesOf(solo).length > 0) await lab.sleep(10);
  tap.running = ["B"];
  const b = lab.send(other, session, { replica: 1, bodyNumber });
  // If it falls silent without a response, it waits for a lock or a connection of A.
  await lab.untilQuiet(() => b.response !== undefined);
  tap.running = b.response === undefined ? ["A", "B"] : ["A"];
  return [a, b];
}

async function judge(context: Context, pair: Pair, execution: Execution): Promise<void> {
  const { bench } = context;
  const [hasA, hasB] = execution.sent.map(hasSucceeded);
  // A request that failed may also have had no effect.
  const references = [
    ...pair.serial,
    ...(hasA ? [] : [pair.alone]),
    ...(hasB ? [] : [bench.once]),
    ...(hasA || hasB ? [] : [NOTHING]),
  ];
  const mismatch = await bench.mismatchOf(execution, references, withoutJobs(context));
  const isSelf = pair.other.request === bench.step.request;
  const again = pair.other.as === bench.step.as ? "twice" : "from two accounts";
  const routes = isSelf ? `${bench.route} ${again}` : `${bench.route} and ${routeOfStep(pair.other)}`;
  if (mismatch !== null) {
    // An earlier episode may have emptied the pool, for example. `race` then repeats them with a boot for each.
    if (!bench.alwaysBoots && !bench.isAsUsual(await bench.execute(bench.once.script))) return;
    const { cause, remedy } = anomalyOf(mismatch, bench.route, isSelf);
    const isOfSqlite = messagesOf(execution).some(({ sqlite }) => sqlite !== undefined);
    context.onFinding({
      check: "as-if-serial",
      cause,
      title: `${routes} at once: ${cause.replace(` of ${bench.route}`, "")}`,
      remedy: isOfSqlite && remedy.includes("FOR UPDATE") ? SQLITE_REMEDY : remedy,
      ...evidenceOf(execution, mismatch),
    });
    return;
  }
  const serial: Execution[] = [];
  for (const each of pair.serial) {
    serial.push(await bench.reference(each));
    if (statusesOf(serial.at(-1)!) === statusesOf(execution) && execution.crashes.length === 0) return;
  }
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
    context.onNote(`${routes} at once get ${statusesOf(execution)}, which no serial order gives; the data is right`);
}
