/**
 * Checks `recovers`: after a server has been down for longer than every timeout, the request under test must have its
 * usual effect again.
 */
import { type Execution, messagesOf } from "./execution.ts";
import { comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import { evidenceOf, placesOf, responseText } from "./evidence.ts";
import { isTested } from "./plan.ts";

const TRIES = 3;

/**
 * Stops each server that the request uses, and repeats the request afterwards. Unless `isAlways` is set, this is done
 * only for the first write that uses the server, and for requests with background work, which a worker that has given
 * up would miss.
 */
export async function outage(context: Context, isAlways: boolean): Promise<void> {
  const { executor, solo } = context;
  const { harness, route } = executor;
  const messages = messagesOf(solo);
  const hasWorker =
    executor.profile.isLate ||
    messages.some(({ from, text }) => from !== messages[0]!.from || /\bbull(?:mq)?\}?:/.test(text));
  const earlier = executor.profiles.filter(
    (_, i) => i < executor.profiles.indexOf(executor.profile) && isTested(executor.flow.steps[i]!),
  );
  for (const server of harness.deployment.servers.filter((name) => messages.some(({ to }) => to === name))) {
    if (context.isDone()) return;
    const isFirst = !earlier.some((each) => each.messages.some(({ to }) => to === server));
    if (!isAlways && !hasWorker && !isFirst) continue;
    const downUs = harness.recoveryUs;
    await harness.kill([server], () => harness.sleep(downUs));
    context.onSchedule("recovers");
    let execution: Execution | undefined;
    for (let tries = 0; tries < TRIES && (execution === undefined || !executor.isAsUsual(execution)); tries++) {
      await harness.sleep(tries === 1 ? executor.recoveryUs : harness.recoveryUs);
      await harness.untilUp();
      execution = await executor.execute(async (session) => {
        harness.tap.log.push(
          `${server} was down for ${Math.round(downUs / 1e6)} s, and has been up for at least as long`,
        );
        const sent = await executor.once.script(session);
        await harness.sleep(harness.settleUs);
        return sent;
      });
    }
    const hasStatus = execution!.sent[0]!.response!.status === executor.profile.status;
    // Restart the programs, so that lasting damage from the outage does not affect the reference executions.
    if (!executor.isAsUsual(execution!)) executor.reboot();
    const mismatch = await executor.mismatchOf(
      execution!,
      [{ ...executor.once, label: "without the outage" }],
      comparisonAfter("an outage", context),
    );
    if (hasStatus && mismatch === null) continue;
    const what = hasStatus
      ? `leaves other data in ${placesOf(mismatch!)}`
      : `gets ${responseText(execution!.sent[0]!)}`;
    context.onFinding({
      check: "recovers",
      cause: `an outage of ${server}`,
      title: `after an outage of ${server}, ${route} ${what}`,
      remedy: "let clients and workers reconnect without a limit, or exit so that the process manager restarts them.",
      ...evidenceOf(execution!, mismatch ?? undefined),
    });
  }
}
