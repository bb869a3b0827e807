/** Names the cause of a race, and its usual remedy. */
import type { Finding } from "../../run/episodes.ts";
import { type Advice, type Anomaly, SQL_ADVICE } from "../../servers/kit/advice.ts";
import { methodOf, routeOfStep, type Step } from "../flows/flow.ts";
import { type Execution, type Mismatch, messagesOf } from "./bench.ts";
import { halfDoneCause } from "./episode.ts";
import { counterpartOf, namesOf, nearestOf, placesOf } from "./evidence.ts";
import { FILE_ADVICE } from "./file-store.ts";
import { isFiles, isWriting, uses } from "./footprints.ts";
import { CALL_REMEDY } from "./repeated-calls.ts";
import type { Message } from "./tap.ts";

/** `isOneRefused`: both requests have succeeded, and each serial order refuses one. */
type Circumstances = { readonly route: string; readonly isSelf: boolean; readonly isOneRefused: boolean };

/** `name` is printed. `cause` depends on the rows alone, since repros and scenarios store it. */
export function anomalyOf(
  execution: Execution,
  mismatch: Mismatch,
  { route, isSelf, isOneRefused }: Circumstances,
): Pick<Finding, "cause" | "remedy"> & { readonly name: string } {
  const { effect, difference } = nearestOf(mismatch);
  const { extra, missing } = difference;
  const places = placesOf(mismatch);
  const differing = [...extra, ...missing].map(({ collection }) => collection);
  const messages = messagesOf(execution).filter((each) => differing.some((collection) => uses(each, collection)));
  const { anomalies, isKeyValue } = differing.every(isFiles)
    ? FILE_ADVICE
    : adviceOf(messages.length > 0 ? messages : messagesOf(execution));
  const as = (anomaly: Anomaly, cause: string): ReturnType<typeof anomalyOf> => {
    const isStale = anomaly === "staleCheck" || anomaly === "staleTotal";
    const name = isStale ? `a check of ${route} in ${places} that both requests passed` : cause;
    return { cause, name, remedy: anomalies[anomaly] ?? anomalies.any };
  };
  const inserted = extra.filter((each) => each.isAdded && counterpartOf(each, mismatch.found) === undefined);
  const call = inserted.find(({ collection }) => collection.isOutside)?.collection.name;
  if (call !== undefined && isSelf && !missing.some(({ collection }) => collection.name === call))
    return { ...as("duplicate", `a second call of ${call}`), remedy: CALL_REMEDY };
  const isDuplicate = inserted.some(({ collection }) =>
    effect.some((each) => each.isAdded && each.collection.name === collection.name),
  );
  const isOfTotal = isOneRefused && messages.slice(0, messages.findIndex(isWriting)).some(isTotal);
  if (inserted.length > missing.filter(({ isAdded }) => isAdded).length && isDuplicate && isSelf)
    return as(isOfTotal ? "staleTotal" : "duplicate", `duplicate rows in ${namesOf(inserted)}`);
  const isLost = missing.some((each) => each.isAdded && (isKeyValue || counterpartOf(each, effect) !== undefined));
  if (inserted.length > 0 && !isLost) {
    const cause = `rows in ${places} that no serial order leaves`;
    // The requests create the row and then update it.
    const isUpdated = !isOneRefused && inserted.every((each) => counterpartOf({ ...each, isAdded: false }, missing));
    return isUpdated
      ? { ...as("lostUpdate", `a lost update of ${route} in ${places}`), cause }
      : as(isOfTotal ? "staleTotal" : "strayRows", cause);
  }
  const isDeleted = (each: (typeof missing)[number]): boolean =>
    !each.isAdded && counterpartOf(each, effect) === undefined;
  if (effect.some(isDeleted) && !missing.some(({ isAdded }) => isAdded) && extra.some(({ isAdded }) => isAdded))
    return as("revival", `a deleted row that comes back in ${places}`);
  // If nothing is missing, the requests have changed different rows: write skew.
  const stale = isOfTotal || missing.length === 0 ? "staleTotal" : "staleCheck";
  return as(isOneRefused ? stale : "lostUpdate", `a lost update of ${route} in ${places}`);
}

/** A count of zero checks that a row is absent, for which a unique constraint is the remedy. */
function isTotal({ statement: { names = [] }, reply = "" }: Message): boolean {
  return names.includes("sum") || (names.includes("count") && /: [1-9]\d*\}/.test(reply));
}

export function remedyOf(anomaly: Anomaly, messages: readonly Message[]): string {
  const { anomalies } = adviceOf(messages.some(isWriting) ? messages.filter(isWriting) : messages);
  return anomalies[anomaly] ?? anomalies.any;
}

/** A database comes before its cache. */
function adviceOf(messages: readonly Message[]): Advice {
  const all = messages.flatMap(({ advice }) => advice ?? []);
  return all.find(({ isKeyValue }) => !isKeyValue) ?? all[0] ?? SQL_ADVICE;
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
  const messages = messagesOf(execution);
  const withError =
    messages.find(({ error }) => error === "duplicate") ?? messages.find(({ error }) => error === "conflict");
  const advice = {
    ...SQL_ADVICE,
    ...(withError?.advice ?? (messages.length === 0 ? FILE_ADVICE : adviceOf(messages))),
  };
  if (withError?.error === "conflict")
    return { cause: `${route} is not retried after a conflict`, title, remedy: advice.conflict };
  if (withError !== undefined)
    return {
      cause: `${route} violates a unique constraint`,
      title,
      remedy: `handle the violation as the check before it would, or use ${advice.upsert}.`,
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
  return { cause: `errors of ${route}`, title, remedy: advice.error };
}
