/** `safe-to-retry` for outside services: one carries out a call of A, its reply is lost, and the client retries. */
import type { Effect } from "../../checkers/states/effect.ts";
import { callRoute } from "../outside/call.ts";
import type { Done } from "../outside/service.ts";
import { hasSucceeded, type Mismatch } from "./bench.ts";
import { lastingOf, undisturbed } from "./crashes.ts";
import type { Context } from "./episode.ts";
import { counterpartOf, evidenceOf, placesOf } from "./evidence.ts";
import { CALL_REMEDY, repeatedCallIn } from "./repeated-calls.ts";

/** Stripe's client sends a call three times with one key before it gives up. */
const LOSSES_MAX = 3;
const CALLS_MAX = 8;

export async function loseReplies(context: Context): Promise<void> {
  const { bench, solo } = context;
  const count = solo.change.changed.flatMap(({ collection, added }) => (collection.isOutside ? added : [])).length;
  if (count > CALLS_MAX)
    context.onGap(`${bench.route} makes ${count} outside calls, and only the first ${CALLS_MAX} lost their replies`);
  for (let number = 0; number < Math.min(count, CALLS_MAX) && !context.isDone(); number++) await lose(context, number);
}

async function lose(context: Context, number: number): Promise<void> {
  const { bench } = context;
  const { lab, route } = bench;
  const outside = lab.outside!; // A has called it
  const seen: Done[] = [];
  const execution = await bench.execute(async (session) => {
    let losses = 0;
    outside.losesReply = (done) => {
      if (done.call.hasEffect && !seen.includes(done)) seen.push(done);
      if (done !== seen[number] || losses++ >= LOSSES_MAX) return false;
      lab.tap.log.push(
        `${done.call.host} ${losses === 1 ? "carries that out" : "knows that key"}, and the reply is lost`,
      );
      return true;
    };
    const sent = [lab.send(bench.step, session)];
    await lab.responseOf(sent[0]!);
    if (!hasSucceeded(sent[0]!)) {
      losses = LOSSES_MAX;
      await lab.untilUp();
      lab.tap.log.push("the client retries, as B");
      lab.tap.running = ["B"];
      sent.push(lab.send(bench.step, session));
    }
    await lab.sleep(lab.recoveryUs);
    outside.losesReply = () => false;
    return sent;
  });
  context.onSchedule("safe-to-retry");
  if (seen[number] === undefined) return;
  const once = { ...(await undisturbed(context)), label: "without the loss" };
  const references = [once, ...(execution.sent.length === 2 ? [bench.twice] : [])];
  const mismatch = await bench.mismatchOf(execution, references, lastingOf(context));
  if (mismatch === null) return;
  const call = callRoute(seen[number].call);
  const [repeated, absent] = [repeatedCallIn(mismatch, bench.step), absentRowsIn(mismatch)];
  if (repeated === undefined && absent === undefined) {
    context.onNote(`after a lost reply to ${call}, ${route} leaves other data in ${placesOf(mismatch)}`);
    return;
  }
  const what = repeated === undefined ? `leaves that call without its row in ${absent}` : `makes ${repeated} twice`;
  context.onFinding({
    check: "safe-to-retry",
    cause: `a lost reply to ${call} in ${route}`,
    title: `after a lost reply, ${route} ${what.replace("that call", call)}`,
    remedy:
      repeated === undefined
        ? "treat a lost reply as unknown: store the attempt first, and finish it later."
        : CALL_REMEDY,
    ...evidenceOf(execution, { ...mismatch, references: mismatch.references.slice(0, 1) }),
  });
}

/** A collection to which A alone adds rows, and this execution none. */
function absentRowsIn({ found, references }: Mismatch): string | undefined {
  const insertedIn = (effect: Effect): string[] =>
    effect
      .filter((each) => each.isAdded && !each.collection.isOutside && counterpartOf(each, effect) === undefined)
      .map(({ collection }) => collection.name);
  return insertedIn(references[0]!.effect).find((name) => !insertedIn(found).includes(name));
}
