/**
 * The monitor "crdt-names". It checks that no id of an update or request is reused, and that each update comes
 * from a distinct request.
 */
import { nameOf } from "../../checkers/crdt/contents.ts";
import { NameMonitor } from "../../checkers/crdt/name-monitor.ts";
import type { Moment, Monitor } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import { REQUEST_KIND } from "../../systems/crdt-store/client.ts";
import type { CrdtRecords } from "./records.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";

export function watchNames(control: Control, options: WatchOptions): Watch {
  const monitor = new NameMonitor();
  const issuer = ({ host, incarnation }: Moment): string => `boot ${incarnation} of ${host}`;
  const names: Monitor<CrdtRecords> = {
    name: "crdt-names",
    violations: monitor.violations,
    listens: {
      [REQUEST_KIND]: (command, moment) => monitor.given(`request ${command}`, issuer(moment)),
      "crdt-store": (record, moment) => {
        if (record.kind !== "update") return;
        const { actor, sequence } = record.id;
        monitor.used(`request ${record.command}`, issuer(moment));
        monitor.given(`update ${nameOf({ actor, counter: sequence })}`, issuer(moment));
      },
    },
  };
  const { monitors } = watchMonitors(control, [], options, [names]);
  return { monitors };
}
