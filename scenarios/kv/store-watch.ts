/**
 * Watches what the replicas of the store answer to the entries of their log, besides what is watched of the Raft group.
 */
import { KvStoreMonitor } from "../../checkers/kv/store-monitor.ts";
import type { Control } from "../../sim/control.ts";
import type { SessionLimits } from "../../systems/kv/sessions.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";

/** `watch`, and the monitor of the store. */
export function withStoreMonitor(watch: Watch, control: Control, limits: SessionLimits, options: WatchOptions): Watch {
  if (!options.hasMonitors) return watch;
  const monitor = new KvStoreMonitor(limits);
  const { monitors } = watchMonitors(control, [], options, [monitor]);
  return { ...watch, monitors: [...(watch.monitors ?? []), ...monitors] };
}
