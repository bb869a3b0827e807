/** Sets up the monitors of a gateway run, its liveness conditions, and the situations that a campaign should reach. */
import { unsettled } from "../../checkers/gateway/accounting.ts";
import { gatewayMonitors } from "../../checkers/gateway/monitors.ts";
import type { Status } from "../../checkers/gateway/record.ts";
import { type Limits, promisedBy, Traffic } from "../../checkers/gateway/traffic.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Eventually, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";

/**
 * Time allowed for the instances to become idle after healing. A full backlog of calls that all time out takes up to 8
 * s.
 */
const QUIET_US = 12_000_000;

function loggedStatus(control: Control, host: string): Status | null {
  const line = control.world.prints.findLast((print) => print.host === host)?.text ?? "";
  return line.includes('"stopped"') ? (JSON.parse(line) as { readonly details: Status }).details : null;
}

function reached({ boots, store }: Traffic, statuses: ReadonlySet<number>): { readonly [name: string]: boolean } {
  const shows = (test: (status: Status) => boolean): boolean =>
    boots.some(({ status }) => status !== null && test(status));
  const events = boots.flatMap((boot) => boot.events);
  const calls = boots.flatMap((boot) => boot.calls);
  const isRefused = (status: number): boolean =>
    events.some(({ response }) => response?.status === status && promisedBy(response) === null);
  return {
    "gateway.backlog-full": isRefused(429),
    "gateway.authorizer-refused": calls.some(({ answer }) => answer?.status === 403),
    "gateway.authorizer-failed": isRefused(502) || isRefused(504),
    "gateway.change-conflicted": statuses.has(409),
    "gateway.record-malformed": store.versions.some(({ stored, records }) => stored.size > records.size),
    "gateway.sync-call-failed": calls.some(
      ({ isSync, endedUs, answer }) => isSync && endedUs !== null && answer === null,
    ),
    "gateway.delivery-dropped": shows(({ deliveries }) => deliveries.dropped > 0),
    "gateway.system-event-dropped": shows(({ systemDeliveries }) => systemDeliveries.dropped > 0),
    "gateway.call-while-draining": calls.some(({ boot, beganUs }) => beganUs > (boot.signalledUs ?? beganUs)),
    "gateway.drain-gave-up": boots.some(
      ({ hasExited, calls, signalledUs }) =>
        hasExited && calls.some(({ answer, beganUs }) => answer === null && beganUs > signalledUs!),
    ),
  };
}

function reachedByFaults({ boots }: Traffic, statuses: ReadonlySet<number>): { readonly [name: string]: boolean } {
  const caches = boots.flatMap(({ status }) => status?.cache ?? []);
  return {
    "gateway.watch-resumed": caches.some(({ resumes }) => resumes > 0),
    "gateway.watch-compacted": caches.some(({ compactions }) => compactions > 0),
    "gateway.change-unknown": statuses.has(504),
    "gateway.stale-refusal": boots.some(({ events }) =>
      events.some(({ response }) => response?.body.includes("confirm")),
    ),
  };
}

export function watchGateway(
  control: Control,
  instances: readonly string[],
  limits: Limits,
  options: WatchOptions,
): Watch {
  const traffic = new Traffic(limits, (host) => loggedStatus(control, host));
  const { monitors, caches } = gatewayMonitors(traffic);
  const statuses = new Set<number>();
  traffic.hooks.push({ answered: (_, { status }) => void statuses.add(status) });
  const ofAll = (name: string, whyNot: (host: string) => string | null): Eventually => ({
    name,
    withinUs: QUIET_US,
    pending: () => instances.map(whyNot).find((reason) => reason !== null) ?? null,
  });
  return {
    monitors: watchMonitors(control, instances, options, monitors).monitors,
    silently: [
      ofAll("caches-converge", (host) => caches.behind(host)),
      ofAll("settles", (host) => unsettled(traffic, host)),
    ],
    sometimes: () => ({ ...reached(traffic, statuses), ...(limits.isCalm ? {} : reachedByFaults(traffic, statuses)) }),
    counts: () => ({
      revisions: traffic.store.versions.length - 1,
      calls: traffic.boots.reduce((sum, { calls }) => sum + calls.length, 0),
    }),
  };
}
