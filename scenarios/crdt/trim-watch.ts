/** Checks that no update appears at or below a logical time up to which a store has trimmed its history. */
import type { CrdtSpec } from "../../checkers/crdt/record.ts";
import { TrimMonitor } from "../../checkers/crdt/trim-monitor.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Listeners, Monitor } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import { REPLICA_KIND } from "../../systems/crdt/index.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import { contentsOf, contentsOfCounts } from "./history.ts";
import type { CrdtRecords } from "./records.ts";
import type { CrdtContext } from "./settings.ts";

/**
 * Returns `watch` extended by the monitor "crdt-trimming". Returns it unchanged if the type has no logical times by
 * which to trim, or if monitors are off.
 */
export function withTrimMonitor(
  watch: Watch,
  spec: CrdtSpec,
  control: Control,
  context: CrdtContext,
  options: WatchOptions,
): Watch {
  const { timeOf } = spec;
  if (timeOf === undefined || !options.hasMonitors) return watch;
  const monitor = new TrimMonitor();
  const steps: Listeners<CrdtRecords> = {
    [REPLICA_KIND]: ({ host, key, seen, trimmed }) =>
      monitor.observe(host, contentsOfCounts(key, seen), Number(trimmed)),
  };
  const trims: Monitor<CrdtRecords> = {
    name: "crdt-trimming",
    violations: monitor.violations,
    listens: {
      "crdt-store": (record, { host }) => {
        if (record.kind === "read") monitor.observe(host, contentsOf(record.held), Number(record.trimmed));
        if (record.kind !== "update") return;
        const { actor, sequence } = record.id;
        monitor.made(host, { actor, counter: sequence }, timeOf({ told: (record.told ?? null) as PlainJson }));
      },
      // Check every state change only in closely watched runs, because each check encodes the whole state.
      ...(context.settings.isWatchedClosely ? steps : {}),
    },
  };
  const { monitors } = watchMonitors(control, [], options, [trims]);
  return { ...watch, monitors: [...(watch.monitors ?? []), ...monitors] };
}
