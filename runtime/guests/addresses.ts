/** Addresses of simulated hosts: what a guest sees where a real program sees an IP address. */
import { hashText } from "../../sim/hash.ts";

const NAME = /^([a-z])([1-9]\d{0,4})$/;
const ADDRESS = /^10\.(\d{1,2})\.(\d{1,3})\.(\d{1,3})$/;
const LETTER_BEFORE_A = 96;
/** Hosts with other names have addresses from 10.128.0.0 on, by a hash of the name. */
const named = new Map<string, string>();

/** Whether the address of a name is computed from its number. Such a name resolves even without a host. */
export function isNumbered(hostName: string): boolean {
  return Number(NAME.exec(hostName)?.[2]) <= 65_535;
}

/** n1 is 10.14.0.1, c300 is 10.3.1.44. */
export function addressOf(hostName: string): string {
  if (!isNumbered(hostName)) {
    const { lo } = hashText(hostName);
    const address = `10.${128 + ((lo >>> 16) & 127)}.${(lo >>> 8) & 255}.${1 + ((lo & 255) % 254)}`;
    named.set(address, hostName);
    return address;
  }
  const found = NAME.exec(hostName)!;
  const number = Number(found[2]);
  return `10.${found[1]!.charCodeAt(0) - LETTER_BEFORE_A}.${number >> 8}.${number & 255}`;
}

/** The host that has an address; null where none can have it. */
export function hostAt(address: string): string | null {
  const found = ADDRESS.exec(address);
  if (found === null) return named.get(address) ?? null;
  const name = `${String.fromCharCode(LETTER_BEFORE_A + Number(found[1]))}${Number(found[2]) * 256 + Number(found[3])}`;
  return isNumbered(name) && addressOf(name) === address ? name : null;
}

/** Whether the address means this host, to bind or to connect to. */
export function isOwnAddress(address: string, hostName: string): boolean {
  return isLoopback(address) || isWildcard(address) || hostAt(address) === hostName;
}

export function isWildcard(address: string): boolean {
  return address === "0.0.0.0" || address === "::";
}

/** All hosts are in the network 10.0.0.0/8. */
export function isBroadcast(address: string): boolean {
  return address === "255.255.255.255" || address === "10.255.255.255";
}

export function isMulticast(address: string): boolean {
  return /^2(?:2[4-9]|3\d)\./.test(address);
}

export function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "::1";
}

/** Where a packet to an address of the own host arrives: a wildcard means loopback. */
export function destinationOf(address: string): string {
  return address === "0.0.0.0" ? "127.0.0.1" : address === "::" ? "::1" : address;
}

/** The address from which a host reaches one of its own, unless the socket is bound to another. */
export function sourceOf(destination: string): string {
  return destination.startsWith("127.") ? "127.0.0.1" : destination;
}

/** Which of the addresses that sockets of a port are bound to gets a packet: the most specific one (ip(7)). */
export function boundTo(addresses: readonly string[], destination: string): string | undefined {
  return [destination, ...(destination === "::1" ? [] : ["0.0.0.0"]), "::"].find((each) => addresses.includes(each));
}
