/** Read-only access to the replicas of the running nodes. */
import type { RangeNodeRecord } from "../../checkers/ranges/record.ts";
import type { RangeRecords } from "../../checkers/ranges/records.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";
import type { AnyService } from "../../systems/ranges/service.ts";

/** Returns the range nodes that are running and not quarantined. */
export type LiveNodes = () => readonly RangeNodeRecord[];

export function inspectNodes(control: Control): LiveNodes {
  const boots = new Map<string, { readonly node: RangeNodeRecord; readonly incarnation: number }>();
  listenTo<RangeRecords>(control, {
    "ranges.node": (node, { host, incarnation }) => void boots.set(host, { node, incarnation }),
  });
  return () =>
    [...boots]
      .filter(([host]) => control.stateOf(host) !== "down" && !control.quarantined.has(host))
      .filter(([host, { incarnation }]) => control.host(host).incarnationNumber === incarnation)
      .map(([, { node }]) => node);
}

/**
 * Returns the key at which a range really starts if it is split at `key`, because a service may keep related rows
 * together. Both keys include the service's prefix byte.
 */
export function boundaryOf(services: readonly AnyService[], key: string): string {
  const service = services.find(({ prefix }) => prefix === key.charCodeAt(0));
  return key[0] + (service?.boundaryOf?.(key.slice(1)) ?? key.slice(1));
}

/**
 * Returns all rows of the service with this prefix, read from the leader of each range. The keys are without the
 * prefix.
 */
export function rowsOf<Row>(nodes: LiveNodes, prefix: number): Map<string, Row> {
  const rows = new Map<string, Row>();
  for (const { state, isLeader } of nodes().flatMap((node) => node.inspect()))
    for (const [key, row] of isLeader ? (state?.rows() ?? []) : [])
      if (key.charCodeAt(0) === prefix) rows.set(key.slice(1), row as Row);
  return rows;
}
