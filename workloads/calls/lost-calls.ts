/**
 * Decides whether an open call may have been lost. A correct client without a timeout waits forever if its request or
 * reply is lost and its host is not notified.
 */
import type { Control } from "../../sim/control.ts";
import { HALF_OPEN_US_MIN } from "../../run/verdict/connections.ts";

/**
 * True if the request or reply of a call that has been open since `startUs` may have been lost. A loss on any host
 * counts, because the call may pass through several hosts, or wait for a lock that another lost call holds.
 */
export function mayBeLost({ network, hosts, nowUs }: Control, startUs: number): boolean {
  return (
    network.datagramLostUs >= startUs ||
    hosts.some(({ isHeldDown, crashes }) => isHeldDown || crashes.isRefusing(nowUs)) ||
    network.hasSilencedConnection ||
    network.halfOpenConnections().some(({ sinceUs }) => nowUs - sinceUs >= HALF_OPEN_US_MIN)
  );
}
