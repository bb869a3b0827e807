/**
 * Observes a balancer from outside: the packets at its socket, its polls, and its writes to the map. The monitors then
 * see what it was offered, and not only what it reports.
 */
import type {
  DatagramRecord,
  MapWriteRecord,
  MapWrittenRecord,
  Origin,
  PollRecord,
} from "../../checkers/balancer/record.ts";
import { hostOf } from "../../checkers/balancer/texts.ts";
import type { Address, DatagramOptions, DatagramSocket, Host } from "../../sim/host.ts";
import { type Balancer, type BalancerParts, startBalancer } from "../../systems/balancer/balancer.ts";
import type { KvUpdate, MembershipKv } from "../../systems/membership/membership.ts";

/** Where VIPs lie in the map. Nodes of different versions must agree on it. */
export const KEY_PREFIX = "vip/";
export const FIELD = "backends";

type Fields = DatagramRecord["packet"];

/** Until `faultyUs` of the first boot, `buggify` makes the map refuse writes and lose notices. */
export function startTapped(host: Host, parts: BalancerParts, faultyUs: number): void {
  const { kv, routes } = parts.membership;
  const poll: BalancerParts["tasks"]["poll"] = async () => {
    let isAnswered = false;
    try {
      const tasks = await parts.tasks.poll();
      isAnswered = true;
      return tasks;
    } finally {
      host.observe("balancer.poll", (): PollRecord => ({ ...originOf(host), isAnswered, ...stateOf(balancer, kv) }));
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
 * The simulated network encodes a packet only to corrupt it. This host also encodes the first packet of each type that
 * it sends or receives, which must have its stated size and decode to itself.
 */
export function withCheckedPackets(host: Host): Host {
  const checked = new Set<unknown>();
  return withSockets(host, ({ codec }, _peer, packet, pass) => {
    if (!checked.has(packet["type"])) {
      checked.add(packet["type"]);
      const bytes = codec.encode(packet);
      const decoded = codec.decode(bytes);
      const isSame = Object.keys({ ...packet, ...decoded }).every((field) => decoded[field] === packet[field]);
      const isDescribed = codec.sizeOf?.(packet) === bytes.length && codec.typeOf(packet) === packet["type"];
      host.always(isSame && isDescribed, "balancer-packets-round-trip", () => ({ packet, decoded }));
    }
    pass();
  });
}

function withObservedPackets(host: Host): Host {
  const origin = originOf(host);
  return withSockets(host, ({ isReceived }, peer, packet, pass) => {
    const record = (): DatagramRecord => ({ host: origin.host, incarnation: origin.incarnation, peer, packet });
    host.observe(isReceived ? "balancer.received" : "balancer.sent", record);
    pass();
    if (isReceived) host.observe("balancer.handled", () => origin);
  });
}

type Way = { readonly codec: DatagramOptions<Fields>["codec"]; readonly isReceived: boolean };
type Around = (way: Way, peer: Address, packet: Fields, pass: () => void) => void;

/** Calls `around` for each packet of the host's sockets, whose handlers must be synchronous. */
function withSockets(host: Host, around: Around): Host {
  const open = (options: DatagramOptions<Fields>): DatagramSocket<Fields> => {
    const inward = { codec: options.codec, isReceived: true };
    const outward = { codec: options.codec, isReceived: false };
    const socket = host.net.open<Fields>({
      ...options,
      onMessage: (packet, from) => around(inward, from, packet, () => void options.onMessage(packet, from)),
    });
    return {
      address: socket.address,
      send: (to, packet) => around(outward, to, packet, () => socket.send(to, packet)),
      close: () => socket.close(),
    };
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

function stateOf(balancer: Balancer, kv: MembershipKv): Pick<PollRecord, "map" | "installed" | "names"> {
  const map = kv
    .keys(KEY_PREFIX)
    .map((key) => ({ vip: key.slice(KEY_PREFIX.length), backends: kv.read(key).value.sets.get(FIELD) ?? [] }));
  const installed = balancer.services();
  const names: { [name: string]: string } = {};
  for (const { vip } of installed) {
    const address = balancer.resolve(hostOf(vip));
    if (address !== null) names[hostOf(vip)] = address;
  }
  return { map, installed, names };
}

function originOf(host: Host): Origin {
  return { host: host.name, incarnation: host.boot.incarnation };
}
