/** The monitors, fault targets and final conditions of the MySQL scenarios. */
import type { Monitor } from "../../checkers/monitor.ts";
import { DurableMonitor } from "../../checkers/mysql/durable-monitor.ts";
import { failoverMonitor } from "../../checkers/mysql/failover-monitor.ts";
import { contains, endOf, Fleet } from "../../checkers/mysql/fleet.ts";
import type { MysqlRecords, PoolRecord } from "../../checkers/mysql/record.ts";
import { ReplicaMonitor } from "../../checkers/mysql/replica-monitor.ts";
import { ReportMonitor } from "../../checkers/mysql/report-monitor.ts";
import { RoutingMonitor } from "../../checkers/mysql/routing-monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { MysqlContext } from "./settings.ts";

export const TARGETS: readonly string[] = ["primary", "standby", "active"];

const REPAIR_US = 14_000_000;

function unsettled({ servers }: Fleet, { name, primary, replicas, range, parent, loss }: PoolRecord): string | null {
  const own = servers.get(primary);
  if (own === undefined || own.isReadOnly) return `${primary} is read-only`;
  const behind = replicas.find(
    ({ server, state }) => state !== "attached" || endOf(servers.get(server)!) !== endOf(own),
  );
  if (behind !== undefined) return `${behind.server} is ${behind.state}, and has not caught up`;
  const stray = [...own.rows.keys()].find((id) => !contains(range, id));
  return stray === undefined || parent !== null || loss !== null ? null : `${name} has row ${stray} of another shard`;
}

export function watchMysql(
  control: Control,
  { nodes, settings }: MysqlContext,
  options: WatchOptions,
  mustFailOver = false,
): Watch {
  const fleet = new Fleet();
  const durable = new DurableMonitor(fleet);
  const routing = new RoutingMonitor();
  const monitors: Monitor<MysqlRecords>[] = [fleet, durable, new ReplicaMonitor(fleet), routing, new ReportMonitor()];
  if (mustFailOver && settings.hasFaults) monitors.push(failoverMonitor(fleet, chaosEndUs(settings)));
  const pending = (): string | null => {
    const [operation] = fleet.topology.operations;
    if (operation !== undefined) return `${operation.request.kind} is unfinished`;
    const unrouted = fleet
      .serving()
      .find(({ primary }) => !routing.newest?.shards.some(({ writer }) => writer === primary));
    if (unrouted !== undefined || fleet.serving().length === 0) return "the routing configuration is not published";
    return fleet.serving().reduce<string | null>((found, pool) => found ?? unsettled(fleet, pool), null);
  };
  const withRole = (role: string) => (): readonly string[] =>
    (fleet.serving()[0]?.replicas ?? [])
      .filter((one) => one.role === role)
      .map(({ server }) => server)
      .slice(0, 1);
  return {
    monitors: watchMonitors(control, nodes, options, monitors).monitors,
    silently: [{ name: "repaired", withinUs: REPAIR_US, pending }],
    targets: {
      primary: () =>
        fleet
          .serving()
          .slice(0, 1)
          .map(({ primary }) => primary),
      standby: withRole("standby"),
      active: withRole("active"),
    },
    counts: () => ({ "topology versions": fleet.topology.version, "writes reported lost": durable.lostWrites }),
    sometimes: () =>
      settings.acceptsLoss ? { "mysql: a failover loses an acknowledged write": durable.lostWrites > 0 } : {},
  };
}
