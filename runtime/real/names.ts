/** Maps the host names that programs use to real addresses, and the senders of packets back to names. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { lookup } from "node:dns";
import { isIP } from "node:net";
import type { Address } from "../../sim/host.ts";
import { StartError } from "./errors.ts";

/**
 * Where a host is: an IP address or a DNS name. `portOffset` is added to each of its ports, so that several hosts can
 * share one address.
 */
export type Peer = string | { readonly address: string; readonly portOffset?: number };

export type Place = { readonly address: string; readonly portOffset: number };

type Entry = Place & { ip: string | null; lookedUpMs: number };

export const LOOPBACK = "127.0.0.1";
const LOOKUP_EVERY_MS = 10_000;
const LOOKUP_RETRY_MS = 1_000;

export function placeOf(name: string, peer: Peer): Place {
  const { address, portOffset = 0 } = typeof peer === "string" ? { address: peer } : peer;
  const refuse = (text: string): StartError => new StartError("options", `The host ${JSON.stringify(name)} ${text}`);
  if (typeof peer !== "string")
    refuseUnknown(`The peer ${name}`, peer, { names: "address portOffset" }, (text) => new StartError("options", text));
  if (typeof address !== "string" || (isIP(address) === 0 && !/^[\w.-]+$/.test(address)))
    throw refuse(`has the address ${JSON.stringify(address)}. Give an IP address or a DNS name, without a port.`);
  if (!Number.isInteger(portOffset) || Math.abs(portOffset) > 65_535)
    throw refuse(`has the port offset ${portOffset}. Give an integer from -65535 to 65535.`);
  return { address: address === "localhost" ? LOOPBACK : address, portOffset };
}

export class Names {
  /** The program's datagram ports. Among hosts that share an address, the port identifies the sender. */
  readonly datagramPorts: Set<number> = new Set();
  readonly #entries: Map<string, Entry> = new Map();
  /** The names whose entries came from the option `resolve`, not from the list of peers. */
  readonly #resolved: Set<string> = new Set();
  readonly #resolve: ((name: string) => Peer | undefined) | undefined;
  readonly #family: 4 | 6;
  #byIp: Map<string, (readonly [string, Entry])[]> | null = null;

  constructor(family: 4 | 6, resolve?: (name: string) => Peer | undefined) {
    this.#family = family;
    this.#resolve = resolve;
  }

  set(name: string, peer: Peer | null): void {
    this.#byIp = null;
    this.#resolved.delete(name);
    if (peer === null) this.#entries.delete(name);
    else this.#entries.set(name, entryOf(placeOf(name, peer)));
  }

  /** True if `name` is a configured host name, and not merely an address or a name found through `resolve`. */
  isListed(name: string): boolean {
    return this.#entries.has(name) && !this.#resolved.has(name);
  }

  /**
   * Returns the address entry for a host name, or undefined if the name is unknown. An IP address resolves to itself.
   */
  find(name: string): Entry | undefined {
    const known = this.#entries.get(name);
    if (known !== undefined) return known;
    if (isIP(name) !== 0) return { address: name, portOffset: 0, ip: name, lookedUpMs: 0 };
    const peer = this.#resolve?.(name);
    if (peer === undefined) return undefined;
    try {
      this.set(name, peer);
      this.#resolved.add(name);
    } catch {
      // Treat a malformed address as unreachable instead of throwing, because the name may have come from the network.
    }
    return this.#entries.get(name);
  }

  /**
   * Returns the cached IP address of an entry, and refreshes it in the background. Null until its DNS name has been
   * resolved.
   */
  ipOf(entry: Entry): string | null {
    if (entry.ip === entry.address) return entry.ip;
    const nowMs = performance.now();
    if (nowMs - entry.lookedUpMs < (entry.ip === null ? LOOKUP_RETRY_MS : LOOKUP_EVERY_MS)) return entry.ip;
    entry.lookedUpMs = nowMs;
    lookup(entry.address, this.#family, (error, ip) => {
      if (error !== null || ip === entry.ip) return;
      entry.ip = ip;
      this.#byIp = null;
    });
    return entry.ip;
  }

  /** Starts resolving the DNS names of all peers, so that datagrams from those peers are recognized. */
  lookUpAll(): void {
    for (const entry of this.#entries.values()) this.ipOf(entry);
  }

  /**
   * Maps a sender's real address to the address that the program sees and can reply to. An unknown sender is named by
   * its IP address.
   */
  nameOf(address: string, port: number, isDatagram: boolean): Address {
    const ip = address.startsWith("::ffff:") ? address.slice(7) : address;
    const candidates = this.#index().get(ip) ?? [];
    for (const [host, { portOffset }] of candidates) {
      const isOwnPort = isDatagram && this.datagramPorts.has(port - portOffset);
      // Any local process can send from 127.0.0.1, so that address alone identifies no peer.
      if (isOwnPort || (candidates.length === 1 && ip !== LOOPBACK && ip !== "::1"))
        return { host, port: port - portOffset };
    }
    return { host: ip, port };
  }

  #index(): Map<string, (readonly [string, Entry])[]> {
    if (this.#byIp !== null) return this.#byIp;
    this.#byIp = new Map();
    for (const pair of this.#entries) {
      const { ip } = pair[1];
      if (ip !== null) this.#byIp.set(ip, [...(this.#byIp.get(ip) ?? []), pair]);
    }
    return this.#byIp;
  }
}

function entryOf(place: Place): Entry {
  return { ...place, ip: isIP(place.address) === 0 ? null : place.address, lookedUpMs: -LOOKUP_EVERY_MS };
}

/** True for a loopback IP address or "localhost". Other DNS names do not count, as they may resolve to anything. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || (isIP(host) !== 0 && /^(::1$|(::ffff:)?127\.)/i.test(host));
}
