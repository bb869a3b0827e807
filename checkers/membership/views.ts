/**
 * Checks every reported state of a node's active and passive views: they are disjoint, within their size limits, free
 * of duplicates, and exclude the node itself.
 */
import type { Listeners, Monitor } from "../monitor.ts";
import type { MembershipRecords, ViewRecord } from "./record.ts";

export type ViewLimits = { readonly activeViewMax: number; readonly passiveViewMax: number };

export type ViewViolation = { readonly host: string; readonly timeUs: number; readonly message: string };

/** Maximum number of violations kept per monitor. Later ones in a broken run add no information. */
export const VIOLATIONS_MAX = 50;

/** Describes a defect in a node's views, or returns null. */
export function viewFault({ host, active, passive }: ViewRecord, limits: ViewLimits): string | null {
  const { activeViewMax, passiveViewMax } = limits;
  if (active.length > activeViewMax) return `${host} has ${active.length} active nodes; the limit is ${activeViewMax}`;
  if (passive.length > passiveViewMax)
    return `${host} has ${passive.length} passive nodes; the limit is ${passiveViewMax}`;
  const isActive = new Set(active);
  const isPassive = new Set(passive);
  if (isActive.has(host) || isPassive.has(host)) return `${host} is in its own view`;
  if (isActive.size < active.length || isPassive.size < passive.length) return `${host} has a node twice in one view`;
  const both = active.find((peer) => isPassive.has(peer));
  return both === undefined ? null : `${host} has ${both} in both views`;
}

export class ViewMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-views";
  readonly listens: Listeners<MembershipRecords> = {
    "membership.view": (record, { timeUs }) => this.observe(timeUs, record),
  };
  readonly violations: ViewViolation[] = [];
  readonly #limits: ViewLimits;

  constructor(limits: ViewLimits) {
    this.#limits = limits;
  }

  observe(timeUs: number, record: ViewRecord): void {
    const message = viewFault(record, this.#limits);
    if (message === null || this.violations.length >= VIOLATIONS_MAX) return;
    this.violations.push({ host: record.host, timeUs, message });
  }
}
