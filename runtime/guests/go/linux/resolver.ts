/** Replies to the network queries of Go's package net: DNS queries for names, and netlink requests for interfaces. */
import { current } from "../../../guards/kit.ts";
import { addressOf, hostAt } from "../../addresses.ts";
import { octets } from "./endpoints.ts";
import type { Task } from "./task.ts";

/** Address of the simulated DNS server. It is the one Docker uses, which leaves 127.0.0.1:53 free for the program. */
export const NAME_SERVER = "127.0.0.11";
export const DNS_PORT = 53;

const HEADER_BYTES = 12;
const A = 1;
const PTR = 12;
const AAAA = 28;
const TTL_SECONDS = 60;
const REVERSE = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\.in-addr\.arpa$/;
const NETLINK = {
  done: 3,
  link: 16,
  getLinks: 18,
  address: 20,
  getAddresses: 22,
  getRoutes: 26,
  multipart: 2,
} as const;

/**
 * Returns the response to a DNS query (RFC 1035, section 4.1), or null if it is malformed. Hosts have A and PTR
 * records.
 */
export function respondToDns(task: Task, query: Uint8Array): Uint8Array | null {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (; (query[at] ?? 0) > 0; at += query[at]! + 1)
    labels.push(Buffer.from(query.subarray(at + 1, at + 1 + query[at]!)).toString());
  if (at + 5 > query.length) return null;
  const name = labels.join(".").toLowerCase();
  const type = query[at + 1]! * 256 + query[at + 2]!;
  const isReverse = REVERSE.test(name);
  const target = isReverse ? hostAt(name.replace(REVERSE, "$4.$3.$2.$1")) : name;
  const isKnown = target !== null && current()?.hasHost?.(target) === true;
  if (!isKnown && !isReverse) task.noteUnresolved(name);
  let data: number[] | null = null;
  if (isKnown && type === A && !isReverse) data = octets(addressOf(target));
  else if (isKnown && type === PTR && isReverse) data = [target.length, ...Buffer.from(target), 0];
  else if (isKnown && type !== AAAA) task.decline(`a DNS query of type ${type}`, 0);
  const record =
    data === null ? [] : [0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, TTL_SECONDS, 0, data.length, ...data];
  // The header of an authoritative response, with the code NOERROR or, for an unknown name, NXDOMAIN.
  const header = [query[0]!, query[1]!, 0x85, isKnown ? 0x80 : 0x83, 0, 1, 0, Number(data !== null), 0, 0, 0, 0];
  return Uint8Array.from([...header, ...query.subarray(HEADER_BYTES, at + 5), ...record]);
}

/**
 * Returns the response to a netlink request for links, addresses or routes (rtnetlink(7)), and null for other requests.
 * A host has the interfaces lo and eth0, and no gateway.
 */
export function respondToNetlink(hostName: string, query: Uint8Array): Uint8Array | null {
  if (![NETLINK.getLinks, NETLINK.getAddresses, NETLINK.getRoutes].some((type) => type === query[4])) return null;
  const word = (value: number): number[] => [0, 8, 16, 24].map((shift) => (value >>> shift) & 255);
  const attribute = (type: number, bytes: number[]): number[] =>
    [bytes.length + 4, 0, type, 0].concat(bytes, new Array(-bytes.length & 3).fill(0));
  const message = (type: number, ...body: number[][]): number[] =>
    word(16 + body.flat().length).concat([type, 0, NETLINK.multipart, 0, ...query.subarray(8, 12)], word(0), ...body);
  const own = octets(addressOf(hostName));
  // Both interfaces have the flags UP and RUNNING. lo adds LOOPBACK, and eth0 adds BROADCAST and MULTICAST.
  const interfaces = [
    { name: "lo", ip: [127, 0, 0, 1], flags: 0x49, mtu: 65_536, hardware: [0, 0, 0, 0, 0, 0] },
    { name: "eth0", ip: own, flags: 0x1043, mtu: 1500, hardware: [2, 0x42, ...own] },
  ];
  const messages = interfaces.flatMap(({ name, ip, flags, mtu, hardware }, i) => {
    if (query[4] === NETLINK.getRoutes) return [];
    if (query[4] === NETLINK.getAddresses) return message(NETLINK.address, [2, 8, 0, 0], word(i + 1), attribute(1, ip));
    const attributes = [attribute(3, [...Buffer.from(name), 0]), attribute(4, word(mtu)), attribute(1, hardware)];
    return message(NETLINK.link, [0, 0, 1, 0], word(i + 1), word(flags), word(0), ...attributes);
  });
  return Uint8Array.from([...messages, ...message(NETLINK.done, word(0))]);
}
