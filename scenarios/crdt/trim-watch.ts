/**
 * Checks that no update appears at or below a logical time up to which a store has trimmed its history, and that stores
 * which have caught up do trim it.
 */
import type { CrdtSpec } from "../../checkers/crdt/record.ts";
import { TrimMonitor } from "../../checkers/crdt/trim-monitor.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Listeners, Monitor } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import { REPLICA_KIND } from "../../systems/crdt/replication/observation.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Backend } from "../../systems/crdt-store/backend.ts";
import { contentsOf, contentsOfCounts } from "./history.ts";
import type { CrdtRecords } from "./records.ts";
import type { CrdtContext } from "./settings.ts";
import { survivorsOf } from "./survivors.ts";
import { TAP_KIND } from "./tap.ts";

/**
 * Returns the liveness condition "crdt-trimmed": every replica has trimmed its whole history. It requires nothing while
 * a replica stays down, because trimming needs a report from every peer.
 */
export function trimmed(control: Control, context: CrdtContext): Eventually {
  const stores = new Map<string, Backend>();
  listenTo<CrdtRecords>(control, {
    [TAP_KIND]: (record, { host }) => void ("probe" in record && stores.set(host, record.probe)),
  });
  const pending = (): string | null => {
    if (survivorsOf(context).length < context.nodes.length) return null;
    for (const [host, store] of stores) {
      const { timeOf, trimmedAt } = store.service.type.trimming!;
      const [newest, time] = [timeOf(store.stateOf("")), trimmedAt(store.stateOf(""))];
      if (time < newest) return `${host} has updates up to time ${newest}, but has trimmed only up to time ${time}`;
    }
    return null;
  };
  return { name: "crdt-trimmed", withinUs: 5_000_000, pending };
}

/** Returns the monitor "crdt-trimming", unless the type has no logical times by which to trim. */
export function watchTrims(spec: CrdtSpec, control: Control, context: CrdtContext, options: WatchOptions): Watch {
  const { timeOf } = spec;
  if (timeOf === undefined) return {};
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
  return { monitors };
}
