/**
 * Tracks which nodes have ever known each other's names. No protocol can reconnect groups of nodes that have never
 * heard of each other.
 */
import type { MembershipRecords } from "../../checkers/membership/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";

/**
 * Returns a function that tests whether the given nodes are connected through the names that their views have ever
 * held, including contacts. Forgotten names still count, because forgetting the last link to the other nodes is a bug
 * of the system.
 */
export function watchKnownPeers(control: Control): (nodes: readonly string[]) => boolean {
  const known = new Map<string, Set<string>>();
  listenTo<MembershipRecords>(control, {
    "membership.view": ({ host, active, passive }) => {
      const names = known.get(host) ?? new Set();
      known.set(host, names);
      for (const peer of active) names.add(peer);
      for (const peer of passive) names.add(peer);
    },
  });
  return (nodes) => {
    const reached = new Set(nodes.slice(0, 1));
    for (const node of reached)
      for (const other of nodes) if (known.get(node)?.has(other) || known.get(other)?.has(node)) reached.add(other);
    return reached.size === nodes.length;
  };
}
