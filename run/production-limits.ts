/**
 * Enforces the limits of the production host, such as the maximum size of a datagram, in a simulated run. A scenario
 * turns this off with `hasProductionLimits: false`.
 */
import type { Control } from "../sim/control.ts";
import { DATAGRAM_BYTES_MAX } from "../sim/host.ts";
import { OVERSIZED_MARK } from "../sim/net/datagrams.ts";

/** The advice in an error about an exceeded production limit. It suits a system that never runs on a real network. */
export const ALLOWING = "hasProductionLimits: false allows that";

export function enforceProductionLimits({ network, world }: Control): void {
  network.limitDatagrams(({ host, type, sizeBytes }) => {
    const property = "datagram-size";
    const details = { type, sizeBytes, sizeBytesMax: DATAGRAM_BYTES_MAX, advice: ALLOWING };
    world.trace("property.violated", host, { property, details });
    world.properties.violate({ property, host, timeUs: world.nowUs, eventIndex: world.eventCount, details });
  });
}

/**
 * Returns a warning if any datagram was too large for production, judging by the mark counts of a run or a campaign.
 */
export function limitWarnings(marks: { readonly [name: string]: number }): string[] {
  const count = marks[OVERSIZED_MARK] ?? 0;
  if (count === 0) return [];
  const what = count === 1 ? "1 datagram" : `${count} datagrams`;
  return [`${what} exceeded ${DATAGRAM_BYTES_MAX} bytes and would be dropped in production (see hasProductionLimits)`];
}
