/** A correct client without a timeout waits forever if its request or reply is lost, and nothing tells its host. */
import type { Control } from "../../sim/control.ts";
import { HALF_OPEN_US_MIN } from "../verdict/connections.ts";

/**
 * Whether a call that has been open since this time may have been lost. A loss anywhere counts, because a call
 * may pass through several hosts, or wait for a lock that the victim holds.
 */
export function mayBeLost({ network, hosts, nowUs }: Control, startUs: number): boolean {
  return (
    network.datagramLostUs >= startUs ||
    hosts.some(({ isHeldDown, crashes }) => isHeldDown || crashes.isRefusing(nowUs)) ||
    network.hasSilencedConnection ||
    network.halfOpenConnections().some(({ sinceUs }) => nowUs - sinceUs >= HALF_OPEN_US_MIN)
  );
}
