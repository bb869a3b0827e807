/** `safe-to-retry`: a request that clients and proxies repeat has the same effect when it is sent twice. */
import type { Masks } from "../../checkers/states/effect.ts";
import { isKeyed, methodOf } from "../flows/flow.ts";
import { type Context, withoutJobs } from "./episode.ts";
import { evidenceOf, placesOf } from "./evidence.ts";

/** HTTP lets a server count and record each of the repetitions. */
const VERSION = /^(?:_*v|_?rev|(?:\w+_)?(?:version|revision)|\w+(?:Version|Revision)|etag)$/;
const RECORDS = /histor|revision|version|event|activit|outbox|notification/i;

export async function repeat(context: Context): Promise<void> {
  const { bench } = context;
  const { step, route, flow, profiles } = bench;
  if (!["PUT", "DELETE"].includes(methodOf(step)) && !isKeyed(step)) return;
  const reads = profiles.filter((_, i) => methodOf(flow.steps[i]!) === "GET");
  const ofReads = new Set(reads.flatMap(({ change }) => change.changed.map(({ collection }) => collection.name)));
  // Its relay publishes each of them.
  const hasOutbox = bench.profile.messages.some(({ text }) => /outbox/i.test(text));
  const isIgnored: Masks["isIgnored"] = (collection, field) => {
    if (withoutJobs(context)(collection, field)) return true;
    if (field !== null) return VERSION.test(field);
    return (
      collection.isExpiring === true ||
      ofReads.has(collection.name) ||
      (!isKeyed(step) && (RECORDS.test(collection.name) || (hasOutbox && collection.name.includes(" in Redis"))))
    );
  };
  // The second is sent as if the first response had been lost: without its cookies.
  const execution = await bench.execute(bench.twice.script);
  context.onSchedule("safe-to-retry");
  const mismatch = await bench.mismatchOf(execution, [bench.once], isIgnored);
  if (mismatch === null) return;
  context.onFinding({
    check: "safe-to-retry",
    cause: route,
    title: `a repeated ${route} changes ${placesOf(mismatch)} again`,
    remedy: isKeyed(step)
      ? "store the idempotency key under a unique constraint, in the transaction that does the work."
      : "set the value instead of changing it, or use POST with an idempotency key.",
    ...evidenceOf(execution, mismatch),
  });
}
