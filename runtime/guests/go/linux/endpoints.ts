/**
 * The interface shared by all kinds of sockets of a Go program, and conversion of addresses to and from `struct
 * sockaddr`.
 */
import { current } from "../../../guards/kit.ts";
import { addressOf, hostAt, isLoopback, isOwnAddress, isWildcard } from "../../addresses.ts";
import { FAMILY } from "./abi.ts";
import type { Memory, Span } from "./memory.ts";
import type { Resource, Task } from "./task.ts";

/**
 * A socket address. `name` is an IPv4 address, "::", "::1", or a Unix socket's path, which starts with "@" if abstract.
 */
export type Endpoint = { readonly name: string; readonly port: number };

/** The values of a socket's options, keyed by level * 1000 + option name, as in OPTION. */
export type SocketOptions = Map<number, number>;

export type Receiving = {
  /** Called with the sender of a received datagram, and with whether the datagram was truncated. */
  readonly from?: (sender: Endpoint, isCut: boolean) => void;
  /** If true, the data is not consumed, and the next call receives it again (MSG_PEEK). */
  readonly isPeeking?: boolean;
};

/**
 * The protocol behind a socket. Methods return the system call's result. If a method is absent, its call fails with
 * ENOTSUP.
 */
export type Transport = Pick<Resource, "close"> & {
  readonly readiness: NonNullable<Resource["readiness"]>;
  local(): Endpoint;
  peer(): Endpoint | null;
  bind(to: Endpoint): number;
  connect(to: Endpoint): number;
  receive(into: readonly Span[], how?: Receiving): number;
  send(bytes: Uint8Array, to: Endpoint | null): number;
  listen?(backlog: number): number;
  accept?(options: SocketOptions): Transport | number;
  shutdown?(ends: { readonly reading: boolean; readonly writing: boolean }): number;
  /** Returns and clears the socket's pending error (SO_ERROR), as a negative errno. */
  takeError?(): number;
  /** Called after a socket option was set. `address` points to the option's value in Go's memory. */
  configure?(option: number, address: number): number;
};

export const optionKey = (level: number, name: number): number => level * 1000 + name;

// biome-ignore format: a table
export const OPTION = {
  reuseAddress: 1002, type: 1003, error: 1004, broadcast: 1006, sendBuffer: 1007, receiveBuffer: 1008,
  keepAlive: 1009, linger: 1013, reusePort: 1015, isListening: 1030, protocol: 1038, family: 1039,
  noDelay: 6001, keepIdle: 6004, keepInterval: 6005, keepCount: 6006, quickAck: 6012, userTimeout: 6018,
  typeOfService: 1, hops: 2, packetInfo: 8, multicastInterface: 32, multicastHops: 33, multicastLoop: 34,
  join: 35, leave: 36, ipv6Only: 41_026, ipv6PacketInfo: 41_049, trafficClass: 41_067,
} as const;

export const UNBOUND: Endpoint = { name: "0.0.0.0", port: 0 };

export const octets = (ip: string): number[] => ip.split(".").map(Number);

const IPV4_IN_IPV6 = "00000000000000000000ffff";
const IPV6_NAMES = { "::": "0".repeat(32), "::1": `${"0".repeat(31)}1` };

export function loadEndpoint(memory: Memory, [address, length]: Span): Endpoint {
  const bytes = Buffer.from(memory.bytes(address, length));
  const family = length < 2 ? 0 : bytes.readUInt16LE(0);
  if (family === FAMILY.unix)
    return { name: bytes.toString("utf8", 2).replace(/^\0/, "@").replace(/\0.*/s, ""), port: 0 };
  if (family === FAMILY.ipv4) return { name: bytes.subarray(4, 8).join("."), port: bytes.readUInt16BE(2) };
  if (family !== FAMILY.ipv6) return UNBOUND;
  const hex = bytes.toString("hex", 8, 24);
  const other = Object.entries(IPV6_NAMES).find(([, known]) => known === hex)?.[0] ?? hex.replace(/.{4}(?!$)/g, "$&:");
  return { name: hex.startsWith(IPV4_IN_IPV6) ? bytes.subarray(20, 24).join(".") : other, port: bytes.readUInt16BE(2) };
}

/**
 * Writes a `struct sockaddr` to `address`, unless that is 0. `lengthAt` points to the buffer's size, and receives the
 * length.
 */
export function storeEndpoint(memory: Memory, [address, lengthAt]: Span, family: number, endpoint: Endpoint): number {
  if (address === 0) return 0;
  const bytes = encode(family, endpoint);
  bytes.writeUInt16LE(family);
  memory.scatter([[address, memory.int32(lengthAt)]], bytes);
  memory.setInt32(lengthAt, bytes.length);
  return 0;
}

function encode(family: number, { name, port }: Endpoint): Buffer {
  if (family === FAMILY.netlink) return Buffer.alloc(12);
  if (family === FAMILY.unix) return Buffer.from(name.startsWith("@") ? `..\0${name.slice(1)}` : `..${name}\0`);
  const bytes = Buffer.alloc(family === FAMILY.ipv4 ? 16 : 28);
  bytes.writeUInt16BE(port, 2);
  if (isWildcard(name)) return bytes;
  const ipv4 = octets(name === "::1" ? "127.0.0.1" : name);
  if (family === FAMILY.ipv4) bytes.set(ipv4, 4);
  else if (name === "::1") bytes[23] = 1;
  else bytes.set([0xff, 0xff, ...ipv4], 18);
  return bytes;
}

/**
 * Returns the host that has this IP address. If there is none, returns null and records a note for a run that does not
 * pass.
 */
export function route(task: Task, ip: string): string | null {
  const target = isOwnAddress(ip, task.host.name) ? task.host.name : hostAt(ip);
  if (target !== null && current()?.hasHost?.(target) !== false) return target;
  task.noteUnresolved(ip);
  return null;
}

/** Returns the source address that this host uses to reach `ip`. */
export function sourceFor(task: Task, ip: string): string {
  if (ip === "::1") return ip;
  return isLoopback(ip) || isWildcard(ip) ? "127.0.0.1" : addressOf(task.host.name);
}
