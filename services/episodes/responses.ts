/** Detects races whose data matches a serial order, and that show only in the responses to the two clients. */
import type { Finding } from "../../run/episodes/episodes.ts";
import { type Execution, hasSucceeded, messagesOf, type Reference } from "./execution.ts";
import { remedyOf } from "./causes.ts";
import { comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import { evidenceOf, placesOf } from "./evidence.ts";

type Anomaly = Pick<Finding, "cause" | "remedy" | "requests" | "steps" | "rows">;

/**
 * Statuses that do not prove a conflict, because the first request may only have renamed the resource or ended the
 * session.
 */
const NO_CONFLICT = [401, 403, 404];
/** Minimum length of a stored value to look for in responses. A shorter one can appear there by chance. */
const TOKEN_LENGTH_MIN = 8;

/**
 * Detects a race with two winners: each serial order refuses the second request, but here both succeeded, and the data
 * of one was overwritten. Returns null otherwise.
 */
export async function overwrittenWinner(
  context: Context,
  execution: Execution,
  serial: readonly Execution[],
  alone: Reference,
): Promise<Anomaly | null> {
  const { executor } = context;
  // `sent` always lists request A before B. In serial order `i`, the request at index `i` ran first.
  const refusesSecond = ({ sent }: Execution, i: number): boolean => {
    const status = sent[1 - i]!.response!.status ?? 500;
    return hasSucceeded(sent[i]!) && !hasSucceeded(sent[1 - i]!) && status < 500 && !NO_CONFLICT.includes(status);
  };
  if (serial.length < 2 || !serial.every(refusesSecond)) return null;
  for (const reference of [alone, executor.once]) {
    const mismatch = await executor.mismatchOf(execution, [reference], comparisonAfter("a race", context));
    if (mismatch === null) continue;
    return {
      cause: `two winners of ${executor.route} in ${placesOf(mismatch)}`,
      remedy: remedyOf("staleCheck", messagesOf(execution)),
      ...evidenceOf(execution, mismatch),
    };
  }
  return null;
}

/**
 * Detects a response with a generated value that was not stored. Run serially, both requests get the one stored value,
 * but in the race one of them gets another. Returns null otherwise.
 */
export function overwrittenValue(context: Context, execution: Execution, serial: Execution): Anomaly | null {
  const { noise, route } = context.executor;
  const { isIgnored } = comparisonAfter("a race", context);
  const placesReturnedTo = (count: number, each: Execution): string[] =>
    each.change.changed.flatMap(({ collection, added }) =>
      Object.entries(added.length === 1 && !collection.isExpiring ? added[0]! : {})
        .filter(([field]) => !isIgnored(collection, null) && !isIgnored(collection, field))
        .filter(([, value]) => typeof value === "string" && value.length >= TOKEN_LENGTH_MIN)
        .filter(([, value]) => textsOf(each).filter((text) => text.includes(String(value))).length === count)
        .map(([field]) => `${collection.name}.${field}`),
    );
  const [a, b] = textsOf(execution);
  // Responses of different lengths are not compared, since one may just say that the work is in progress.
  if (a!.length !== b!.length) return null;
  const place = placesReturnedTo(1, execution).find(
    (at) => noise.values.has(at) && placesReturnedTo(2, serial).includes(at),
  );
  if (place === undefined) return null;
  return {
    cause: `a response of ${route} with a value that ${place} does not hold`,
    remedy: "write the value only if there is none, and respond with the one that is stored.",
    ...evidenceOf(execution),
  };
}

/**
 * True if both requests got the same response in the race, although serially each gets its own, such as a ticket
 * number.
 */
export function isResponseShared({ solo }: Context, execution: Execution, serial: Execution): boolean {
  const [a, b] = textsOf(execution);
  const [first, second] = textsOf(serial);
  return serial.sent.every(hasSucceeded) && a === b && first !== second && first === textsOf(solo)[0];
}

function textsOf({ sent }: Execution): string[] {
  return sent.map(({ response }) => (response!.status === null ? "" : response!.text));
}
