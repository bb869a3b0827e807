/** The TZ of each boot. The engine has one time zone, so it is changed when the running host has another. */
import type { HostGlobals } from "../../sim/engine.ts";
import { eventHooks } from "../engine/event-hooks.ts";
import { current, setEnterListener } from "../guards/kit.ts";
import { noteRefusal } from "./errors.ts";

const zones = new WeakMap<HostGlobals, string>();
/** Null while no boot of the run has a zone of its own. */
let applied: string | null = null;

/** The zone that a value of TZ names. Null if the engine would have to ask the real machine about it. */
export function timeZoneOf(value: string): string | null {
  if (/^(?:(?:Etc\/)?(?:UTC|GMT))?$/.test(value)) return "UTC";
  try {
    const { timeZone } = new Intl.DateTimeFormat("en-US", { timeZone: value }).resolvedOptions();
    return timeZone === "UTC" || timeZone.includes("/") ? timeZone : null;
  } catch {
    return null;
  }
}

/** For the boot whose event runs now. */
export function setTimeZone(value: string): void {
  const zone = timeZoneOf(value);
  if (zone === null) noteRefusal(`TZ=${value}`, 'the host uses UTC. Name a zone such as "Europe/Paris".');
  const owner = current();
  if (owner === null || (zone ?? "UTC") === (zones.get(owner) ?? "UTC")) return;
  if (applied === null) {
    setEnterListener(apply);
    // The guards put the real variable back.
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
