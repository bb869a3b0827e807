/** What clients saw, compared with what the members have applied. */
import { type Evidence, isSameChanges } from "./evidence.ts";
import { judgeOrder, type OrderVerdict } from "./order.ts";
import type { RevisionLog } from "./revision-log.ts";
import type { Violation } from "./violation.ts";

/**
 * Every revision that a watch was sent is that of the applied log. Then an answer that clients alone could judge has
 * the same verdict by both, and only the others are left to the log. `byClients` has no violation.
 */
export function judgeWitness(evidence: Evidence, byClients: OrderVerdict, applied: RevisionLog): readonly Violation[] {
  for (const [revision, sent] of evidence.log.entries) {
    if (isSameChanges(sent, applied.changesAt(revision) ?? [])) continue;
    const message = `the changes that watches received for revision ${revision} differ from those in the log`;
    return [{ property: "witness", message, proof: [] }];
  }
  return byClients.skipped === 0 ? [] : judgeOrder({ ...evidence, log: applied }).violations;
}
