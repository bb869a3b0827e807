/**
 * Checks etcd's lease-based locks and elections. A lock belongs to the oldest key under its name, and is never granted
 * to a client whose key was deleted. While the holder's lease is certainly alive in true time, no other client acquires
 * the lock.
 */
import { type Answered, ENDS, type Evidence, HOLDS, nameOf } from "./evidence.ts";
import type { Change } from "./model.ts";
import { isLinearizable } from "./order.ts";
import { promisedUntilUs, renewalsOf } from "./renewals.ts";
import { type Fields, textOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

/** Further methods that pass through the log, or read linearizably, and respond with the revision at that point. */
const ORDERED: readonly string[] = [...HOLDS, ...ENDS, "election/proclaim", "lease/grant"];

type Holding = {
  readonly answer: Answered;
  readonly name: string;
  readonly key: string;
  /** The client certainly held the lock from `fromUs` until `untilUs`. */
  readonly fromUs: number;
  readonly untilUs: number;
};

/**
 * Options of the lock check. `clients` is the number of clients. After an operation with an unknown outcome, a client
 * adds `clients` to its process number.
 */
export type LockOptions = { readonly clients: number; readonly driftPpmMax: number };

export function checkLocks(evidence: Evidence, options: LockOptions): readonly Violation[] {
  const locks = evidence.answers.filter(({ method }) => HOLDS.includes(method));
  const holdings = locks.map((answer) => holdingOf(answer, evidence, options));
  return [...holdings.flatMap((holding) => checkGrant(holding, evidence)), ...checkExclusion(holdings)];
}

function holdingOf(answer: Answered, evidence: Evidence, { clients, driftPpmMax }: LockOptions): Holding {
  const { operation, asked, answered } = answer;
  const isOwn = ({ process }: { readonly process: number }): boolean =>
    process % clients === operation.process % clients;
  const ends = evidence.ends.filter((end) => isOwn(end) && end.callUs > operation.returnUs).map(({ callUs }) => callUs);
  const promised = renewalsOf(evidence, textOf(asked["lease"])).map((renewal) => promisedUntilUs(renewal, driftPpmMax));
  return {
    answer,
    name: textOf(asked["name"]),
    key: textOf(((answered["leader"] ?? answered) as Fields)["key"]),
    fromUs: operation.returnUs,
    untilUs: Math.min(Math.max(0, ...promised), ...ends),
  };
}

/**
 * Checks that the holder's key was the oldest under the lock's name at some revision at which the lock may have been
 * granted.
 */
function checkGrant({ answer, name, key }: Holding, { log, answers }: Evidence): readonly Violation[] {
  const { operation, revision } = answer;
  const later = answers.filter((other) => other.operation.call > operation.return && isCurrent(other));
  const last = Math.min(log.last, ...later.map((other) => other.revision));
  const standing = new Map<string, Change>();
  for (const [at, changes] of log.entries) {
    if (at > last) break;
    for (const change of changes) {
      if (!change.kv.key.startsWith(`${name}/`)) continue;
      if (change.type === "PUT") standing.set(change.kv.key, change);
      else standing.delete(change.kv.key);
    }
    if (at >= revision && isOldest(key, standing)) return [];
  }
  if (last < revision || isOldest(key, standing)) return [];
  const message = `${key} acquired the lock, though that key did not exist or was not the oldest waiter (${nameOf(operation)})`;
  return [{ property: "lock", message, proof: [operation] }];
}

/** True if no revision that was committed before the request is above that of its response. */
function isCurrent(answer: Answered): boolean {
  return isLinearizable(answer) || ORDERED.includes(answer.method);
}

function isOldest(key: string, standing: ReadonlyMap<string, Change>): boolean {
  const own = standing.get(key)?.kv.create_revision ?? 0;
  return own > 0 && [...standing.values()].every(({ kv }) => kv.create_revision >= own);
}

function checkExclusion(holdings: readonly Holding[]): readonly Violation[] {
  return holdings.flatMap((holding) => {
    const other = holdings.find(
      ({ name, key, fromUs, answer }) =>
        name === holding.name &&
        key !== holding.key &&
        answer.operation.callUs >= holding.fromUs &&
        fromUs < holding.untilUs,
    );
    if (other === undefined) return [];
    const first = holding.answer.operation;
    const second = other.answer.operation;
    const message = `two processes hold ${holding.name}: ${nameOf(first)}, and ${nameOf(second)}`;
    return [{ property: "lock", message, proof: [first, second] }];
  });
}
