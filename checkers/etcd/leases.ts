/**
 * Checks that no key is deleted by the expiry of its lease before the time to live has passed since the last
 * acknowledged renewal. The time is measured in true time from the invocation of the renewal, so that only certain
 * violations are reported.
 */
import { type Answered, type Evidence, nameOf } from "./evidence.ts";
import { type Change, UnknownState } from "./model.ts";
import { hasChanged } from "./order.ts";
import { promisedUntilUs, renewalsOf } from "./renewals.ts";
import { type Fields, type KeyValue, textOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

/**
 * Options of the lease check. `driftPpmMax` is how fast a member's clock may run, in parts per million. `revoked` has
 * the leases that a client tried to revoke. `mayBeDeleted` returns true if a request without a response tried to delete
 * the key.
 */
export type LeaseOptions = {
  readonly driftPpmMax: number;
  readonly revoked: ReadonlySet<string>;
  readonly mayBeDeleted: (key: string) => boolean;
};

export function checkLeases(evidence: Evidence, options: LeaseOptions): readonly Violation[] {
  const isOwn = (answer: Answered): boolean =>
    answer.method === "lock/unlock" || hasResigned(answer, evidence) || hasChanged(answer);
  const owned = new Set(evidence.answers.filter(isOwn).map(({ revision }) => revision));
  const violations: Violation[] = [...checkTimesToLive(evidence)];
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

/**
 * True if the request is a resignation that deleted its key. It does so only if the key still has the creation revision
 * from the caller's campaign.
 */
function hasResigned({ method, asked, revision }: Answered, evidence: Evidence): boolean {
  if (method !== "election/resign") return false;
  const { key, rev } = (asked["leader"] ?? {}) as Fields;
  return recordAt(textOf(key), revision - 1, evidence)?.create_revision === rev;
}

/**
 * Checks that responses report the time to live with which a lease was granted. Skips ids that a client chose, because
 * several leases may have used such an id.
 */
function checkTimesToLive({ answers }: Evidence): readonly Violation[] {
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

/**
 * Returns the lease that a key had just before its deletion. Returns null for a put, for a key without a lease, and if
 * the earlier state is unknown.
 */
function leaseBefore({ type, kv }: Change, evidence: Evidence): string | null {
  return type === "PUT" ? null : recordAt(kv.key, kv.mod_revision - 1, evidence)?.lease || null;
}

/** Returns the key's record at the revision, or null if the key was absent or its state is unknown. */
function recordAt(key: string, revision: number, { log }: Evidence): KeyValue | null {
  try {
    return log.viewAt(revision).get(key);
  } catch (error) {
    if (error instanceof UnknownState) return null;
    throw error;
  }
}

/** Returns the earliest time at which a client saw this revision or a later one. The revision existed by that time. */
function seenUs(revision: number, { answers, watches }: Evidence): number {
  const times = answers.filter((answer) => answer.revision >= revision).map(({ operation }) => operation.returnUs);
  for (const { operation, responses } of watches) {
    if (responses.flat().some(({ kv }) => kv.mod_revision >= revision)) times.push(operation.returnUs);
  }
  return Math.min(...times);
}

/**
 * Returns a renewal that promised to keep the lease alive beyond the time of `revision`, in which it ended. Returns
 * null if there is none.
 */
function renewalAfter(lease: string, revision: number, evidence: Evidence, driftPpmMax: number): Answered | null {
  const timeUs = seenUs(revision, evidence);
  const renewals = renewalsOf(evidence, lease);
  // An id that a client chose may be granted again after the lease ends. Later renewals belong to that new lease.
  const isChosen = renewals.some(({ method, asked }) => method === "lease/grant" && asked["ID"] === lease);
  const own = isChosen ? renewals.filter((renewal) => renewal.revision < revision) : renewals;
  return own.find((renewal) => promisedUntilUs(renewal, driftPpmMax) > timeUs) ?? null;
}
