/**
 * Datagram sockets of Go programs: UDP, on the same port table as for Node guests, and netlink, served by the kernel.
 */
import { DATAGRAM_BYTES_MAX, NetError } from "../../../../sim/host.ts";
import type { GroupSocket, Origin } from "../../../../sim/net/groups.ts";
import { addressOf, hostAt, isBroadcast, isLoopback, isMulticast, isOwnAddress, isWildcard } from "../../addresses.ts";
import type { Receiver, UdpPorts } from "../../bindings/udp-ports.ts";
import { ERRNO, errnoOf } from "./abi.ts";
import {
  type Endpoint,
  OPTION,
  type Receiving,
  route,
  type SocketOptions,
  sourceFor,
  type Transport,
  UNBOUND,
} from "./endpoints.ts";
import type { Span } from "./memory.ts";
import { respondToDns, respondToNetlink, DNS_PORT, NAME_SERVER } from "./resolver.ts";
import { Readiness, type Task } from "./task.ts";

/** Bytes that Linux counts against a socket's receive buffer for each datagram, in addition to its payload. */
const OVERHEAD_BYTES = 768;

const isGroup = (ip: string): boolean => isBroadcast(ip) || isMulticast(ip);
const isNameServer = ({ name, port }: Endpoint): boolean => name === NAME_SERVER && port === DNS_PORT;

/** A queue of the received datagrams that a socket has not read yet. */
class Inbox {
  readonly readiness: Readiness = new Readiness(
    () => this.#datagrams.length > 0,
    () => true,
  );
  chargedBytes = 0;
  readonly #datagrams: (readonly [Uint8Array, Endpoint])[] = [];

  add(bytes: Uint8Array, sender: Endpoint): void {
    this.chargedBytes += bytes.length + OVERHEAD_BYTES;
    this.#datagrams.push([bytes, sender]);
    this.readiness.changed();
  }

  take(task: Task, into: readonly Span[], { from, isPeeking }: Receiving = {}): number {
    const [bytes, sender] = (isPeeking ? this.#datagrams[0] : this.#datagrams.shift()) ?? [];
    if (bytes === undefined) return ERRNO.EAGAIN;
    if (!isPeeking) this.chargedBytes -= bytes.length + OVERHEAD_BYTES;
    const count = task.memory.scatter(into, bytes);
    from?.(sender!, count < bytes.length);
    return count;
  }
}

export function netlinkSocket(task: Task): Transport {
  const inbox = new Inbox();
  return {
    ...{ readiness: inbox.readiness, local: () => UNBOUND, peer: () => null },
    ...{ bind: () => 0, connect: () => 0, close: () => 0 },
    receive: (into, how) => inbox.take(task, into, how),
    send: (bytes) => {
      const response = respondToNetlink(task.host.name, bytes);
      if (response === null) return task.decline(`a netlink request of type ${bytes[4]}`, ERRNO.ENOTSUP);
      inbox.add(response, UNBOUND);
      return bytes.length;
    },
  };
}

export class UdpSocket implements Transport {
  readonly #inbox = new Inbox();
  readonly readiness: Readiness = this.#inbox.readiness;
  readonly #task: Task;
  readonly #ports: UdpPorts;
  readonly #options: SocketOptions;
  readonly #memberships: Receiver["memberships"] = [];
  #bound: { readonly receiver: Receiver; readonly socket: GroupSocket<Uint8Array> } | null = null;
  #peer: (Endpoint & { readonly host: string | null }) | null = null;

  constructor(task: Task, ports: UdpPorts, options: SocketOptions) {
    this.#task = task;
    this.#ports = ports;
    this.#options = options;
  }

