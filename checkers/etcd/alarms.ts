/** A model of etcd's alarms. It tracks which alarms the log has raised, and checks which commands they must refuse. */
import type { EtcdAppliedRecord } from "./record.ts";
import { type Fields, partsOf, plain } from "./requests.ts";

/**
 * A member id that does not exist, under which workloads raise alarms on purpose. A CORRUPT alarm for any other member
 * is a violation.
 */
export const DRILL_MEMBER = "9999";

const REFUSALS = {
  NOSPACE: "etcdserver: mvcc: database space exceeded",
  CORRUPT: "etcdserver: corrupt cluster",
} as const;
const CHANGES: readonly string[] = ["put", "delete_range", "txn", "compaction", "lease_grant", "lease_revoke"];

export class AlarmModel {
  /** The ids of the members for which each alarm is active. */
  readonly #raised = { NOSPACE: new Set<unknown>(), CORRUPT: new Set<unknown>() };

  /** Processes the next log entry. Returns a description of the rule that the entry violates, or null. */
  check({ kind, request, refused }: EtcdAppliedRecord): string | null {
    if (kind === "alarm") return this.#change(request as Fields);
    const alarm = this.#alarmAgainst(kind, request);
    if (alarm !== null) return refused === null ? `was applied while the alarm ${alarm} was active` : null;
    return refused === REFUSALS.NOSPACE || refused === REFUSALS.CORRUPT
      ? `was refused without cause: ${refused}`
      : null;
  }

  #change({ action, memberID, alarm }: Fields): string | null {
    if (alarm !== "NOSPACE" && alarm !== "CORRUPT") return null;
    if (action === "DEACTIVATE") this.#raised[alarm].delete(memberID);
    if (action !== "ACTIVATE") return null;
    this.#raised[alarm].add(memberID);
    return alarm === "CORRUPT" && memberID !== DRILL_MEMBER ? `reports that member ${memberID} is corrupt` : null;
  }

  #alarmAgainst(kind: string, request: object): keyof typeof REFUSALS | null {
    if (this.#raised.CORRUPT.size > 0 && CHANGES.includes(kind)) return "CORRUPT";
    if (this.#raised.NOSPACE.size === 0) return null;
    const isAdding = kind === "put" || kind === "lease_grant" || partsOf("request_put", plain(request)).length > 0;
    return isAdding ? "NOSPACE" : null;
  }
}
