/**
 * Retries and aborts in the KV store that runs on `startReplica`. A client gives half of its writes a client id, and
 * repeats such a write at other members: after a failure, and sometimes after a success.
 */
import type { Outcome, PlannedOperation } from "../../../run/scenario.ts";
import type { Host } from "../../../sim/host.ts";
import type { Random } from "../../../sim/random.ts";
import type { CallOptions, SubmitOptions } from "../../../systems/raft/index.ts";

/**
 * A client's operation as it is sent to a member. `number` increases with each operation within one boot of the client.
 * If `hasId`, the member submits it with `client` and `number`, so that a retry is deduplicated.
 */
export type Request = PlannedOperation & { readonly client: string; readonly number: number; readonly hasId: boolean };

const ATTEMPTS_MAX = 3;
const REPEAT_PER_MILLION = 150_000;
const LIMIT_PER_MILLION = 80_000;
/**
 * The range from which short timeouts and the delays of aborts are drawn. It covers the round-trip times of all runs.
 */
const SHORT_US = { min: 100, max: 60_000 };
/** A per-call timeout that is longer than the replica's default timeout. */
const LONG_TIMEOUT_US = 2_000_000;

/**
 * Sends a request, and repeats it if it has a client id.
 * Each call of `attempt` goes to the next member, unless the previous attempt has succeeded and `moves` is false.
 */
export async function withRetries(
  host: Host,
  { hasId }: Request,
  attempt: (moves: boolean) => Promise<Outcome>,
): Promise<Outcome> {
  let outcome = await attempt(false);
  if (!hasId) return outcome;
  for (let count = 1; count < ATTEMPTS_MAX && outcome.type !== "ok"; count++) {
    host.mark("kv.write-retried");
    const next = await attempt(false);
    // A failed retry says nothing about an earlier attempt, which may still take effect.
    if (next.type !== "fail") outcome = next;
  }
  if (outcome.type === "ok" && host.random.chance(REPEAT_PER_MILLION)) await attempt(true);
  return outcome;
}

/** Returns the options of the call for a request. If `mayEndEarly`, some calls get a short timeout or are aborted. */
export function callOptions(host: Host, request: Request, random: Random, mayEndEarly: boolean): SubmitOptions {
  const id = request.hasId ? { client: request.client, sequence: request.number } : {};
  return mayEndEarly && host.random.chance(LIMIT_PER_MILLION) ? { ...id, ...drawLimits(host, random) } : id;
}

/**
 * Draws random call options: a timeout, or a signal that is already aborted or will be aborted later. Short timeouts
 * and aborts mostly fire soon after a delay of `fromUs`.
 */
export function drawLimits(host: Host, random: Random, fromUs = 0): CallOptions {
  const delayUs = random.chance(100_000) ? 1 : fromUs + random.logarithmic(SHORT_US.min, SHORT_US.max);
  host.mark("kv.call-limited");
  if (random.chance(550_000)) return { timeoutUs: random.pick([delayUs, LONG_TIMEOUT_US]) };
  const controller = new AbortController();
  const reason = random.pick([null, "cancelled"]);
  if (random.chance(150_000)) controller.abort(reason);
  else host.timers.after(delayUs, () => controller.abort(reason));
  return { signal: controller.signal };
}