  local(): Endpoint {
    const name = this.#bound?.receiver.address ?? UNBOUND.name;
    const port = this.#bound?.socket.address.port ?? 0;
    return { name: this.#peer !== null && isWildcard(name) ? sourceFor(this.#task, this.#peer.name) : name, port };
  }

  peer(): Endpoint | null {
    return this.#peer;
  }

  bind({ name, port }: Endpoint): number {
    if (this.#bound !== null) return ERRNO.EINVAL;
    if (!isOwnAddress(name, this.#task.host.name) && !isGroup(name)) return ERRNO.EADDRNOTAVAIL;
    const receiver: Receiver = {
      address: name,
      isShared: Boolean(this.#options.get(OPTION.reuseAddress) || this.#options.get(OPTION.reusePort)),
      isIpv6Only: name === "::1" || (name === "::" && Boolean(this.#options.get(OPTION.ipv6Only))),
      memberships: this.#memberships,
      accepts: (from) =>
        (!isLoopback(name) || from.host === this.#task.host.name) &&
        (this.#peer === null || (this.#peer.port === from.port && this.#peer.host === from.host)),
      receive: (bytes, from, source) => this.#arrive(bytes, from, source),
    };
    try {
      this.#bound = { receiver, socket: this.#ports.bind(port, receiver) };
    } catch (error) {
      if (error instanceof NetError) return errnoOf(error.code);
      throw error;
    }
    return 0;
  }

  connect(to: Endpoint): number {
    if (to.name.includes(":") && !isOwnAddress(to.name, this.#task.host.name)) return ERRNO.ENETUNREACH;
    // Do not report an unknown host until a send. Programs often connect to a public address only to learn their own
    // address.
    this.#peer = { ...to, host: isOwnAddress(to.name, this.#task.host.name) ? this.#task.host.name : hostAt(to.name) };
    return this.#bound === null && !isNameServer(to) ? this.bind(UNBOUND) : 0;
  }

  receive(into: readonly Span[], how?: Receiving): number {
    return this.#inbox.take(this.#task, into, how);
  }

  send(bytes: Uint8Array, given: Endpoint | null): number {
    const to = given ?? this.#peer;
    if (to === null) return ERRNO.EDESTADDRREQ;
    if (bytes.length > DATAGRAM_BYTES_MAX) return ERRNO.EMSGSIZE;
    if (isBroadcast(to.name) && !this.#options.get(OPTION.broadcast)) return ERRNO.EACCES;
    if (isNameServer(to)) {
      const response = respondToDns(this.#task, bytes);
      if (response !== null) this.#inbox.add(response, to);
      return bytes.length;
    }
    const error = this.#bound === null ? this.bind(UNBOUND) : 0;
    if (this.#bound === null) return error;
    const reaches = (name: string): boolean =>
      isBroadcast(to.name) ||
      this.#options.get(name === this.#task.host.name ? OPTION.multicastLoop : OPTION.multicastHops) !== 0;
    const host = isGroup(to.name) ? null : route(this.#task, to.name);
    if (host === this.#task.host.name) this.#ports.addressLocally(bytes, this.#bound.receiver.address, to.name);
    if (isGroup(to.name)) this.#bound.socket.sendToGroup({ group: to.name, port: to.port, reaches }, bytes);
    else if (host !== null) this.#bound.socket.send({ host, port: to.port }, bytes);
    return bytes.length;
  }

  configure(option: number, address: number): number {
    if (option !== OPTION.join && option !== OPTION.leave) return 0;
    const group = this.#task.memory.bytes(address, 4).join(".");
    const at = this.#memberships.findIndex((each) => each.group === group);
    if (!isMulticast(group)) return ERRNO.EINVAL;
    if (option === OPTION.leave) return at >= 0 && this.#memberships.splice(at, 1) ? 0 : ERRNO.EADDRNOTAVAIL;
    // Joining a group again is not an error, because a program may join once for each interface.
    if (at < 0) this.#memberships.push({ group, isOnLoopback: false, source: undefined });
    return 0;
  }

  close(): number {
    if (this.#bound !== null) this.#ports.unbind(this.#bound.socket.address.port, this.#bound.receiver);
    return 0;
  }

  #arrive(bytes: Uint8Array, { host, port, group }: Origin, source?: string): void {
    const { host: own } = this.#task;
    if (this.#inbox.chargedBytes >= this.#options.get(OPTION.receiveBuffer)!) {
      own.log(`UDP port ${this.local().port} dropped a datagram: its receive buffer is full`);
      return;
    }
    const name = host === own.name && group === undefined ? sourceFor(this.#task, this.local().name) : addressOf(host);
    this.#inbox.add(bytes, this.#peer ?? { name: source ?? name, port });
  }
}
