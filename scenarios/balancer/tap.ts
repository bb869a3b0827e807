/**
 * Observes a balancer from outside: the packets at its socket, its polls of tasks, and its writes to the replicated
 * map. The monitors then see the balancer's inputs, and not only what it reports.
 */
import type {
  DatagramRecord,
  MapWriteRecord,
  MapWrittenRecord,
  Origin,
  PollRecord,
} from "../../checkers/balancer/record.ts";
import { hostOf, memoized } from "../../checkers/balancer/texts.ts";
import type { Address, Codec, DatagramOptions, DatagramSocket, Host } from "../../sim/host.ts";
import { type Balancer, type BalancerParts, startBalancer } from "../../systems/balancer/balancer.ts";
import type { KvUpdate, MembershipKv } from "../../systems/membership/membership.ts";

/** The prefix of the virtual IPs' keys in the replicated map. Nodes of different versions must agree on it. */
export const KEY_PREFIX = "vip/";
export const FIELD = "backends";

type Fields = DatagramRecord["packet"];

/**
 * Starts a balancer with its inputs and outputs observed. Until `faultyUs` of the cluster's first boot, `buggify` makes
 * the replicated map refuse some writes and lose some notifications.
 */
export function startTapped(host: Host, parts: BalancerParts, faultyUs: number): void {
  const { kv, routes } = parts.membership;
  const recordOf = pollRecorder(host, kv);
  const poll: BalancerParts["tasks"]["poll"] = async () => {
    let isAnswered = false;
    try {
      const tasks = await parts.tasks.poll();
      isAnswered = true;
      return tasks;
    } finally {
      host.observe("balancer.poll", () => recordOf(balancer, isAnswered));
    }
  };
  const membership = { routes, kv: tapMap(host, kv, faultyUs) };
  const balancer = startBalancer(withCheckedPackets(withObservedPackets(host)), {
    ...parts,
    membership,
    tasks: { poll },
  });
}

export function observeWrite(host: Host, key: string, updates: readonly KvUpdate[], isForeign: boolean): void {
  const members = (kind: "add" | "remove"): string[] =>
    updates.flatMap((update) => (update.kind === kind ? update.members : []));
  const vip = key.slice(KEY_PREFIX.length);
  host.observe(
    "balancer.write",
    (): MapWriteRecord => ({ ...originOf(host), vip, added: members("add"), removed: members("remove"), isForeign }),
  );
}

/**
 * Wraps a host to check the codec on the first packet of each type that it sends or receives: the packet must have its
 * stated size and survive a round trip. The simulated network would otherwise encode a packet only to corrupt it.
 */
export function withCheckedPackets(host: Host): Host {
  const checked = new Set<unknown>();
  const check: PacketListener = (_peer, packet, codec) => {
    if (checked.has(packet["type"])) return;
    checked.add(packet["type"]);
    checkPacket(host, packet, codec);
  };
  return withSockets(host, { received: check, sent: check });
}

function checkPacket(host: Host, packet: Fields, codec: Codec<Fields>): void {
  const bytes = codec.encode(packet);
  const decoded = codec.decode(bytes);
  const isSame = Object.keys({ ...packet, ...decoded }).every((field) => decoded[field] === packet[field]);
  const isDescribed = codec.sizeOf?.(packet) === bytes.length && codec.typeOf(packet) === packet["type"];
  host.always(isSame && isDescribed, "balancer-packets-round-trip", () => ({
    about: "the decoded packet",
    actual: decoded,
    expected: packet,
  }));
}

function withObservedPackets(host: Host): Host {
  const origin = originOf(host);
  const observer = (kind: string): PacketListener => {
    const channel = host.channel<DatagramRecord>(kind);
    return (peer, packet) => channel.publish({ host: origin.host, incarnation: origin.incarnation, peer, packet });
  };
  const handled = host.channel<Origin>("balancer.handled");
  const received = observer("balancer.received");
  const sent = observer("balancer.sent");
  return withSockets(host, { received, sent, handled: () => handled.publish(origin) });
}

type PacketListener = (peer: Address, packet: Fields, codec: Codec<Fields>) => void;
type SocketListeners = { readonly received: PacketListener; readonly sent: PacketListener; handled?(): void };

/**
 * Wraps a host so that the listeners see each packet at its datagram sockets. The sockets' handlers must be
 * synchronous.
 */
function withSockets(host: Host, { received, sent, handled }: SocketListeners): Host {
  const open = (options: DatagramOptions<Fields>): DatagramSocket<Fields> => {
    const { codec } = options;
    const onMessage = (packet: Fields, from: Address): void => {
      received(from, packet, codec);
      options.onMessage(packet, from);
      handled?.();
    };
    const socket = host.net.open<Fields>({ ...options, onMessage });
    const send = (to: Address, packet: Fields): void => {
      sent(to, packet, codec);
      socket.send(to, packet);
    };
    return { address: socket.address, send, close: () => socket.close() };
  };
  return { ...host, net: { ...host.net, open: open as Host["net"]["open"] } };
}

function tapMap(host: Host, kv: MembershipKv, faultyUs: number): MembershipKv {
  const fails = (site: string): boolean =>
    host.boot.isClusterFirst && host.clock.monotonicUs() < faultyUs && host.buggify(site);
  return {
    keys: (prefix) => kv.keys(prefix),
    read: (key) => kv.read(key),
    requestOp: async (key, context, updates) => {
      observeWrite(host, key, updates, false);
      const result = fails("balancer.write-refused")
        ? ({ kind: "error", error: "overflow" } as const)
        : await kv.requestOp(key, context, updates);
      const isRefused = result.kind === "error";
      host.observe("balancer.written", (): MapWrittenRecord => ({ ...originOf(host), isRefused }));
      return result;
    },
    subscribe: (prefix, listener) =>
      kv.subscribe(prefix, (notice) => {
        if (fails("balancer.notice-lost")) host.observe("balancer.notice-lost", () => originOf(host));
        else listener(notice);
      }),
  };
}

function pollRecorder(host: Host, kv: MembershipKv): (balancer: Balancer, isAnswered: boolean) => PollRecord {
  const vipOf = memoized((key) => key.slice(KEY_PREFIX.length));
  const nameOf = memoized(hostOf);
  return (balancer, isAnswered) => {
    const map = kv
      .keys(KEY_PREFIX)
      .map((key) => ({ vip: vipOf(key), backends: kv.read(key).value.sets.get(FIELD) ?? [] }));
    const installed = balancer.services();
    const names: { [name: string]: string } = {};
    for (const { vip } of installed) {
      const name = nameOf(vip);
      const address = balancer.resolve(name);
      if (address !== null) names[name] = address;
    }
    return { host: host.name, incarnation: host.boot.incarnation, isAnswered, map, installed, names };
  };
}

function originOf(host: Host): Origin {
  return { host: host.name, incarnation: host.boot.incarnation };
}
