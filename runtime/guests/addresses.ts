/** Addresses of simulated hosts: what a guest sees where a real program sees an IP address. */

const NAME = /^([a-z])([1-9]\d{0,4})$/;
const ADDRESS = /^10\.(\d{1,2})\.(\d{1,3})\.(\d{1,3})$/;
const LETTER_BEFORE_A = 96;

/** n1 is 10.14.0.1, c300 is 10.3.1.44; null for a name that no simulated host has. */
export function addressOf(hostName: string): string | null {
  const found = NAME.exec(hostName);
  if (found === null || Number(found[2]) > 65_535) return null;
  const number = Number(found[2]);
  return `10.${found[1]!.charCodeAt(0) - LETTER_BEFORE_A}.${number >> 8}.${number & 255}`;
}

/** The host that has an address; null where none can have it. */
export function hostAt(address: string): string | null {
  const found = ADDRESS.exec(address);
  if (found === null) return null;
  const name = `${String.fromCharCode(LETTER_BEFORE_A + Number(found[1]))}${Number(found[2]) * 256 + Number(found[3])}`;
  return addressOf(name) === address ? name : null;
}

/** Whether the address means this host, to bind or to connect to. */
export function isOwnAddress(address: string, hostName: string): boolean {
  return isLoopback(address) || address === "0.0.0.0" || address === "::" || hostAt(address) === hostName;
}

export function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "::1";
}
