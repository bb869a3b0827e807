/**
 * Finds the points at which killing the program is worth testing, from the committed data at each message of the
 * request under test (A).
 */
import { changeOf } from "../../checkers/states/change.ts";
import { differenceOf, type Effect } from "../../checkers/states/effect.ts";
import { comparisonAfter } from "./comparison.ts";
import { type Context, holdsOf } from "./episode.ts";
import { hasSucceeded, messagesOf } from "./execution.ts";
import { isWriting } from "./footprints.ts";
import { type Snapshots, stateOf } from "./harness.ts";
import type { Message } from "./tap.ts";

/**
 * A point at which to kill the program. `holdAt` is the number of the request's message, or null for just after the
 * response. `after` is the committed data at that point.
 */
export type CrashPoint = {
  readonly holdAt: number | null;
  readonly isAcknowledged: boolean;
  readonly isComplete?: true;
  readonly after?: Snapshots | null;
};

export const KILLS_MAX = 8;

/**
 * Returns the points at which to kill the program: one for each distinct partial state of the request, and one for each
 * state in which work remains after the response.
 */
export async function crashPointsOf(context: Context): Promise<CrashPoint[]> {
  const { executor, solo } = context;
  const { harness } = executor;
  const { tap } = harness;
  const holds = holdsOf(context);
  const seen: (CrashPoint & { readonly after: Snapshots | null })[] = [];
  const stepped = await executor.execute(async (session) => {
    const sent = await executor.sendHeld(session, 0);
    while (tap.held !== null && seen.length < holds.length) {
      seen.push({ holdAt: tap.holdAt, isAcknowledged: hasSucceeded(sent), after: await harness.peek() });
      tap.step();
      await executor.untilHeld(sent);
    }
    return [sent];
  });
  const states = seen.map((each) => ({ ...each, change: stepped.change }));
  for (const holdAt of synchronousPointsOf(context)) {
    let after: (typeof states)[number]["after"] = null;
    const { sent, change } = await executor.execute(async (session) => {
      tap.instead = "kill";
      const killed = await executor.sendHeld(session, holdAt);
      after = await harness.peek();
      return [killed];
    });
    states.push({ holdAt, isAcknowledged: hasSucceeded(sent[0]!), after, change });
  }
  // Also kill right after the response, because a timer may later write a file without a message that could be
  // suspended.
  if (executor.profile.isLate && !seen.some(({ isAcknowledged }) => isAcknowledged))
    return [...distinct(), { holdAt: null, isAcknowledged: true }];
  context.onSchedule("all-or-nothing", "acknowledged-survives");
  return distinct();

  function distinct(): CrashPoint[] {
    const lasting = comparisonAfter("a fault", context).isIgnored;
    const whole = [stepped, solo].map(({ change }) => executor.effectOf(change, lasting));
    const midway: Effect[] = [[], ...whole];
    const acknowledged = whole;
    return states.filter(({ after, change, holdAt, isAcknowledged }, i) => {
      context.onSchedule(isAcknowledged ? "acknowledged-survives" : "all-or-nothing");
      if (context.isExhaustive) return true;
      // An open transaction prevented reading the data. It equals that of the previous point, unless the request has
      // just committed, or written outside of a transaction.
      if (after === null) {
        const before = messagesOf(solo)[holdAt! - 1];
        const hasWritten =
          before !== undefined && (before.isInTransaction ? before.statement.role === "commit" : isWriting(before));
        return hasWritten || (isAcknowledged && states[i - 1]?.isAcknowledged !== true);
      }
      const effect = executor.effectOf(changeOf(change.before, stateOf(after), change.span), lasting);
      const known = isAcknowledged ? acknowledged : midway;
      if (known.some((each) => differenceOf(effect, each) === null)) return false;
      known.push(effect);
      return true;
    });
  }
}

/**
 * Returns the positions of the synchronous statements of an embedded database before which the program is killed. A
 * request cannot be suspended at such a statement, so each position needs a run of its own. Unless the search is
 * exhaustive, only the first statement after each commit or network message is chosen.
 */
function synchronousPointsOf({ executor, solo, onGap, isExhaustive }: Context): number[] {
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
    onGap({
      subject: executor.route,
      kind: "limit",
      reason: `it commits more than ${KILLS_MAX} times, and was not killed after the later ones`,
    });
  return points.slice(0, KILLS_MAX);
}
