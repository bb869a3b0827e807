/** Watches the replicas of the etcd store, and the Raft group below them. */
import { EtcdLogMonitor } from "../../checkers/etcd/log-monitor.ts";
import { EtcdNamesMonitor } from "../../checkers/etcd/names-monitor.ts";
import { EtcdReplicasMonitor } from "../../checkers/etcd/replicas-monitor.ts";
import type { EtcdRecords } from "../../checkers/etcd/record.ts";
import type { RevisionLog } from "../../checkers/etcd/revision-log.ts";
import type { RaftRecords } from "../../checkers/raft/record.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { RunEnd, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { watchRaft } from "../raft/watch.ts";
import { witnessVerdict } from "./checks.ts";
import { coverageOf } from "./coverage.ts";
import type { EtcdContext } from "./settings.ts";

/** `founders`: where members come and go. */
export function watchEtcd(
  control: Control,
  context: EtcdContext,
  options: WatchOptions,
  founders: number | null = null,
): Watch {
  const spares = new Set<string>();
  if (founders !== null) {
    listenTo<EtcdRecords & RaftRecords>(control, {
      "etcd.waiting": ({ host }) => void spares.add(host),
      "raft.state": ({ host }) => void spares.delete(host),
    });
  }
  const watch: Watch = {
    ...watchRaft(control, context, options, founders, (host) => spares.has(host)),
    sometimes: (run) => (context.settings.hasCoverage ? coverageOf(run, control.world.properties.marks.keys()) : {}),
  };
  if (!options.hasMonitors) return watch;
  const ofLog = new EtcdLogMonitor();
  const { monitors } = watchMonitors(control, context.nodes, options, [
    new EtcdReplicasMonitor(),
    new EtcdNamesMonitor(),
    ofLog,
  ]);
  const witness = (): RevisionLog | null => (ofLog.violations.length === 0 ? ofLog.log : null);
  const byWitness = { name: "etcd.witness", verdict: ({ history }: RunEnd) => witnessVerdict(history, ofLog) };
  return { ...watch, monitors: [...(watch.monitors ?? []), ...monitors, byWitness], witness };
}
