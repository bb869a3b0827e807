/** Computes the time spans of each host's role, and of the times that it was down or paused, for the HTML page. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { STATUS_AFTER } from "./host-states.ts";
import type { PageRole } from "./page-data.ts";

/** Returns the time spans of the roles that hosts reported in the `role` field of their observations. */
export function rolesOf(trace: readonly TraceRecord[], hosts: readonly string[], endUs: number): readonly PageRole[] {
  return spansOf(trace, hosts, endUs, ({ action, data }) => {
    if (action === "host.kill" || action === "host.power-loss") return null;
    const role = action === "host.observe" ? data?.["role"] : undefined;
    return typeof role === "string" ? role : undefined;
  });
}

export function awayOf(trace: readonly TraceRecord[], hosts: readonly string[], endUs: number): readonly PageRole[] {
  return spansOf(trace, hosts, endUs, ({ action }) => {
    const status = STATUS_AFTER.get(action);
    return status === "up" ? null : status;
  });
}

/**
 * Builds role spans from a trace. `roleAfter` returns the host's role from a record on: null for no role, or undefined
 * if it is unchanged.
 */
function spansOf(
  trace: readonly TraceRecord[],
  hosts: readonly string[],
  endUs: number,
  roleAfter: (record: TraceRecord) => string | null | undefined,
): readonly PageRole[] {
  const spans: PageRole[] = [];
  const places = new Map(hosts.map((name, host) => [name, host]));
  const current = new Map<string, { readonly role: string; readonly fromUs: number }>();
  const leave = (host: string, toUs: number): void => {
    const last = current.get(host);
    current.delete(host);
    if (last !== undefined && toUs > last.fromUs) spans.push({ host: places.get(host)!, ...last, toUs });
  };
  for (const record of trace) {
    const { host, timeUs } = record;
    if (host === null) continue;
    const role = roleAfter(record);
    if (role === undefined || role === current.get(host)?.role) continue;
    leave(host, timeUs);
    if (role !== null) current.set(host, { role, fromUs: timeUs });
  }
  for (const host of [...current.keys()]) leave(host, endUs);
  return spans;
}
