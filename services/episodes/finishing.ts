/**
 * Recognizes work that a kill leaves undone and a later request completes. For example, a login creates the session
 * that an interrupted sign-up did not.
 */
import { routeOfStep } from "../flows/flow.ts";
import type { Session } from "../flows/session.ts";
import { hasSucceeded, type Mismatch } from "./execution.ts";
import { choiceFor, comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import { partnersOf } from "./plan.ts";

const CANDIDATES_MAX = 3;

/**
 * Returns true, and reports a warning, if another step adds exactly the rows that are missing after the kill. That step
 * must be one that fails unless the killed request has run.
 */
export async function isFinishedLater(
  context: Context,
  { references }: Mismatch,
  sendAndKill: (session: Session) => Promise<unknown>,
): Promise<boolean> {
  const { executor, compare } = context;
  const { flow, profiles, route } = executor;
  const names = [...new Set(references[0]!.difference.missing.map(({ collection }) => collection.name))];
  if (names.some((name) => compare.includes(name))) return false;
  const candidates = partnersOf(flow, flow.steps.indexOf(executor.step))
    .filter((i) =>
      names.every((name) => profiles[i]!.change.changed.some(({ collection }) => collection.name === name)),
    )
    .map((i) => flow.steps[i]!)
    .filter((step) => routeOfStep(step) !== route);
  const usual = comparisonAfter("a fault", context);
  const isIgnored: typeof usual.isIgnored = (each, field) => !names.includes(each.name) || usual.isIgnored(each, field);
  for (const step of candidates.slice(0, CANDIDATES_MAX)) {
    if (hasSucceeded((await executor.execute((session) => executor.inTurn(session, [step]))).sent[0]!)) continue;
    const execution = await executor.execute(async (session) => {
      await sendAndKill(session);
      return executor.inTurn(session, [step]);
    });
    if ((await executor.mismatchOf(execution, [executor.once], { ...usual, isIgnored })) !== null) continue;
    context.onNote(
      `a kill in the middle of ${route} loses rows of ${names.join(", ")}, but ${routeOfStep(step)} adds them. ${choiceFor(names)}`,
    );
    return true;
  }
  return false;
}
