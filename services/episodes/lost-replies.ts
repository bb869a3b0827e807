/**
 * Checks `safe-to-retry` for calls to outside services. The service executes a call of the request under test, its
 * reply is lost, and the client retries.
 */
import type { Effect } from "../../checkers/states/effect.ts";
import { callRoute } from "../outside/call.ts";
import type { ExecutedCall } from "../outside/service.ts";
import { hasSucceeded, type Mismatch } from "./execution.ts";
import { comparisonAfter } from "./comparison.ts";
import { undisturbed } from "./crashes.ts";
import type { Context } from "./episode.ts";
import { counterpartOf, evidenceOf, placesOf } from "./evidence.ts";
import { CALL_REMEDY, repeatedCallIn } from "./repeated-calls.ts";

/** How many replies to one call are lost. Stripe's client sends a call three times with one key before it gives up. */
const LOSSES_MAX = 3;
const CALLS_MAX = 8;

export async function loseReplies(context: Context): Promise<void> {
  const { executor, solo } = context;
  const count = solo.change.changed.flatMap(({ collection, added }) => (collection.isOutside ? added : [])).length;
  if (count > CALLS_MAX)
    context.onGap({
      subject: executor.route,
      kind: "limit",
      reason: `it makes ${count} outside calls, and only the first ${CALLS_MAX} lost their replies`,
    });
  for (let number = 0; number < Math.min(count, CALLS_MAX) && !context.isDone(); number++) {
    const isSafe = await lose(context, number, "reset");
    // Also try a 500 response: a program may handle a connection reset correctly, and still take a 500 as proof that
    // nothing happened.
    if (isSafe && executor.harness.deployment.outside!.isStrict) await lose(context, number, 500);
  }
}

/**
 * Loses the reply to the outside call with this number, by a reset or a 500. Returns true if the data is then the same
 * as without the loss.
 */
async function lose(context: Context, number: number, loss: "reset" | 500): Promise<boolean> {
  const [reply, event] = loss === "reset" ? ["lost", "a lost reply"] : ["500", "a 500 response"];
  const { executor } = context;
  const { harness, route } = executor;
  const outside = harness.deployment.outside!; // it exists, since the request has called it
  const seen: ExecutedCall[] = [];
  const execution = await executor.execute(async (session) => {
    let losses = 0;
    outside.losesReply = (done) => {
      if (done.call.hasEffect && !seen.includes(done)) seen.push(done);
      if (done !== seen[number] || losses++ >= LOSSES_MAX) return false;
      harness.tap.log.push(
        `${done.call.host} ${losses === 1 ? "carries that out" : "knows that key"}, and the reply is ${reply}`,
      );
      return loss;
    };
    const sent = [harness.send(executor.step, session)];
    await harness.responseOf(sent[0]!);
    if (!hasSucceeded(sent[0]!)) {
      losses = LOSSES_MAX;
      await harness.untilUp();
      harness.tap.log.push("the client retries, as B");
      harness.tap.running = ["B"];
      sent.push(harness.send(executor.step, session));
    }
    await harness.sleep(harness.recoveryUs);
    outside.losesReply = () => false;
    return sent;
  });
  context.onSchedule("safe-to-retry");
  if (seen[number] === undefined) return false;
  const once = { ...(await undisturbed(context)), label: "without the loss" };
  const references = [once, ...(execution.sent.length === 2 ? [executor.twice] : [])];
  const mismatch = await executor.mismatchOf(execution, references, comparisonAfter("a fault", context));
  if (mismatch === null) return true;
  const call = callRoute(seen[number].call);
  const repeated = repeatedCallIn(mismatch, executor.step);
  const absent = absentRowsIn(mismatch);
  if (repeated === undefined && absent === undefined) {
    context.onNote(`after ${event} to ${call}, ${route} leaves other data in ${placesOf(mismatch)}`);
    return false;
  }
  const what = repeated === undefined ? `leaves that call without its row in ${absent}` : `makes ${repeated} twice`;
  context.onFinding({
    check: "safe-to-retry",
    cause: `${event} to ${call} in ${route}`,
    title: `after ${event}, ${route} ${what.replace("that call", call)}`,
    remedy:
      repeated === undefined ? `treat ${event} as unknown: store the attempt first, and finish it later.` : CALL_REMEDY,
    ...evidenceOf(execution, { ...mismatch, references: mismatch.references.slice(0, 1) }),
  });
  return false;
}

/**
 * Returns the name of a collection into which the undisturbed request inserts rows, but this execution inserts none.
 */
function absentRowsIn({ found, references }: Mismatch): string | undefined {
  const insertedIn = (effect: Effect): string[] =>
    effect
      .filter((each) => each.isAdded && !each.collection.isOutside && counterpartOf(each, effect) === undefined)
      .map(({ collection }) => collection.name);
  return insertedIn(references[0]!.effect).find((name) => !insertedIn(found).includes(name));
}
