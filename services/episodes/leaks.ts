/**
 * Checks `releases-resources`: no transaction, lock or pooled connection may stay in use after a statement fails or the
 * client disconnects.
 */
import type { Session } from "../flows/session.ts";
import { type Execution, isError, messagesOf } from "./execution.ts";
import { type Context, hasCostlyBoots, holdsOf } from "./episode.ts";
import { evidenceOf } from "./evidence.ts";
import { footprintOf } from "./footprints.ts";
import type { Sent } from "./harness.ts";
import type { TappedConnection } from "./tapped-connection.ts";

/** Maximum number of times to fail one statement. It exceeds the size of any usual connection pool. */
const REPEATS_MAX = 110;
const SHIFT_MAX = 20;

export async function leak(context: Context): Promise<void> {
  const { executor, solo } = context;
  const holds = holdsOf(context);
  const usual = await locksAfter(context, () => executor.execute(executor.once.script));
  const check = async (execute: () => Promise<Execution>): Promise<Execution> => {
    const { execution, locks } = await locksAfter(context, execute);
    const kept = locks.length > usual.locks.length ? locks.find((each) => !usual.locks.includes(each)) : undefined;
    if (kept === undefined) return execution;
    executor.reboot();
    context.onFinding({
      check: "releases-resources",
      cause: `a lock of ${executor.route}`,
      title: `after an error, ${executor.route} keeps ${kept}`,
      remedy: "release the lock in a finally block, and give it an expiry or the scope of a transaction.",
      ...evidenceOf(execution),
    });
    return execution;
  };
  // Fail BEGIN last. If another statement leaks too, the cause is in the route, not in the shared code that begins
  // transactions.
  const rank = (holdAt: number): number => Number(messagesOf(solo)[holdAt]!.statement.role === "begin");
  for (const holdAt of holds.toSorted((x, y) => rank(x) - rank(y))) {
    if (context.isDone()) return;
    if (!(await failAt(context, holdAt, check))) break;
  }
  for (const [holdAt, { embedded, isInTransaction, statement }] of messagesOf(solo).entries()) {
    if (
      embedded === undefined ||
      !isInTransaction ||
      statement.reads.length + statement.writes.length === 0 ||
      context.isDone()
    )
      continue;
    await executor.execute(async (session) => {
      Object.assign(executor.harness.tap, { instead: "fail", holdAt });
      return executor.once.script(session);
    });
    context.onSchedule("releases-resources");
  }
  const first = messagesOf(solo).findIndex(
    ({ isInTransaction, statement }) =>
      context.isExhaustive || isInTransaction || statement.locks || statement.isUnknown,
  );
  for (const holdAt of first < 0 ? [] : holds.filter((each) => each >= first)) {
    if (context.isDone()) return;
    await check(() => executor.execute((session) => abortAt(context, session, holdAt)));
    context.onSchedule("releases-resources");
  }
}

/** Reports a finding if the execution left a transaction open. Called after every execution, whatever it tests. */
export function reportTransaction(
  { executor, onFinding }: Pick<Context, "executor" | "onFinding">,
  execution: Execution,
): void {
  const { route } = executor;
  // A transaction that another route left open is reported by that route's own run.
  if (execution.leak === undefined || (execution.leak.who === "B" && execution.sent[1]?.route !== route)) return;
  onFinding({
    check: "releases-resources",
    cause: `an open transaction after ${route}`,
    title: `${route} leaves a transaction open`,
    remedy: "roll back and release the connection on every path, in a finally block.",
    ...evidenceOf(execution),
  });
}

async function locksAfter(
  { executor }: Context,
  execute: () => Promise<Execution>,
): Promise<{ readonly execution: Execution; readonly locks: readonly string[] }> {
  const execution = await execute();
  return { execution, locks: await executor.harness.locks() };
}

/**
 * Makes one statement fail repeatedly, until the program reuses a connection on which it failed, which shows that the
 * pool gets them back. Returns false if the program exited, or its pool ran out.
 */
async function failAt(
  context: Context,
  holdAt: number,
  check: (execute: () => Promise<Execution>) => Promise<Execution>,
): Promise<boolean> {
  const { executor, solo } = context;
  const { harness } = executor;
  const failed = new Set<TappedConnection>();
  let first: Execution | undefined;
  const usual = messagesOf(solo)[holdAt]!;
  let wanted = usual.statement.role === "begin" ? footprintOf(usual) : undefined;
  while (failed.size < REPEATS_MAX) {
    let connection = null as TappedConnection | null;
    const execution = await check(() =>
      executor.execute(async (session) => {
        const sent = await executor.sendHeld(session, holdAt);
        // Skip ahead to the statement that should fail, since an expired cache adds statements before it.
        for (let i = 0; i < SHIFT_MAX && harness.tap.held !== null; i++) {
          wanted ??= footprintOf(harness.tap.held.message);
          if (footprintOf(harness.tap.held.message) === wanted) break;
          harness.tap.step();
          await executor.untilHeld(sent);
        }
        if (harness.tap.held?.message.connection?.failHeld() !== true) return [sent];
        connection = harness.tap.held.message.connection;
        harness.tap.log.push("the next statement fails, as after a timeout");
        harness.tap.release();
        await harness.untilQuiet(() => sent.response !== undefined);
        await harness.until(() => sent.response !== undefined, harness.settleUs);
        sent.abort();
        return [sent];
      }),
    );
    if (first === undefined && connection !== null) context.onSchedule("releases-resources");
    if (execution.crashes.length > 0) {
      context.onGap({
        subject: executor.route,
        kind: "limit",
        reason: `errors after the first, since a failed statement ends the program (${execution.crashes[0]!.split("\n")[0]})`,
      });
      return false;
    }
    if (connection === null && first !== undefined && isError(execution.sent[0]!)) {
      executor.reboot();
      const evidence = evidenceOf(first);
      context.onFinding({
        check: "releases-resources",
        // A leak at BEGIN has one cause for all routes, because they begin their transactions with the same code.
        cause: usual.statement.role === "begin" ? "the pool after a failed BEGIN" : `the pool of ${executor.route}`,
        title: `each failed statement of ${executor.route} keeps a connection, and after ${failed.size} the pool is empty`,
        remedy: "release the connection in a finally block that also covers BEGIN.",
        ...evidence,
      });
      return false;
    }
    if (connection === null || failed.has(connection) || !harness.tap.connections.has(connection)) break;
    // If the programs restart for every execution, the pool is refilled each time, so repeating would show nothing.
    if (hasCostlyBoots(executor) || (harness.pace.rules.endsEarly && context.isDone())) break;
    failed.add(connection);
    first ??= execution;
  }
  return true;
}

async function abortAt({ executor }: Context, session: Session, holdAt: number): Promise<Sent[]> {
  const sent = await executor.sendHeld(session, holdAt);
  sent.abort();
  executor.harness.tap.log.push("the client disconnects");
  await executor.harness.sleep(5_000);
  return [sent];
}
