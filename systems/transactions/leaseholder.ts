/** The state that the transaction service keeps for a range during one lease period. */
import type { ServedRecord } from "../../checkers/transactions/record.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { RangesError, RetryError } from "../ranges/errors.ts";
import { contains } from "../ranges/keys.ts";
import type { LeasePeriod } from "../ranges/service.ts";
import type { Command } from "./commands.ts";
import type { LockTable } from "./lock-table.ts";
import type { ServiceLimits } from "./options.ts";
import type { Response } from "./protocol.ts";
import type { Row } from "./rows.ts";
import type { TimestampCache } from "./timestamp-cache.ts";

export type Leaseholder = {
  readonly period: LeasePeriod<Row, Response, Command>;
  readonly limits: ServiceLimits;
  readonly cache: TimestampCache;
  /** A random id of this node's clock, which changes with each boot. */
  readonly node: number;
  /** The node's lock table, shared by all its ranges. */
  readonly locks: LockTable;
  /** The number of requests in this range that are waiting for a lock. */
  waitingRequests: number;
};

/** Maximum number of blocking intents listed in one response. */
export const BLOCKERS_MAX = 32;
/**
 * How far in the future a transaction may set its expiry. This bounds how long an abandoned transaction's intents block
 * others.
 */
const LIFE_US_MAX = 600_000_000;

export function observeServed({ period }: Leaseholder, record: () => ServedRecord): void {
  period.host.observe("txn.served", record);
}

/**
 * Advances the node's clock to a timestamp that is about to be stored. Throws RetryError if that is further ahead than
 * the clock offset allows.
 */
export function advanceClock({ period }: Leaseholder, timestamp: Timestamp): void {
  if (!period.clock.update(timestamp)) throw new RetryError("A timestamp is beyond the bound on the clock offset.");
}

export function requireNearExpiry({ period }: Leaseholder, expires: Timestamp): void {
  requireValid(expires <= period.clock.now() + LIFE_US_MAX, "A transaction must expire within ten minutes.");
}

export function requireValid(condition: boolean, message: string): void {
  if (!condition) throw new RangesError("invalid", message);
}

export function requireAscending(keys: readonly Bytes[]): void {
  requireValid(
    keys.every((key, i) => i === 0 || keys[i - 1]! < key),
    "The keys of a request must ascend.",
  );
}

/**
 * Returns the items of a request whose keys this range holds. Throws unless the keys ascend and the first is in the
 * range.
 */
export function heldItems<T>({ period }: Leaseholder, items: readonly T[], keyOf: (item: T) => Bytes): T[] {
  const keys = items.map(keyOf);
  requireAscending(keys);
  requireValid(keys.length > 0 && contains(period.bounds, keys[0]!), "A request must be routed by its first key.");
  return items.filter((item) => contains(period.bounds, keyOf(item)));
}
