/**
 * Who had which role when, as hosts observe it of themselves: the field `role` of any observation, and `term` where it
 * has one.
 */
import type { TraceRecord } from "../../../sim/trace.ts";

export type Lead = {
  /** Index of the record with which it began. */
  readonly at: number;
  readonly host: string;
  readonly term: number | null;
};

/** Who began to lead when: the role "leader", which a boot ends. */
export function leadsIn(trace: readonly TraceRecord[]): readonly Lead[] {
  const roles = new Map<string, unknown>();
  const terms = new Map<string, number>();
  const leads: Lead[] = [];
  for (const [at, { action, host, data }] of trace.entries()) {
    if (host === null) continue;
    if (action === "host.boot") roles.delete(host);
    if (action !== "host.observe") continue;
    const { role = roles.get(host), term } = data!; // every observation has data
    if (typeof term === "number") terms.set(host, term);
    if (role === "leader" && roles.get(host) !== role) leads.push({ at, host, term: terms.get(host) ?? null });
    roles.set(host, role);
  }
  return leads;
}
