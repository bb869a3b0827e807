/** Sets up the monitors and liveness conditions for the etcd store and its Raft group. */
import { EtcdAnswersMonitor } from "../../checkers/etcd/answers-monitor.ts";
import { EtcdClientsMonitor } from "../../checkers/etcd/clients-monitor.ts";
import { EtcdCommandsMonitor } from "../../checkers/etcd/commands-monitor.ts";
import { GroupView } from "../../checkers/etcd/group.ts";
import { EtcdLeaseClockMonitor, isCorrupt } from "../../checkers/etcd/lease-clock-monitor.ts";
import { EtcdLogMonitor } from "../../checkers/etcd/log-monitor.ts";
import { EtcdNamesMonitor } from "../../checkers/etcd/names-monitor.ts";
import { EtcdReplicasMonitor } from "../../checkers/etcd/replicas-monitor.ts";
import type { EtcdRecords } from "../../checkers/etcd/record.ts";
import { EtcdRequestedMonitor } from "../../checkers/etcd/requested-monitor.ts";
import type { RevisionLog } from "../../checkers/etcd/revision-log.ts";
import { EtcdStreamsMonitor } from "../../checkers/etcd/streams-monitor.ts";
import type { Monitor } from "../../checkers/monitor.ts";
import type { RaftRecords } from "../../checkers/raft/record.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, RunEnd, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { foundingOf, type NamedPeer } from "../../systems/etcd/open/founding.ts";
import { watchRaft } from "../raft/watch.ts";
import { witnessVerdict } from "./checks.ts";
import { coverageOf } from "./coverage.ts";
import { clientLimitsOf, limitsOf, peersOf, serverSettings } from "./options-of.ts";
import type { EtcdContext } from "./settings.ts";
import { EtcdStoredMonitor } from "./stored-monitor.ts";
import { mergeWatches } from "../../run/merge-watches.ts";

/**
 * Time allowed for abandoned leases to expire. It covers an election, the new leader's restart of the lease timers, and
 * slow commits.
 */
const EXPIRED_US_MAX = 20_000_000;
/** A run waits only for the expiry of leases whose time to live is at most this many seconds. */
const AWAITED_TTL_MAX = 1;

/**
 * Creates the monitors of an etcd run. In a run with membership changes, `founders` is the number of initial members,
 * and otherwise null. The monitors of client requests are added only with `hasFixedUrls`, because they assume that no
 * member's URLs change.
 */
export function watchEtcd(
  control: Control,
  context: EtcdContext,
  options: WatchOptions,
  founders: number | null = null,
  hasFixedUrls: boolean = true,
): Watch {
  const spares = new Set<string>();
  if (founders !== null) {
    listenTo<EtcdRecords & RaftRecords>(control, {
      "etcd.waiting": ({ host }) => void spares.add(host),
      "raft.state": ({ host }) => void spares.delete(host),
    });
  }
  const ofRaft = watchRaft(control, context, options, founders, (host) => spares.has(host));
  const peers = peersOf(context).slice(0, founders ?? undefined);
  const ofLog = new EtcdLogMonitor();
  const store = new EtcdCommandsMonitor(ofLog, serverSettings(context.settings).ttlMin);
  // Create the monitors of requests only if enabled. The log and store models run even without monitors, because they
  // determine how long the run waits for leases to expire.
  const ofCalls = options.hasMonitors && hasFixedUrls ? monitorsOfCalls(control, context, store, peers) : [];
  const isStoreRead = options.hasMonitors && context.settings.hasStoreChecks && context.settings.isOnDisk;
  const ofDisks = isStoreRead ? [new EtcdStoredMonitor(control, foundingOf(peers, "").firstState)] : [];
  const all = options.hasMonitors
    ? [new EtcdReplicasMonitor(), new EtcdNamesMonitor(), ofLog, store, ...ofCalls, ...ofDisks]
    : [ofLog, store];
  const { monitors } = watchMonitors<EtcdRecords & RaftRecords>(control, context.nodes, options, all);
  const watch = mergeWatches(ofRaft, {
    silently: [leasesExpire(store)],
    sometimes: (run) => (context.settings.hasCoverage ? coverageOf(run, control.world.properties.marks.keys()) : {}),
  });
  if (!options.hasMonitors) return watch;
  const witness = (): RevisionLog | null => (ofLog.violations.length === 0 ? ofLog.log : null);
  const byWitness = { name: "etcd.witness", verdict: ({ history }: RunEnd) => witnessVerdict(history, ofLog) };
  return mergeWatches(watch, { monitors: [...monitors, byWitness], witness });
}

function monitorsOfCalls(
  control: Control,
  context: EtcdContext,
  store: EtcdCommandsMonitor,
  founders: readonly NamedPeer[],
): Monitor<EtcdRecords & RaftRecords>[] {
  const limits = limitsOf(context, founders);
  const group = new GroupView((host) => control.quarantined.has(host));
  listenTo(control, group.listens, context.nodes);
  return [
    new EtcdRequestedMonitor(limits),
    new EtcdLeaseClockMonitor(store, group, limits),
    new EtcdAnswersMonitor(store, group, limits),
    new EtcdStreamsMonitor(store, group, limits),
    new EtcdClientsMonitor(clientLimitsOf(context)),
  ];
}

/** The liveness condition that leases that no client renews expire, even if the leader receives no requests. */
function leasesExpire(store: EtcdCommandsMonitor): Eventually {
  const pending = (): string | null => {
    const { alarms, leases } = store.last;
    if (!store.isSound || isCorrupt(alarms)) return null;
    const [id] = [...leases].find(([, { ttl }]) => ttl <= AWAITED_TTL_MAX) ?? [];
    return id === undefined ? null : `lease ${id} has not expired`;
  };
  return { name: "leases-expire", withinUs: EXPIRED_US_MAX, pending };
}
