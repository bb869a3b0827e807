/** What clients of the etcd store saw, judged promise by promise. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { ENDS, type Evidence, readEvidence } from "../../checkers/etcd/evidence.ts";
import { judgeCaches } from "../../checkers/etcd/caches.ts";
import { judgeHashes } from "../../checkers/etcd/hashes.ts";
import { judgeLeases, type LeaseOptions } from "../../checkers/etcd/leases.ts";
import { HOLDS, judgeLocks } from "../../checkers/etcd/locks.ts";
import { judgeOrder, type OrderVerdict } from "../../checkers/etcd/order.ts";
import { type Fields, partsOf, rangeOf } from "../../checkers/etcd/requests.ts";
import { RevisionLog } from "../../checkers/etcd/revision-log.ts";
import type { Violation } from "../../checkers/etcd/violation.ts";
import { judgeWatches } from "../../checkers/etcd/watches.ts";
import { judgeWitness } from "../../checkers/etcd/witness.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { Check, RunData } from "../../run/scenario.ts";

/** Of the clocks that members may have; the declared bound is far below. */
const DRIFT_PPM_MAX = 50_000;
/** Violations that a verdict shows. */
const SHOWN_MAX = 5;

/**
 * Strictly serializable: revisions give the order, a model the answers. Where watches have left too much out, clients alone
 * cannot decide it: then the log of the group is asked what has changed. It may only confirm.
 */
export function etcdLinearizable(): Check {
  return {
    name: "linearizable",
    check: ({ history, witness }) => {
      const evidence = evidenceOf(history);
      const { violations, judged, skipped } = orderOf(history);
      if (violations.length > 0 || skipped <= judged) return verdictOf("linearizable", judged, violations);
      const reason = `${skipped} answers lie where no watch has seen the changes`;
      if (!(witness instanceof RevisionLog)) return unknownVerdict("linearizable", judged, reason);
      const byLog = judgeOrder({ ...evidence, log: witness });
      const [refuted] = byLog.violations;
      if (refuted === undefined) return validVerdict("linearizable", byLog.judged);
      return unknownVerdict(
        "linearizable",
        judged,
        `${reason}, and the applied log speaks against them: ${refuted.message}`,
      );
    },
  };
}

/**
 * The second verdict: with the applied log as witness. Clients and log have to tell the same story, so a run fails where the
 * log refutes what clients alone accept or leave open. What they refute themselves is not asked again.
 */
export function witnessVerdict(history: RunData["history"], applied: RevisionLog | null): Verdict {
  if (applied === null) return unknownVerdict("witness", 0, "the members have not followed the log");
  const byClients = orderOf(history);
  const violations = byClients.violations.length > 0 ? [] : judgeWitness(evidenceOf(history), byClients, applied);
  return verdictOf("witness", byClients.judged + byClients.skipped, violations);
}

export function etcdWatches(): Check {
  return checkOf("watches", ({ watches }) => watches.length, judgeWatches);
}

/** Nobody else holds a lock while its holder's lease is alive. */
export function etcdLocks(): Check {
  return {
    name: "locks",
    check: ({ history, clients }) => {
      const evidence = evidenceOf(history);
      const judged = evidence.answers.filter(({ method }) => HOLDS.includes(method)).length;
      const options = { clients: clients.length, driftPpmMax: DRIFT_PPM_MAX };
      return verdictOf("locks", judged, judgeLocks(evidence, options));
    },
  };
}

/** What a cache holds that follows a watch is what the store lists at its revision. */
export function etcdCaches(): Check {
  return {
    name: "caches",
    check: ({ history }) => {
      const { violations, judged } = judgeCaches(history);
      return verdictOf("caches", judged, violations);
    },
  };
}

export function etcdMembersAgree(): Check {
  return checkOf("members-agree", ({ hashes }) => hashes.length, judgeHashes);
}

export function etcdLeases(): Check {
  return {
    name: "leases",
    check: (run) => {
      const evidence = evidenceOf(run.history);
      const options = { driftPpmMax: DRIFT_PPM_MAX, ...pendingEnds(run) };
      const renewals = evidence.answers.filter(({ method }) => method.startsWith("lease/")).length;
      return verdictOf("leases", renewals, judgeLeases(evidence, options));
    },
  };
}

/** Clients that want to end a lease, or delete keys, and have no answer: it may have happened. */
function pendingEnds({ history, clients }: RunData): Pick<LeaseOptions, "revoked" | "mayBeDeleted"> {
  // A process that has no answer goes on under another number.
  const clientOf = ({ process }: HistoryEvent): number => process % clients.length;
  const mayEnd = ({ f, type }: HistoryEvent): boolean =>
    (f === "lease/revoke" && type !== "fail") || (ENDS.includes(f) && type === "info");
  const revokers = new Set(history.filter(mayEnd).map(clientOf));
  const revoked = history.flatMap((event) => {
    // A client may end a lease that another one has.
    const { ID: named } = (event.value ?? {}) as { readonly ID?: string };
    if (event.f === "lease/revoke" && event.type !== "fail" && named !== undefined) return [named];
    if (!revokers.has(clientOf(event)) || event.type !== "ok") return [];
    const { answered } = event.value as { readonly answered?: { readonly ID?: string } };
    return answered?.ID ?? [];
  });
  const deletions = history.flatMap(({ f, type, value }) => {
    if (type !== "info") return [];
    return f === "kv/deleterange" ? [value as Fields] : partsOf("request_delete_range", value);
  });
  const ranges = deletions.map(rangeOf);
  return { revoked: new Set(revoked), mayBeDeleted: (key) => ranges.some((isIn) => isIn(key)) };
}

type Reading = { readonly history: RunData["history"]; readonly evidence: Evidence; order?: OrderVerdict };

/** All checks of a run read the same events, each in a list of its own: by the first event. */
const READINGS = new WeakMap<object, Reading>();

function readingOf(history: RunData["history"]): Reading {
  const first = history[0] ?? history;
  const known = READINGS.get(first);
  if (known?.history.length === history.length && known.history.every((event, i) => event === history[i])) return known;
  const reading = { history, evidence: readEvidence(history) };
  READINGS.set(first, reading);
  return reading;
}

function evidenceOf(history: RunData["history"]): Evidence {
  return readingOf(history).evidence;
}

function orderOf(history: RunData["history"]): OrderVerdict {
  const reading = readingOf(history);
  reading.order ??= judgeOrder(reading.evidence);
  return reading.order;
}

function checkOf(
  name: string,
  count: (evidence: Evidence) => number,
  judge: (evidence: Evidence) => readonly Violation[],
): Check {
  return {
    name,
    check: ({ history }) => {
      const evidence = evidenceOf(history);
      return verdictOf(name, count(evidence), judge(evidence));
    },
  };
}

function verdictOf(name: string, judged: number, violations: readonly Violation[]): Verdict {
  const [first] = violations;
  if (first === undefined) return validVerdict(name, judged);
  const lines = violations.slice(0, SHOWN_MAX).map(({ property, message }) => `${property}: ${message}`);
  return invalidVerdict(first.property, judged, lines, first.proof);
}
