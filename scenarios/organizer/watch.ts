/**
 * Sets up the organizer's monitor, and checks that devices converge and that no connection drops before the first
 * fault.
 */
import { keyOf, OrganizerMonitor } from "../../checkers/organizer/monitor.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { RunEnd, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { DeviceRecords } from "./device.ts";

const CONVERGED_WITHIN_US = 10_000_000;

export function watchDevices(control: Control, nodes: readonly string[], options: WatchOptions): Watch {
  // A failed fsync does not count as damage: the device sees the error, so it must not lose saved changes.
  const isDamaged = (host: string): boolean =>
    control.host(host).disk.lastingHarm.some(({ kind }) => kind !== "disk-failed-sync");
  const states = new Map<string, DeviceRecords["organizer-state"]>();
  let firstDrop: { readonly timeUs: number; readonly line: string } | null = null;
  listenTo<DeviceRecords>(
    control,
    {
      "organizer-state": (state, { host }) => void states.set(host, state),
      "organizer-dropped": (reason, { host, timeUs }) => {
        firstDrop ??= { timeUs, line: `${host} lost a link before any fault: ${reason}` };
      },
      "host.down": (host) => void states.delete(host),
    },
    nodes,
  );
  const pending = (): string | null => {
    const unsettled = nodes.find((node) => states.get(node)?.isSettled !== true);
    if (unsettled !== undefined) return `${unsettled} is not saved and in sync`;
    return new Set([...states.values()].map(({ have }) => keyOf(have))).size === 1
      ? null
      : "the devices have different changes";
  };
  const steadyLinks = {
    name: "steady-links",
    verdict: ({ faultWindows }: RunEnd) =>
      firstDrop === null || faultWindows.some(({ startUs }) => startUs <= firstDrop!.timeUs)
        ? validVerdict("steady-links", nodes.length)
        : invalidVerdict("steady-links", nodes.length, [firstDrop.line]),
  };
  const { monitors } = watchMonitors(control, nodes, options, [new OrganizerMonitor(isDamaged)]);
  const converged = [{ name: "converged", withinUs: CONVERGED_WITHIN_US, pending }];
  return {
    monitors: options.hasMonitors ? [...monitors, steadyLinks] : monitors,
    silently: converged,
    eventually: converged,
  };
}
