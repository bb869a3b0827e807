/** Races that leave the data of a serial order, and show only in what the two clients are told. */
import type { Finding } from "../../run/episodes/episodes.ts";
import { type Execution, hasSucceeded, messagesOf, type Reference } from "./execution.ts";
import { remedyOf } from "./causes.ts";
import { comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import { evidenceOf, placesOf } from "./evidence.ts";

type Anomaly = Pick<Finding, "cause" | "remedy" | "requests" | "steps" | "rows">;

/** After these, the first request may only have renamed the resource or ended the session. */
const NO_CONFLICT = [401, 403, 404];
/** A shorter value can be in a response by chance. */
const TOKEN_LENGTH_MIN = 8;

/** Two requests exclude each other and store different data. Both have succeeded, and the data of one is gone. */
export async function overwrittenWinner(
  context: Context,
  execution: Execution,
  serial: readonly Execution[],
  alone: Reference,
): Promise<Anomaly | null> {
  const { bench } = context;
  // A is second in the second order.
  const refusesSecond = ({ sent }: Execution, i: number): boolean => {
    const status = sent[1 - i]!.response!.status ?? 500;
    return hasSucceeded(sent[i]!) && !hasSucceeded(sent[1 - i]!) && status < 500 && !NO_CONFLICT.includes(status);
  };
  if (serial.length < 2 || !serial.every(refusesSecond)) return null;
  for (const reference of [alone, bench.once]) {
    const mismatch = await bench.mismatchOf(execution, [reference], comparisonAfter("a race", context));
    if (mismatch === null) continue;
    return {
      cause: `two winners of ${bench.route} in ${placesOf(mismatch)}`,
      remedy: remedyOf("staleCheck", messagesOf(execution)),
      ...evidenceOf(execution, mismatch),
    };
  }
  return null;
}

/** In turn, both requests get the one generated value that is stored. At once, one of them gets another. */
export function overwrittenValue(context: Context, execution: Execution, serial: Execution): Anomaly | null {
  const { noise, route } = context.bench;
  const { isIgnored } = comparisonAfter("a race", context);
  const placesToldTo = (count: number, each: Execution): string[] =>
    each.change.changed.flatMap(({ collection, added }) =>
      Object.entries(added.length === 1 && !collection.isExpiring ? added[0]! : {})
        .filter(([field]) => !isIgnored(collection, null) && !isIgnored(collection, field))
        .filter(([, value]) => typeof value === "string" && value.length >= TOKEN_LENGTH_MIN)
        .filter(([, value]) => textsOf(each).filter((text) => text.includes(String(value))).length === count)
        .map(([field]) => `${collection.name}.${field}`),
    );
  const [a, b] = textsOf(execution);
  // A response of another form may say that the work is in progress.
  if (a!.length !== b!.length) return null;
  const place = placesToldTo(1, execution).find((at) => noise.values.has(at) && placesToldTo(2, serial).includes(at));
  if (place === undefined) return null;
  return {
    cause: `a response of ${route} with a value that ${place} does not hold`,
    remedy: "write the value only if there is none, and respond with the one that is stored.",
    ...evidenceOf(execution),
  };
}

/** In turn, the state gives each request its own response, such as a ticket number. At once, both get the same. */
export function isResponseShared({ solo }: Context, execution: Execution, serial: Execution): boolean {
  const [a, b] = textsOf(execution);
  const [first, second] = textsOf(serial);
  return serial.sent.every(hasSucceeded) && a === b && first !== second && first === textsOf(solo)[0];
}

function textsOf({ sent }: Execution): string[] {
  return sent.map(({ response }) => (response!.status === null ? "" : response!.text));
}
