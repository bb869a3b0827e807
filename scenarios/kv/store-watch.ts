/** Attaches the monitor that checks the result of each log entry that a replica of the KV store applies. */
import { KvStoreMonitor } from "../../checkers/kv/store-monitor.ts";
import type { Control } from "../../sim/control.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";

/** Returns `watch` with the KV store's monitor added, or unchanged if monitors are off. */
export function withStoreMonitor(watch: Watch, control: Control, options: WatchOptions): Watch {
  if (!options.hasMonitors) return watch;
  const monitor = new KvStoreMonitor();
  const { monitors } = watchMonitors(control, [], options, [monitor]);
  return { ...watch, monitors: [...(watch.monitors ?? []), ...monitors] };
}
