/** Compares what clients saw with the log that the members applied. */
import { type Evidence, isSameChanges } from "./evidence.ts";
import { checkOrder, type OrderVerdict } from "./order.ts";
import type { RevisionLog } from "./revision-log.ts";
import type { Violation } from "./violation.ts";

/**
 * Checks that the changes that watches received equal those in the applied log. If so, responses already checked from
 * the history would get the same verdict from the log, so the order is checked again only if some were skipped.
 * `byClients` is the verdict from the history alone, and must have no violations.
 */
export function checkWitness(evidence: Evidence, byClients: OrderVerdict, applied: RevisionLog): readonly Violation[] {
  for (const [revision, sent] of evidence.log.entries) {
    if (isSameChanges(sent, applied.changesAt(revision) ?? [])) continue;
    const message = `the changes that watches received for revision ${revision} differ from those in the log`;
    return [{ property: "witness", message, proof: [] }];
  }
  return byClients.skipped === 0 ? [] : checkOrder({ ...evidence, log: applied }).violations;
}
