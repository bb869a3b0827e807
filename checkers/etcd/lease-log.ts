/**
 * Compares the lease lifetimes that the log allows with those promised to clients. A client notices a broken promise
 * only if the lease has a key and the leader changes at the wrong moment. The log reveals it as soon as a new leader
 * would expire the lease too early.
 */
import { type Answered, type Evidence, nameOf } from "./evidence.ts";
import type { EtcdAppliedRecord } from "./record.ts";
import { promisedUntilUs, renewalsOf, SECOND_US } from "./renewals.ts";
import { type Fields, listOf, textOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

/**
 * From the true time `timeUs` on, a new leader would give the lease `seconds` to live. `expiredIn` is set if the lease
 * expired, and is the term of the leader that expired it.
 */
type Allowance = { readonly timeUs: number; readonly seconds: number; readonly expiredIn?: number };

export class LeaseLog {
  /** The lifetimes that log entries have allowed each lease, in log order, by lease id. */
  readonly #allowances: Map<string, Allowance[]> = new Map();

  /** Records the lease expiry or checkpoints in a log entry. Call it when the first member applies the entry. */
  add(
    { request, expiredIn, refused }: Pick<EtcdAppliedRecord, "request" | "expiredIn" | "refused">,
    timeUs: number,
  ): void {
    if (refused !== null) return;
    const { ID, checkpoints } = request as Fields;
    if (expiredIn !== undefined) this.#allow(textOf(ID), { timeUs, seconds: 0, expiredIn });
    for (const { ID, remaining_TTL } of listOf(checkpoints))
      this.#allow(textOf(ID), { timeUs, seconds: Number(remaining_TTL) || Number.POSITIVE_INFINITY });
  }

  check(evidence: Evidence, driftPpmMax: number): readonly Violation[] {
    for (const [lease, allowances] of this.#allowances) {
      const renewals = renewalsOf(evidence, lease);
      // Skip leases whose id a client chose, because several leases may have used that id.
      if (!renewals.some(({ method, asked }) => method === "lease/grant" && asked["ID"] === undefined)) continue;
      for (const renewal of renewals) {
        const { operation } = renewal;
        const inForce = Math.max(
          0,
          allowances.findLastIndex(({ timeUs }) => timeUs <= operation.returnUs),
        );
        const isShort = ({ timeUs, seconds }: Allowance): boolean =>
          Math.max(timeUs, operation.returnUs) + seconds * SECOND_US < promisedUntilUs(renewal, driftPpmMax);
        const short = allowances.slice(inForce).find(isShort);
        if (short === undefined) continue;
        const message = `the log allows the lease to expire before its promised time to live has passed (${nameOf(operation)})`;
        return [{ property: anomalyOf(short, renewal), message, proof: [operation] }];
      }
    }
    return [];
  }

  #allow(lease: string, allowance: Allowance): void {
    const before = this.#allowances.get(lease);
    if (before === undefined) this.#allowances.set(lease, [allowance]);
    else before.push(allowance);
  }
}

/**
 * Names the cause of a shortened lease. The three causes have different names so that shrinking does not turn one bug
 * into another.
 */
function anomalyOf({ expiredIn }: Allowance, { answered }: Answered): string {
  if (expiredIn === undefined) return "a checkpoint shortens a lease";
  const isSameLeader = (answered["header"] as Fields | undefined)?.["raft_term"] === expiredIn;
  return isSameLeader ? "a leader ends a lease that it has renewed" : "a leader ends a lease that another has renewed";
}
