/** Names the cause of a request that fails in a race, and picks a remedy that suits the kind of database involved. */
import type { Finding } from "../../run/episodes/episodes.ts";
import { type Advice, type Anomaly, SQL_ADVICE } from "../../servers/kit/advice.ts";
import { methodOf, routeOfStep, type Step } from "../flows/flow.ts";
import { type Execution, messagesOf } from "./execution.ts";
import { halfDoneCause } from "./episode.ts";
import { FILE_ADVICE } from "./file-store.ts";
import { isWriting } from "./footprints.ts";
import type { Message } from "./tap.ts";

export function remedyOf(anomaly: Anomaly, messages: readonly Message[]): string {
  const { anomalies } = adviceOf(messages.some(isWriting) ? messages.filter(isWriting) : messages);
  return anomalies[anomaly] ?? anomalies.any;
}

/**
 * Returns the remedies for the store that these messages go to. A database takes precedence over a key-value store,
 * which is usually its cache.
 */
export function adviceOf(messages: readonly Message[]): Advice {
  const all = messages.flatMap(({ advice }) => advice ?? []);
  return all.find(({ isKeyValue }) => !isKeyValue) ?? all[0] ?? SQL_ADVICE;
}

export function errorOf(
  [a, b]: readonly [Step, Step],
  execution: Execution,
  victim: number,
): Pick<Finding, "cause" | "title" | "remedy"> {
  const [failed, rival] = victim === 0 ? [a, b] : [b, a];
  const route = routeOfStep(failed);
  const rivalRoute = routeOfStep(rival);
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
  // A GET has failed on half-done work. Use the same cause as for a crash at that point, because one transaction fixes
  // both.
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
