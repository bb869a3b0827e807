/** Maps the names of simulated hosts to the IP addresses that guest programs see, and classifies those addresses. */
import { hashText } from "../../sim/hash.ts";

const NAME = /^([a-z])([1-9]\d{0,4})$/;
const ADDRESS = /^10\.(\d{1,2})\.(\d{1,3})\.(\d{1,3})$/;
const LETTER_BEFORE_A = 96;
/** Host names by address, for names other than a letter and a number. Their addresses are hashes in 10.128.0.0/9. */
const named = new Map<string, string>();

/** True if the name is a letter and a number up to 65,535, like n1. Such a name resolves even if no host has it. */
export function isNumbered(hostName: string): boolean {
  return Number(NAME.exec(hostName)?.[2]) <= 65_535;
}

/**
 * Returns the name of the scenario's host from which a child process or thread descends. For example, the result is
 * "n1" for the child "n1.1002", and also for "n1" itself.
 */
export function rootOf(hostName: string): string {
  return hostName.replace(/\.\d{4,}(?:\.t\d+)?$/, "");
}

/** Returns a host's IP address. For example, n1 is 10.14.0.1 and c300 is 10.3.1.44. */
export function addressOf(given: string): string {
  const hostName = rootOf(given);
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

/** Returns the host name that an IP address stands for, or null if the address maps to no name. */
export function hostAt(address: string): string | null {
  const found = ADDRESS.exec(address);
  if (found === null) return named.get(address) ?? null;
  const name = `${String.fromCharCode(LETTER_BEFORE_A + Number(found[1]))}${Number(found[2]) * 256 + Number(found[3])}`;
  return isNumbered(name) && addressOf(name) === address ? name : null;
}

/** True if the address refers to this host in a bind or connect: loopback, a wildcard, or the host's own address. */
export function isOwnAddress(address: string, hostName: string): boolean {
  return isLoopback(address) || isWildcard(address) || hostAt(address) === rootOf(hostName);
}

export function isWildcard(address: string): boolean {
  return address === "0.0.0.0" || address === "::";
}

/** True for the limited broadcast address and for that of 10.0.0.0/8, the network that contains all hosts. */
export function isBroadcast(address: string): boolean {
  return address === "255.255.255.255" || address === "10.255.255.255";
}

export function isMulticast(address: string): boolean {
  return /^2(?:2[4-9]|3\d)\./.test(address);
}

export function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "::1";
}

/** Returns the address at which a packet sent within a host arrives. A wildcard destination means loopback. */
export function destinationOf(address: string): string {
  return address === "0.0.0.0" ? "127.0.0.1" : address === "::" ? "::1" : address;
}

/**
 * Returns the source address of a packet sent within a host, if the sending socket is not bound to a specific address.
 */
export function sourceOf(destination: string): string {
  return destination.startsWith("127.") ? "127.0.0.1" : destination;
}

/**
 * Returns which of a port's bound addresses receives a packet: the most specific match (ip(7)), or undefined if none.
 */
export function boundTo(addresses: readonly string[], destination: string): string | undefined {
  return [destination, ...(destination === "::1" ? [] : ["0.0.0.0"]), "::"].find((each) => addresses.includes(each));
}
