/** The checks of the history of etcd's clients, one for each guarantee. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { ENDS, type Evidence, HOLDS, readEvidence } from "../../checkers/etcd/evidence.ts";
import { checkCaches } from "../../checkers/etcd/caches.ts";
import { checkHashes } from "../../checkers/etcd/hashes.ts";
import { checkLeases, type LeaseOptions } from "../../checkers/etcd/leases.ts";
import { checkLocks } from "../../checkers/etcd/locks.ts";
import type { EtcdLogMonitor } from "../../checkers/etcd/log-monitor.ts";
import { checkOrder, type OrderVerdict } from "../../checkers/etcd/order.ts";
import { type Fields, partsOf, rangeOf } from "../../checkers/etcd/requests.ts";
import { RevisionLog } from "../../checkers/etcd/revision-log.ts";
import type { Violation } from "../../checkers/etcd/violation.ts";
import { checkWatches } from "../../checkers/etcd/watches.ts";
import { checkWitness } from "../../checkers/etcd/witness.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { Check, RunData } from "../../run/scenario.ts";

/**
 * The clock drift that the checks tolerate in members, in parts per million. The scenarios declare a far lower bound.
 */
const DRIFT_PPM_MAX = 50_000;
/** Maximum number of violations listed in a verdict. */
const SHOWN_MAX = 5;

/**
 * Checks strict serializability: revisions give the order, and a model gives the expected responses. If the watches
 * missed too many revisions, the check uses the members' applied log instead. That log can turn an unknown verdict into
 * a valid one, but never into an invalid one.
 */
export function etcdLinearizable(): Check {
  return {
    name: "linearizable",
    check: ({ history, witness }) => {
      const evidence = evidenceOf(history);
      const { violations, judged, skipped } = orderOf(history);
      if (violations.length > 0 || skipped <= judged) return verdictOf("linearizable", judged, violations);
      const reason = `${skipped} responses could not be checked, because no watch observed their revisions`;
      if (!(witness instanceof RevisionLog)) return unknownVerdict("linearizable", judged, reason);
      const byLog = checkOrder({ ...evidence, log: witness });
      const [refuted] = byLog.violations;
      if (refuted === undefined) return validVerdict("linearizable", byLog.judged);
      return unknownVerdict(
        "linearizable",
        judged,
        `${reason}, and the applied log contradicts them: ${refuted.message}`,
      );
    },
  };
}

/**
 * Checks the history against the members' applied log. The verdict is invalid if the log contradicts responses that the
 * history alone accepts or leaves undecided. Violations that the history alone reveals are not reported again.
 */
export function witnessVerdict(history: RunData["history"], applied: EtcdLogMonitor): Verdict {
  if (applied.violations.length > 0)
    return unknownVerdict("witness", 0, "the members' state does not match the applied log");
  const evidence = evidenceOf(history);
  const byClients = orderOf(history);
  const violations = [
    ...(byClients.violations.length > 0 ? [] : checkWitness(evidence, byClients, applied.log)),
    ...applied.leases.check(evidence, DRIFT_PPM_MAX),
  ];
  return verdictOf("witness", byClients.judged + byClients.skipped, violations);
}

export function etcdWatches(): Check {
  return checkOf("watches", ({ watches }) => watches.length, checkWatches);
}

/** Checks that no other client acquires a lock while the holder's lease is alive. */
export function etcdLocks(): Check {
  return {
    name: "locks",
    check: ({ history, clients }) => {
      const evidence = evidenceOf(history);
      const judged = evidence.answers.filter(({ method }) => HOLDS.includes(method)).length;
      const options = { clients: clients.length, driftPpmMax: DRIFT_PPM_MAX };
      return verdictOf("locks", judged, checkLocks(evidence, options));
    },
  };
}

/** Checks that a cache that follows a watch equals the store's contents at the cache's revision. */
export function etcdCaches(): Check {
  return {
    name: "caches",
    check: ({ history }) => {
      const { violations, judged } = checkCaches(history);
      return verdictOf("caches", judged, violations);
    },
  };
}

export function etcdMembersAgree(): Check {
  return checkOf("members-agree", ({ hashes }) => hashes.length, checkHashes);
}

/**
 * Checks that leases do not end early. Set `dropsWaiters` if the server deletes the key of an abandoned lock or
 * election request, as etcd itself does.
 */
export function etcdLeases(dropsWaiters: boolean = false): Check {
  return {
    name: "leases",
    check: (run) => {
      const evidence = evidenceOf(run.history);
      const options = { driftPpmMax: DRIFT_PPM_MAX, ...pendingEnds(run, dropsWaiters) };
      const renewals = evidence.answers.filter(({ method }) => method.startsWith("lease/")).length;
      return verdictOf("leases", renewals, checkLeases(evidence, options));
    },
  };
}

/**
 * Collects the leases that clients may have ended, and the keys that requests with an unknown outcome may have deleted.
 */
function pendingEnds(
  { history, clients }: RunData,
  dropsWaiters: boolean,
): Pick<LeaseOptions, "revoked" | "mayBeDeleted"> {
  const deletions = history.flatMap(({ f, type, value }) => {
    if (type !== "info") return [];
    return f === "kv/deleterange" ? [value as Fields] : partsOf("request_delete_range", value);
  });
  const ranges = deletions.map(rangeOf);
  const { leases, waiters } = givenUp(history, clients.length);
  const mayBeDeleted = (key: string): boolean => (dropsWaiters && waiters.has(key)) || ranges.some((isIn) => isIn(key));
  return { revoked: leases, mayBeDeleted };
}

/**
 * Returns the leases that clients may have given up, and the keys of lock requests with an unknown outcome. An
 * invocation refers to the client's own lease or lock implicitly (knowledge.ts), so the ids are derived from its
 * earlier responses.
 */
function givenUp(
  history: readonly HistoryEvent[],
  clients: number,
): { readonly leases: ReadonlySet<string>; readonly waiters: ReadonlySet<string> } {
  const leases = new Set<string>();
  const waiters = new Set<string>();
  const own = Array.from({ length: clients }, () => ({ granted: "", held: new Set<string>() }));
  for (const { process, f, type, value } of history) {
    // After an unknown outcome, a client continues under a process number that is higher by `clients`.
    const client = own[process % clients]!; // the index is below the length
    const { ID, answered } = (value ?? {}) as { readonly ID?: string; readonly answered?: { readonly ID?: string } };
    if (type === "ok" && f === "lease/grant") client.granted = answered?.ID ?? "";
    else if (type === "ok" && HOLDS.includes(f)) client.held.add(client.granted);
    else if (type === "invoke" && f === "lease/revoke") leases.add(ID ?? client.granted);
    else if (type === "info" && ENDS.includes(f)) for (const lease of client.held) leases.add(lease);
    else if (type === "info" && HOLDS.includes(f))
      waiters.add(`${(value as Fields)["name"]}/${BigInt(client.granted).toString(16)}`);
  }
  return { leases, waiters };
}

type Reading = { readonly history: RunData["history"]; readonly evidence: Evidence; order?: OrderVerdict };

/**
 * Caches the parsed history for all checks of a run. The key is the first event, because each check gets its own array
 * of the same events.
 */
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
  reading.order ??= checkOrder(reading.evidence);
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
  const lines = violations
    .slice(0, SHOWN_MAX)
    .map(({ property, message }) => (property === name ? message : `${property}: ${message}`));
  return invalidVerdict(first.property, judged, lines, first.proof);
}
