/**
 * A key lives as long as its lease: the lease does not end before its time to live has passed since the last renewal
 * that was acknowledged. Judged in true time, from the call of the renewal on, so that only what is certain counts.
 */
import { type Answered, type Evidence, nameOf } from "./evidence.ts";
import { type Change, UnknownState } from "./model.ts";
import { hasChanged } from "./order.ts";
import { promisedUntilUs, renewalsOf } from "./renewals.ts";
import { type Fields, type KeyValue, textOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

/**
 * `driftPpmMax`: by how much the clock of a member may be fast. `revoked`: leases that a client wanted to end.
 * `mayBeDeleted`: a client that has no answer wanted to delete the key.
 */
export type LeaseOptions = {
  readonly driftPpmMax: number;
  readonly revoked: ReadonlySet<string>;
  readonly mayBeDeleted: (key: string) => boolean;
};

export function judgeLeases(evidence: Evidence, options: LeaseOptions): readonly Violation[] {
  const isOwn = (answer: Answered): boolean =>
    answer.method === "lock/unlock" || hasResigned(answer, evidence) || hasChanged(answer);
  const owned = new Set(evidence.answers.filter(isOwn).map(({ revision }) => revision));
  const violations: Violation[] = [...judgeTimesToLive(evidence)];
  for (const [revision, changes] of evidence.log.entries) {
    if (owned.has(revision)) continue;
    for (const change of changes) {
      const lease = leaseBefore(change, evidence);
      if (lease === null || options.revoked.has(lease) || options.mayBeDeleted(change.kv.key)) continue;
      const early = renewalAfter(lease, revision, evidence, options.driftPpmMax);
      if (early === null) continue;
      const message = `${change.kv.key} was deleted with lease ${lease} at revision ${revision}, before its renewed time to live had passed`;
      violations.push({
        property: "lease",
        message: `${message} (${nameOf(early.operation)})`,
        proof: [early.operation],
      });
    }
  }
  return violations;
}

/** A resignation deletes the key only if that is still the one with which its caller has campaigned. */
function hasResigned({ method, asked, revision }: Answered, evidence: Evidence): boolean {
  if (method !== "election/resign") return false;
  const { key, rev } = (asked["leader"] ?? {}) as Fields;
  return recordAt(textOf(key), revision - 1, evidence)?.create_revision === rev;
}

/** A lease keeps the time to live that it was granted. An id that a client has chosen may be that of several leases. */
function judgeTimesToLive({ answers }: Evidence): readonly Violation[] {
  const grants = answers.filter(({ method, asked }) => method === "lease/grant" && asked["ID"] === undefined);
  const byId = new Map(grants.map((grant) => [grant.answered["ID"], grant]));
  return answers.flatMap(({ method, answered, operation }) => {
    const grant = byId.get(answered["ID"]);
    const ttl = answered[method === "lease/keepalive" ? "TTL" : "grantedTTL"];
    if (grant === undefined || ttl === undefined || ttl === grant.answered["TTL"]) return [];
    const message = `a lease that was granted ${grant.answered["TTL"]} s has a time to live of ${ttl} s (${nameOf(operation)})`;
    return [{ property: "lease", message, proof: [grant.operation, operation] }];
  });
}

/** Of a key that was deleted; null for another change, a key without a lease, and where it is not known. */
function leaseBefore({ type, kv }: Change, evidence: Evidence): string | null {
  return type === "PUT" ? null : recordAt(kv.key, kv.mod_revision - 1, evidence)?.lease || null;
}

/** Null also where it is not known. */
function recordAt(key: string, revision: number, { log }: Evidence): KeyValue | null {
  try {
    return log.viewAt(revision).get(key);
  } catch (error) {
    if (error instanceof UnknownState) return null;
    throw error;
  }
}

/** When the first answer came that shows the revision: it was made no later. */
function seenUs(revision: number, { answers, watches }: Evidence): number {
  const times = answers.filter((answer) => answer.revision >= revision).map(({ operation }) => operation.returnUs);
  for (const { operation, responses } of watches) {
    if (responses.flat().some(({ kv }) => kv.mod_revision >= revision)) times.push(operation.returnUs);
  }
  return Math.min(...times);
}

/** A renewal that promised the lease beyond the time of the revision in which it ended. */
function renewalAfter(lease: string, revision: number, evidence: Evidence, driftPpmMax: number): Answered | null {
  const timeUs = seenUs(revision, evidence);
  const renewals = renewalsOf(evidence, lease);
  // An id that clients choose may be granted again once it is free: that is another lease.
  const isChosen = renewals.some(({ method, asked }) => method === "lease/grant" && asked["ID"] === lease);
  const own = isChosen ? renewals.filter((renewal) => renewal.revision < revision) : renewals;
  return own.find((renewal) => promisedUntilUs(renewal, driftPpmMax) > timeUs) ?? null;
}
