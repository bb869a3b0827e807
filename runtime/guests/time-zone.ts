/**
 * The time zone of each boot. V8 has one zone per process, so it is switched whenever a host with a different zone
 * runs.
 */
import type { HostGlobals } from "../../sim/engine.ts";
import { eventHooks } from "../engine/event-hooks.ts";
import { current, setEnterListener } from "../guards/kit.ts";
import { noteRefusal } from "./errors.ts";

const zones = new WeakMap<HostGlobals, string>();
/** The time zone currently set in the process. Null until a boot of this run chooses a zone other than UTC. */
let applied: string | null = null;

/** Returns the time zone that a value of TZ names, or null if it is invalid or would depend on the real machine. */
export function timeZoneOf(value: string): string | null {
  if (/^(?:(?:Etc\/)?(?:UTC|GMT))?$/.test(value)) return "UTC";
  try {
    const { timeZone } = new Intl.DateTimeFormat("en-US", { timeZone: value }).resolvedOptions();
    return timeZone === "UTC" || timeZone.includes("/") ? timeZone : null;
  } catch {
    return null;
  }
}

/** Sets the current boot's time zone from a value of TZ. An unsupported value is noted, and UTC is used instead. */
export function setTimeZone(value: string): void {
  const zone = timeZoneOf(value);
  if (zone === null) noteRefusal(`TZ=${value}`, 'the host uses UTC. Name a zone such as "Europe/Paris".');
  const owner = current();
  if (owner === null || (zone ?? "UTC") === (zones.get(owner) ?? "UTC")) return;
  if (applied === null) {
    setEnterListener(apply);
    // Only reset this file's state after the run. The determinism guards restore the real TZ variable.
    eventHooks().afterRun.push(() => {
      setEnterListener(null);
      applied = null;
    });
  }
  zones.set(owner, zone ?? "UTC");
  apply(owner);
}

function apply(host: HostGlobals): void {
  const zone = zones.get(host) ?? "UTC";
  if (zone !== applied) process.env["TZ"] = applied = zone;
}
