/**
 * Writes that replace everything that one node, the owner, has written to a key. The balancer's directory publishes a
 * node's backends in this way.
 *
 * An ordinary write needs a new actor for each boot, because a node that has lost its disk must not supersede updates
 * that it has forgotten. An owner wants exactly that. So all its boots share one actor, and the key does not grow with
 * them. The owner's part of the value is a last-writer-wins register: each write removes all dots of the actor, and
 * skips to a counter above those of earlier boots. The result is an ordinary entry, which any version can merge.
 */
import type { Host } from "../../../sim/host.ts";
import { Clock } from "../../crdt/causal/clock.ts";
import { bootIdOf } from "../../kit/boot-ids.ts";
import type { KvContext, KvResult, KvUpdate } from "../membership.ts";
import { applyUpdates, type KvState, kvMap, plainValue } from "./value.ts";

/**
 * The map's `requestOp` with an owner. It is not part of the public API. `updates` must add all members that the owner
 * is to have, and remove the others, so that a map which ignores `owner` gets the same value. Other nodes than the
 * owner may only remove.
 */
export type OwnedWrites = {
  requestOp(key: string, context: KvContext | null, updates: readonly KvUpdate[], owner?: string): Promise<KvResult>;
};

const STEP_MAX = 1_000;

/**
 * Returns the lowest counter of a boot. A small id counts boots, and gets a billion counters. A large id is a time in
 * milliseconds, and gets a thousand. The result stays a safe integer.
 */
function firstCounterOf(bootId: number): number {
  return Math.min(bootId, 1e6) * 1e9 + Math.min(bootId, 7e12) * 1e3;
}

/**
 * Applies an owned write to a key's clock and state. Returns true if it also removes a member that another actor has
 * added, such as a boot of version 0.11.0. The caller must then count it as an ordinary write too, because the owner's
 * counter does not show whether a value includes that removal.
 */
export function applyOwned(
  host: Host,
  owner: string,
  { clock, state }: { readonly clock: Clock; readonly state: KvState },
  updates: readonly KvUpdate[],
): boolean {
  const actor = `${owner}#all`;
  const known = clock.get(actor);
  // Another node takes the smallest step, so that it supersedes only the write that it has seen. If a boot's id is
  // not the highest, its write may lose, and it writes again. The random step keeps such boots from using one counter.
  const ownCounter = (): number => Math.max(firstCounterOf(bootIdOf(host)), known + host.random.between(2, STEP_MAX));
  const counter = owner === host.name ? ownCounter() : known + 1;
  kvMap.store.reset(state.store, Clock.of([{ actor, counter }]));
  state.seen.addRange(actor, 1, counter);
  const { sets } = plainValue(state);
  applyUpdates(state, actor, updates);
  clock.raise(actor, state.seen.max(actor));
  return updates.some((it) => it.kind === "remove" && it.members.some((each) => sets.get(it.field)?.includes(each)));
}
