/** Checks quiescence: the state that replicas must reach on their own once no more updates are made. */
import { isSame, textOf } from "./counts.ts";
import { type Status, seenOf } from "./step.ts";

/**
 * Describes a replica that is not running (its status is null), has other updates than the first replica, or has work
 * left. Returns null if all replicas are quiescent.
 */
export function findNonQuiescence(
  replicas: ReadonlyMap<string, Status | null>,
  groupSize: number = replicas.size,
): string | null {
  let first: { readonly name: string; readonly status: Status } | null = null;
  for (const [name, status] of replicas) {
    if (status === null) return `${name} has not started`;
    first ??= { name, status };
    for (const key of [...first.status.objects.keys(), ...status.objects.keys()]) {
      const mine = seenOf(status, key);
      const theirs = seenOf(first.status, key);
      if (!isSame(mine, theirs))
        return `${name} contains ${textOf(mine)}${key === "" ? "" : ` of ${key}`}, and ${first.name} ${textOf(theirs)}`;
    }
  }
  for (const [name, status] of replicas as ReadonlyMap<string, Status>) {
    if (status.durable !== null && !isSame(status.durable, seenOf(status))) return `${name} has not stored all updates`;
    // While a replica is absent, the others cannot empty their buffers: it acknowledges nothing, and may have the only
    // copy of an update that a held-back operation needs.
    if (replicas.size < groupSize) continue;
    if (status.unacknowledgedCount > 0) return `${name} keeps ${status.unacknowledgedCount} updates for its peers`;
    if (status.heldBackCount > 0) return `${name} holds back ${status.heldBackCount} operations`;
  }
  return null;
}
