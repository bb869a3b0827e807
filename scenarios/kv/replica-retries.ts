/**
 * Retries and aborts in the KV store that runs on `startReplica`. A client gives half of its writes a client id, and
 * repeats such a write at other members: after a failure, and sometimes after a success.
 */
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import type { SubmitOptions } from "../../systems/raft/index.ts";

/** A client's operation as it is sent to a member. `number` counts the operations of one boot of that client. */
export type Request = PlannedOperation & { readonly client: string; readonly number: number; readonly hasId: boolean };
/** The numbers of the latest applied writes of each client. They are a part of the replicated state. */
export type RecentWrites = { [client: string]: number[] };

const ATTEMPTS_MAX = 3;
const REPEAT_PER_MILLION = 150_000;
const LIMIT_PER_MILLION = 40_000;
/** Number of writes that are remembered for each client. A client retries a write before it sends many others. */
const RECENT_MAX = 3;

/**
 * Sends a request, and repeats it if it has a client id. Checks that a repeat after a success returns the same outcome.
 * Each call of `attempt` goes to the next member, unless the previous attempt has succeeded and `moves` is false.
 */
export async function withRetries(
  host: Host,
  { hasId }: Request,
  attempt: (moves: boolean) => Promise<Outcome>,
): Promise<Outcome> {
  const checked = async (moves: boolean): Promise<Outcome> => {
    const outcome = await attempt(moves);
    const hasExpired = outcome.type === "info" && outcome.error === "expired";
    host.always(!hasExpired, "replica-repeats", () => "the record of a client's latest command has expired");
    return outcome;
  };
  let outcome = await checked(false);
  if (!hasId) return outcome;
  for (let count = 1; count < ATTEMPTS_MAX && outcome.type !== "ok"; count++) {
    host.mark("kv.write-retried");
    const next = await checked(false);
    // A failed retry says nothing about an earlier attempt, which may still take effect.
    if (next.type !== "fail") outcome = next;
  }
  if (outcome.type !== "ok" || !host.random.chance(REPEAT_PER_MILLION)) return outcome;
  const repeat = await checked(true);
  const [first, second] = [outcome, repeat].map((it) => JSON.stringify(it));
  host.always(repeat.type !== "ok" || first === second, "replica-repeats", () => `${first} was repeated as ${second}`);
  return outcome;
}

/** Returns the options of the call for a request. If `mayEndEarly`, some calls get a short timeout or are aborted. */
export function callOptions(host: Host, request: Request, random: Random, mayEndEarly: boolean): SubmitOptions {
  const id = request.hasId ? { client: request.client, sequence: request.number } : {};
  const delayUs = random.pick([1, 1_000, 10_000, 100_000]);
  if (!mayEndEarly || !host.random.chance(LIMIT_PER_MILLION)) return id;
  host.mark("kv.call-limited");
  if (random.chance(300_000)) return { ...id, timeoutUs: delayUs };
  const controller = new AbortController();
  if (random.chance(200_000)) controller.abort(null);
  else host.timers.after(delayUs, () => controller.abort(null));
  return { ...id, signal: controller.signal };
}

/** Records a write in the replicated state, and checks that it has not been applied to that state before. */
export function recordWrite(host: Host, recent: RecentWrites, { client, number }: Request): void {
  const numbers = recent[client] ?? [];
  host.always(!numbers.includes(number), "replica-applies-once", () => `write ${number} of ${client} is applied twice`);
  recent[client] = [...numbers, number].slice(-RECENT_MAX);
}
