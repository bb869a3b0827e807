/** The UDP ports of one boot. As on Linux, sockets may share a port, and memberships decide which of them hear a group. */
import { type Codec, NetError } from "../../../sim/host.ts";
import { type GroupSocket, type Origin, openWithGroups } from "../../../sim/net/groups.ts";
import { describeText, messageText, plainText } from "../../message-text.ts";
import { addressOf, isBroadcast, isMulticast, isWildcard } from "../addresses.ts";
import type { Boot } from "../boot.ts";

/** Without a source, the datagrams of every sender are accepted. */
export type Membership = {
  readonly group: string;
  readonly isOnLoopback: boolean;
  readonly source: string | undefined;
};

/** A bound socket. */
export type Receiver = {
  readonly address: string;
  /** It has SO_REUSEADDR or SO_REUSEPORT. */
  readonly isShared: boolean;
  /** Only its own host can reach it. */
  readonly isIpv6Only: boolean;
  readonly memberships: Membership[];
  /** A connected socket accepts only its peer. */
  accepts(from: Origin): boolean;
  receive(bytes: Uint8Array, from: Origin): void;
};

type Port = { readonly socket: GroupSocket<Uint8Array>; readonly receivers: Set<Receiver> };

const BYTES: Codec<Uint8Array> = {
  typeOf: () => "udp",
  describe: (bytes) => describeText(plainText(bytes) ?? messageText(bytes)),
  sizeOf: (bytes) => bytes.length,
  encode: (bytes) => bytes,
  decode: (bytes) => bytes,
};

export class UdpPorts {
  readonly #host: Boot["host"];
  readonly #ports: Map<number, Port> = new Map();

  constructor({ host }: Pick<Boot, "host">) {
    this.#host = host;
  }

  /** Throws NetError EADDRINUSE. */
  bind(number: number, receiver: Receiver): GroupSocket<Uint8Array> {
    const port = this.#ports.get(number) ?? this.#open(number);
    for (const { address, isShared, isIpv6Only } of port.receivers) {
      if (isIpv6Only !== receiver.isIpv6Only) continue;
      const overlaps = address === receiver.address || isWildcard(address) || isWildcard(receiver.address);
      if (overlaps && !(isShared && receiver.isShared)) throw new NetError("EADDRINUSE", `UDP port ${number} is bound`);
    }
    port.receivers.add(receiver);
    return port.socket;
  }

  unbind(number: number, receiver: Receiver): void {
    const { socket, receivers } = this.#ports.get(number)!; // open while it has a receiver
    receivers.delete(receiver);
    if (receivers.size > 0) return;
    this.#ports.delete(number);
    socket.close();
  }

  #open(number: number): Port {
    const receivers = new Set<Receiver>();
    const socket = openWithGroups(this.#host.net, {
      port: number,
      codec: BYTES,
      hears: (from) => this.#receiversOf(receivers, from).length > 0,
      onMessage: (bytes, from) => {
        for (const receiver of this.#receiversOf(receivers, from)) receiver.receive(bytes, from);
      },
    });
    this.#ports.set(socket.address.port, { socket, receivers });
    return { socket, receivers };
  }

  #receiversOf(receivers: ReadonlySet<Receiver>, from: Origin): Receiver[] {
    const { group } = from;
    const isLocal = from.host === this.#host.name;
    const willing = [...receivers].filter(
      (each) => each.accepts(from) && (!each.isIpv6Only || (isLocal && group === undefined)),
    );
    if (group !== undefined)
      return willing.filter((each) => (isWildcard(each.address) || each.address === group) && this.#isIn(each, from));
    // Any other datagram goes to one socket: the one bound last to the interface that it came by, or else to any.
    const unicast = willing.filter(({ address }) => !isBroadcast(address) && !isMulticast(address));
    const chosen =
      unicast.findLast(({ address }) => address.startsWith(isLocal ? "127." : "10.")) ??
      unicast.findLast(({ address }) => address === "0.0.0.0") ??
      unicast.at(-1);
    return chosen === undefined ? [] : [chosen];
  }

  /** A socket that has not joined a group hears it if another socket of the host has (IP_MULTICAST_ALL). */
  #isIn(receiver: Receiver, from: Origin): boolean {
    if (isBroadcast(from.group!)) return true;
    const joined = ({ memberships }: Receiver): Membership[] => memberships.filter(({ group }) => group === from.group);
    const own = joined(receiver);
    const deciding =
      own.length > 0 ? own : [...this.#ports.values()].flatMap(({ receivers }) => [...receivers].flatMap(joined));
    return deciding.some(
      ({ isOnLoopback, source }) =>
        (!isOnLoopback || from.host === this.#host.name) && (source === undefined || source === addressOf(from.host)),
    );
  }
}
