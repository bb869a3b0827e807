/** Attaches the monitor that checks the result of each log entry that a replica of the KV store applies. */
import { KvStoreMonitor } from "../../checkers/kv/store-monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { KvExtension } from "./settings.ts";

export const storeMonitor: KvExtension = {
  isOn: (settings) => !settings["isReplica"],
  start: (control, _context, options) => ({
    watch: () =>
      options.hasMonitors ? { monitors: watchMonitors(control, [], options, [new KvStoreMonitor()]).monitors } : {},
  }),
};
