/**
 * Parses the addresses in a server's command-line flags. The functions throw UsageError for an invalid value. Their
 * parameter `name` is the flag, including its dashes.
 */
import { type Notation, readValue } from "../../../runtime/command/values.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import type { Address } from "../../../sim/host.ts";
import { readAddress } from "../single-port.ts";

export const EVERY_ADDRESS = "0.0.0.0";

/** The syntax of an address flag: "host:port", or a port alone, which means 127.0.0.1. */
export const ADDRESS: Notation<Address> = {
  expected: "a port from 1 to 65535, or host:port with an IPv4 address or a DNS name",
  parse: (text) => readAddress(text.toLowerCase().replace(/^(localhost:)?(?=\d+$)/, "127.0.0.1:")),
};

export function addressOf(name: string, text: string): Address {
  return readValue(name, text, ADDRESS);
}

/** Parses an address that other hosts connect to, which must not be 0.0.0.0. */
export function destinationOf(name: string, text: string): Address {
  const address = addressOf(name, text);
  if (address.host === EVERY_ADDRESS) throw new UsageError(`${name}: ${EVERY_ADDRESS} is not the address of a host.`);
  return address;
}

/** Parses the values of a repeatable flag. Each value is a comma-separated list of destination addresses. */
export function destinationsOf(name: string, values: readonly string[]): Address[] {
  return values.flatMap((value) => value.split(",")).map((text) => destinationOf(name, text.trim()));
}
