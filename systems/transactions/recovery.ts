/**
 * Handles another transaction's intents, for readers, writers and background cleanup: queries its record, and resolves
 * the intents if it has committed or aborted.
 */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { RangesError, RetryError } from "../ranges/errors.ts";
import type { Router } from "../ranges/service.ts";
import { type Blocker, type Contender, type Owner, recordKeyOf } from "./protocol.ts";
import { expected, resolveIntents, send } from "./scatter.ts";

/** The blocking intents of one transaction: their keys, and the highest of their timestamps. */
export type BlockingIntents = { readonly owner: Owner; readonly keys: readonly Bytes[]; readonly timestamp: Timestamp };

export function groupBlockers(blockers: readonly Blocker[]): BlockingIntents[] {
  const byId = new Map<Bytes, { owner: Owner; keys: Set<Bytes>; timestamp: Timestamp }>();
  for (const { key, owner, timestamp } of blockers) {
    const blocking = byId.get(owner.id) ?? { owner, keys: new Set(), timestamp };
    blocking.keys.add(key);
    blocking.timestamp = Math.max(blocking.timestamp, timestamp);
    byId.set(owner.id, blocking);
  }
  return [...byId.values()].map((blocking) => ({ ...blocking, keys: [...blocking.keys].sort(compareBytes) }));
}

/**
 * Sends a "push" request for the transaction that owns blocking intents. If that transaction has committed or aborted,
 * resolves the intents and returns null. Otherwise returns the lowest timestamp at which it can commit.
 */
export async function push(
  router: Router,
  blocking: BlockingIntents,
  by: Contender | null,
  timestamp: Timestamp | null,
): Promise<Timestamp | null> {
  const { owner, keys } = blocking;
  const record = expected(await send(router, recordKeyOf(owner), { kind: "push", owner, by, timestamp }), "status");
  if (record.status === "pending") return Math.max(record.timestamp, blocking.timestamp);
  await resolveIntents(router, owner.id, record.status === "committed" ? record.timestamp : null, keys);
  return null;
}

/** Awaits work and ignores RangesError and RetryError. For work that is repeated later if a range does not respond. */
export async function bestEffort(work: Promise<unknown>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (!(error instanceof RangesError || error instanceof RetryError)) throw error;
  }
}
