/** Names the cause of a race, and its usual remedy. */
import type { Finding } from "../../run/episodes.ts";
import { methodOf, routeOfStep, type Step } from "../flows/flow.ts";
import { type Execution, type Mismatch, messagesOf } from "./bench.ts";
import { halfDoneCause } from "./episode.ts";
import { counterpartOf, namesOf, nearestOf, placesOf } from "./evidence.ts";
import { CALL_REMEDY } from "./repeated-calls.ts";

export function anomalyOf(mismatch: Mismatch, route: string, isSelf: boolean): Pick<Finding, "cause" | "remedy"> {
  const { effect, difference } = nearestOf(mismatch);
  const { extra, missing } = difference;
  const places = placesOf(mismatch);
  const isInRedis = extra.concat(missing).every(({ collection }) => / in Redis/.test(collection.name));
  const isInFiles = places.startsWith("files in ");
  const inserted = extra.filter((each) => each.isAdded && counterpartOf(each, mismatch.found) === undefined);
  const call = inserted.find(({ collection }) => collection.isOutside)?.collection.name;
  if (call !== undefined && isSelf && !missing.some(({ collection }) => collection.name === call))
    return { cause: `a second call of ${call}`, remedy: CALL_REMEDY };
  const isDuplicate = inserted.some(({ collection }) =>
    effect.some((each) => each.isAdded && each.collection.name === collection.name),
  );
  const isInDocuments = extra.concat(missing).every(({ collection }) => collection.key?.[0] === "_id");
  const remedyOr = (ofRows: string, ofDocuments: string): string => {
    if (isInRedis) return "change the key with one atomic command or a script, or under WATCH.";
    return isInFiles
      ? "let one request at a time read and write the file, with a queue or a mutex."
      : isInDocuments
        ? ofDocuments
        : ofRows;
  };
  if (inserted.length > missing.filter(({ isAdded }) => isAdded).length && isDuplicate && isSelf)
    return {
      cause: `duplicate rows in ${namesOf(inserted)}`,
      remedy: remedyOr(
        "add a unique constraint and handle its violation, or lock the row that the check reads (FOR UPDATE).",
        "add a unique index and handle its error 11000.",
      ),
    };
  const isLost =
    isInRedis || isInFiles
      ? missing.some(({ isAdded }) => isAdded)
      : missing.some((each) => each.isAdded && counterpartOf(each, effect) !== undefined);
  if (inserted.length > 0 && !isLost)
    return {
      cause: `rows in ${places} that no serial order leaves`,
      remedy: remedyOr(
        "check and write in one transaction that locks the checked row (FOR UPDATE), or add a constraint.",
        "put the check into the filter of the update, or update the checked document in the same transaction.",
      ),
    };
  const isDeleted = (each: (typeof missing)[number]): boolean =>
    !each.isAdded && counterpartOf(each, effect) === undefined;
  if (effect.some(isDeleted) && !missing.some(({ isAdded }) => isAdded) && extra.some(({ isAdded }) => isAdded))
    return {
      cause: `a deleted row that comes back in ${places}`,
      remedy: remedyOr(
        "write with an UPDATE, not an upsert such as save(), or read the row FOR UPDATE.",
        "update without upsert.",
      ),
    };
  return {
    cause: `a lost update of ${route} in ${places}`,
    remedy: remedyOr(
      "compute the value in the UPDATE (n = n + 1), repeat the check in its WHERE, or read the row FOR UPDATE.",
      "change the document with one update ($inc, $push), or put the version that was read into its filter.",
    ),
  };
}

export function errorOf(
  [a, b]: readonly [Step, Step],
  execution: Execution,
  victim: number,
): Pick<Finding, "cause" | "title" | "remedy"> {
  const [failed, rival] = victim === 0 ? [a, b] : [b, a];
  const [route, rivalRoute] = [routeOfStep(failed), routeOfStep(rival)];
  const { status } = execution.sent[victim]!.response!;
  const what = execution.crashes.length > 0 ? "ends the program" : status === null ? "hangs" : `gets ${status}`;
  const title = `${route} ${what} when it overlaps ${route === rivalRoute ? "itself" : rivalRoute}`;
  const errors = messagesOf(execution)
    .map(({ reply }) => reply ?? "")
    .filter((reply) => reply.startsWith("ERROR"))
    .join();
  if (/ERROR 112\b/.test(errors) && !/E11000/.test(errors))
    return {
      cause: `${route} is not retried after a conflict`,
      title,
      remedy: "use withTransaction, which retries after a write conflict.",
    };
  if (/deadlock|serialize/i.test(errors))
    return {
      cause: `${route} is not retried after a conflict`,
      title,
      remedy: "lock rows in one order, and retry the transaction after a deadlock or a serialization failure.",
    };
  if (/unique|duplicate/i.test(errors))
    return {
      cause: `${route} violates a unique constraint`,
      title,
      remedy: `handle the violation as the check before it would, or use ${/E11000/.test(errors) ? "an upsert" : /ERROR 1062/.test(errors) ? "ON DUPLICATE KEY UPDATE" : "ON CONFLICT"}.`,
    };
  // The transaction that this needs is also the remedy for a crash there.
  if (methodOf(failed) === "GET" && victim === 1)
    return { cause: halfDoneCause(rivalRoute), title, remedy: `put the writes of ${rivalRoute} into one transaction.` };
  if (methodOf(rival) === "DELETE")
    return {
      cause: `errors during ${rivalRoute}`,
      title,
      remedy: "answer 404 or 409 when the row is gone, or lock it for the whole request.",
    };
  return {
    cause: `errors of ${route}`,
    title,
    remedy: messagesOf(execution).every(({ connection }) => connection === null)
      ? "write a temporary file and rename it, one request at a time."
      : "do the reads and writes that belong together in one transaction, with a row lock.",
  };
}
