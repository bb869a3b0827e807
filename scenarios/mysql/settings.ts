/** The settings of the MySQL scenarios, and the roles of their nodes. */
import type { ScenarioContext } from "../../run/scenario.ts";
import type { Layout } from "../../systems/mysql/index.ts";

export const STORE = "store";
export const MANAGERS: readonly string[] = ["m1", "m2"];
export const SERVERS: readonly string[] = Array.from({ length: 11 }, (_, i) => `db${i + 1}`);

/** The application writes the row ids below `IDS`, plus two ids from `CUTOVER_ID` once a shard starts there. */
export const IDS = 16;
export const CUTOVER_ID = 100;

export const MYSQL_SETTINGS = {
  clients: { kind: "integer", min: 3, max: 4, about: "c1 is the operator's console, the others are the application" },
  chaosUs: { kind: "integer", min: 3_000_000, max: 4_000_000, about: "length of the chaos phase, in microseconds" },
  latencyUs: { kind: "integer", min: 200, max: 2_000, about: "mean one-way latency, in microseconds" },
  healing: { kind: "choice", of: ["all"], about: "every node runs again after the chaos phase" },
  isSemiSync: { kind: "boolean", truePerMillion: 1_000_000, about: "commits wait for a replica" },
  acceptsLoss: { kind: "boolean", truePerMillion: 0, about: "the operator forces a failover that is refused" },
  hasBackup: { kind: "boolean", truePerMillion: 500_000, about: "the first pool has a backup replica" },
  lagUsMax: { kind: "choice", of: [0, 20_000, 80_000, 200_000], about: "the longest wait of a replica's applier" },
  stallAtUs: { kind: "integer", min: 700_000, max: 3_500_000, about: "when the appliers stall, after each boot" },
  stallUs: { kind: "choice", of: [0, 1_000_000], about: "how long the appliers stall" },
  chunkRows: { kind: "choice", of: [2, 5, 100], about: "rows that are copied or deleted at once" },
} as const;

export type MysqlContext = ScenarioContext<typeof MYSQL_SETTINGS>;

export function layoutOf({ settings, nodes }: MysqlContext): Layout {
  const roles = (["standby", "active", "backup"] as const).slice(0, settings.hasBackup ? 3 : 2);
  const [primary, ...others] = SERVERS.filter((server) => nodes.includes(server));
  const replicas = roles.map((role, index) => ({ server: others[index]!, role }));
  const pool = { name: "a", range: { min: 0, max: null }, primary: primary!, replicas };
  return { isSemiSync: settings.isSemiSync, pools: [pool], spares: others.slice(roles.length) };
}
