/**
 * What the log allows leases, compared with what clients were promised. Clients see a broken promise only where the
 * lease has a key and the leader changes at the wrong moment; the log shows it as soon as any next leader would break
 * it.
 */
import { type Answered, type Evidence, nameOf } from "./evidence.ts";
import type { EtcdAppliedRecord } from "./record.ts";
import { promisedUntilUs, renewalsOf, SECOND_US } from "./renewals.ts";
import { type Fields, listOf, textOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

/** From this true time on, a new leader would let the lease live for so long. */
type Allowance = { readonly timeUs: number; readonly seconds: number; readonly expiredIn?: number };

export class LeaseLog {
  /** By lease, in the order of the log. */
  readonly #allowances: Map<string, Allowance[]> = new Map();

  /** To be called when an entry is first applied. */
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

  judge(evidence: Evidence, driftPpmMax: number): readonly Violation[] {
    for (const [lease, allowances] of this.#allowances) {
      const renewals = renewalsOf(evidence, lease);
      // An id that a client has chosen may be that of several leases.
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

/** Three different mistakes: a shrinker must not take one for another. */
function anomalyOf({ expiredIn }: Allowance, { answered }: Answered): string {
  if (expiredIn === undefined) return "a checkpoint shortens a lease";
  const isSameLeader = (answered["header"] as Fields | undefined)?.["raft_term"] === expiredIn;
  return isSameLeader ? "a leader ends a lease that it has renewed" : "a leader ends a lease that another has renewed";
}
