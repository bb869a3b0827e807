/** Builds and validates the initial topology, and checks the names of pools and servers. */
import type { IdRange } from "./driver.ts";
import { refuse } from "./errors.ts";
import { type Role, serversOf, type Topology } from "./topology.ts";

export type Layout = {
  readonly isSemiSync: boolean;
  /**
   * The shards, whose ranges must cover every id from 0 exactly once. The servers of each pool must already hold the
   * same data, or be replicating it.
   */
  readonly pools: readonly {
    readonly name: string;
    readonly range: IdRange;
    readonly primary: string;
    readonly replicas: readonly { readonly server: string; readonly role: Role }[];
  }[];
  readonly spares: readonly string[];
};

const NAME = /^[!-~]{1,255}$/;

export function checkName(name: string): void {
  if (!NAME.test(name)) refuse(`${JSON.stringify(name)} is not a name: use 1 to 255 ASCII characters without spaces.`);
}

/** Throws `refused` unless every pool and server has a valid name, and is listed only once. */
export function checkNames({ pools, spares, retired }: Topology): void {
  for (const names of [pools.map(({ name }) => name), [...pools.flatMap(serversOf), ...spares, ...retired]]) {
    const seen = new Set<string>();
    for (const name of names) {
      checkName(name);
      if (seen.has(name)) refuse(`${name} would be in the topology twice.`);
      seen.add(name);
    }
  }
}

export function topologyOf({ isSemiSync, pools, spares }: Layout): Topology {
  let next: number | null = 0;
  for (const { name, range, replicas } of [...pools].sort((a, b) => a.range.min - b.range.min)) {
    if (range.min !== next || (range.max !== null && range.max < range.min))
      refuse(`The ranges must cover every id from 0 once; that of ${name} does not fit.`);
    if (isSemiSync && replicas.every(({ role }) => role === "backup"))
      refuse(`Semi-synchronous replication needs an active or standby replica in ${name}.`);
    next = range.max === null ? null : range.max + 1;
  }
  if (next !== null) refuse(`No pool has the ids from ${next}.`);
  const topology: Topology = {
    ...{ isSemiSync, epoch: 0, spares, retired: [], operations: [] },
    pools: pools.map(({ name, range, primary, replicas }) => ({
      ...{ name, range: { min: range.min, max: range.max }, state: "serving", parent: null, primary, loss: null },
      replicas: replicas.map(({ server, role }) => ({ server, role, state: "joining", needsCopy: false })),
    })),
  };
  checkNames(topology);
  return topology;
}

export function serversOfLayout({ pools, spares }: Layout): string[] {
  return [...pools.flatMap(({ primary, replicas }) => [primary, ...replicas.map(({ server }) => server)]), ...spares];
}
