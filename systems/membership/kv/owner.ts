/**
 * Implements an owner's write, which replaces everything that one node, the owner, has written to a key. The balancer's
 * directory publishes a node's backends in this way.
 *
 * An ordinary write needs a new actor for each boot, because a node that has lost its disk must not supersede updates
 * that it has forgotten. An owner's write should supersede them. So all its boots share one actor, and the key's clock
 * does not grow with each boot. The owner's part of the value is a last-writer-wins register: each write removes all
 * dots of the actor, and skips to a counter above those of earlier boots. The result is an ordinary entry, which any
 * release can merge.
 */
import type { Host } from "../../../sim/host.ts";
import { Clock } from "../../crdt/causal/clock.ts";
import { bootIdOf } from "../../kit/boot-ids.ts";
import type { KvResult, KvUpdate, MembershipKv } from "../membership.ts";
import { applyUpdates, type KvState, kvMap, plainValue } from "./value.ts";

/** The part of the replicated map that takes an owner's writes. It is not part of the public API. */
export type OwnedWrites = {
  /** Like `requestOp` without a context, but replaces the earlier writes of `owner` to the key. */
  requestOwnedOp(key: string, owner: string, updates: readonly KvUpdate[]): Promise<KvResult>;
};

/**
 * Replaces the earlier writes of `owner` to a key. A user's own implementation of the map gets an ordinary write. So
 * `updates` must add every set member that the owner publishes, and remove those that it has withdrawn. A node other
 * than the owner may only remove members.
 */
export function writeOwned(
  kv: MembershipKv & Partial<OwnedWrites>,
  key: string,
  owner: string,
  updates: readonly KvUpdate[],
): Promise<KvResult> {
  return kv.requestOwnedOp?.(key, owner, updates) ?? kv.requestOp(key, null, updates);
}

const STEP_MAX = 1_000;

/**
 * Returns the counter at which a boot's writes start. It grows with the boot id, and is a safe integer. A small id is a
 * boot count, and reserves a billion counters. A large id is a time in milliseconds, and reserves a thousand.
 */
function firstCounterOf(bootId: number): number {
  return Math.min(bootId, 1e6) * 1e9 + Math.min(bootId, 7e12) * 1e3;
}

/**
 * Applies a write that replaces the earlier writes of `owner`, changing the key's clock and state in place. Returns
 * true if the write also removes a set member that another actor has added by an ordinary write. The caller
 * must then record an ordinary write too, because the owner's counter does not show whether a value includes that
 * removal.
 */
export function applyOwned(
  host: Host,
  owner: string,
  { clock, state }: { readonly clock: Clock; readonly state: KvState },
  updates: readonly KvUpdate[],
): boolean {
  const actor = `${owner}#all`;
  const known = clock.get(actor);
  // Choose the write's counter. A node other than the owner adds 1, so that it supersedes only the write it has seen.
  // The owner skips to the first counter of its boot. If its boot id has decreased, its write may lose and be repeated.
  // The owner therefore adds a random amount, so that two such boots are unlikely to use the same counter.
  const ownCounter = (): number => Math.max(firstCounterOf(bootIdOf(host)), known + host.random.between(2, STEP_MAX));
  const counter = owner === host.name ? ownCounter() : known + 1;
  kvMap.store.reset(state.store, Clock.of([{ actor, counter }]));
  state.seen.addRange(actor, 1, counter);
  const { sets } = plainValue(state);
  applyUpdates(state, actor, updates);
  clock.raise(actor, state.seen.max(actor));
  return updates.some((it) => it.kind === "remove" && it.members.some((each) => sets.get(it.field)?.includes(each)));
}
