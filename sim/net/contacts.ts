/** Collects diagnostics for runs in which programs fail to reach each other. Nothing here changes the simulation. */
import type { Link } from "./link.ts";
import { type NetHost, PORT_DYNAMIC_MIN } from "./net-host.ts";

/**
 * The furthest state that attempts to reach one port have got to. "unheard" means that a datagram found no socket. The
 * other states are for connections.
 */
export type Contact = { readonly from: string; readonly state: (typeof STATES)[number] };

const STATES = ["unheard", "refused", "asked", "answered"] as const;

/**
 * A port that was contacted and never replied. `openPorts` lists the ports that its host has open for the same
 * protocol.
 */
export type Unanswered = Contact & {
  readonly host: string;
  readonly port: number;
  readonly openPorts: readonly number[];
};

/**
 * A connection that the process of `host` still has open, although `peer` has lost it. `port` is the port of the
 * accepting end.
 */
export type HalfOpen = {
  readonly host: string;
  readonly peer: string;
  readonly port: number;
  readonly isConnecting: boolean;
  readonly sinceUs: number;
};

export function noteContact({ from, to }: Pick<Link, "from" | "to">, port: number, state: Contact["state"]): void {
  if (state === "unheard" && port >= PORT_DYNAMIC_MIN) return;
  const before = to.contacts.get(port);
  if (before === undefined || STATES.indexOf(state) > STATES.indexOf(before.state))
    to.contacts.set(port, { from: from.name, state });
}

/**
 * Returns the host's ports that were contacted and never replied. A port that was closed when it was contacted, but is
 * open now, is omitted.
 */
export function unansweredOf(host: NetHost): Unanswered[] {
  return [...host.contacts].flatMap(([port, { from, state }]) => {
    const openPorts = [...(state === "unheard" ? host.datagramPorts : host.listeners).keys()];
    if (state === "answered" || (state !== "asked" && openPorts.includes(port))) return [];
    return { from, state, host: host.name, port, openPorts: openPorts.filter((each) => each < PORT_DYNAMIC_MIN) };
  });
}

export function halfOpenOf(host: NetHost): HalfOpen[] {
  return [...host.endpoints.values()].flatMap(({ state, process, receiveSide, start, aloneSinceUs: sinceUs }) => {
    if (state !== "open" || process === null || receiveSide.hasFin || sinceUs === null) return [];
    const isConnecting = start.state === "syn-sent";
    const port = isConnecting ? start.remotePort : start.localPort;
    return { host: host.name, peer: start.peer.name, port, isConnecting, sinceUs };
  });
}
