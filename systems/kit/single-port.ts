/**
 * Multiplexes all datagram ports of a program over one real port. Hosts are named by their address ("10.0.0.1:7100"),
 * so nodes can join a cluster without a table of names, and several nodes can share a machine.
 *
 * Each datagram carries its cluster's name, its sender, and the virtual source and destination ports. The cluster's
 * name separates programs that were given each other's addresses by mistake. It does not authenticate anything.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { type Address, type Codec, type DatagramOptions, type Host, type Net, NetError } from "../../sim/host.ts";
import { ByteWriter } from "./bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "./checksum.ts";
import { demand, demandLike } from "./demands.ts";

export type SinglePortOptions = {
  /** The real UDP port that carries all datagrams of the host. */
  readonly port: number;
  /** The "host:port" address at which other hosts reach the real port. It becomes the host's name. */
  readonly name: string;
  /** Datagrams with another cluster name are dropped. The name authenticates nothing. */
  readonly cluster: string;
};

type Envelope = {
  readonly cluster: string;
  readonly from: Address;
  readonly port: number;
  readonly bytes: Uint8Array;
};

const PORT_MAX = 65_535;
const FREE_PORT_MIN = 49_152;

/** Parses "host:port", where the host is an IPv4 address or a name. Returns null for any other text. */
export function readAddress(text: string): Address | null {
  const match = /^([a-z0-9_][a-z0-9._-]{0,252}):([1-9]\d{0,4})$/i.exec(text);
  return match === null || Number(match[2]) > PORT_MAX ? null : { host: match[1]!, port: Number(match[2]) };
}

export function addressText({ host, port }: Address): string {
  return `${host}:${port}`;
}

/**
 * Returns a host whose datagrams share one port, and whose name is its address, such as `10.0.0.1:7100`. Nodes then
 * need no table of names. Its disk and clocks are unchanged. So are its connections, which cannot reach such names: a
 * Raft replica on this host needs `raft: { transport: "datagrams" }`.
 */
export function onSinglePort(host: Host, options: SinglePortOptions): Host {
  refuseUnknown("onSinglePort", options, { names: "port name cluster" });
  const { port, name, cluster } = options;
  demandLike("options", { port, name, cluster }, { port: 0, name: "", cluster: "" });
  demand(readAddress(name) !== null, "options.name", "a host name or IPv4 address, a colon and a port", name);
  const ports = new Map<number, DatagramOptions<unknown>>();
  const socket = host.net.open({
    port,
    codec: ENVELOPE_CODEC,
    onMessage: (envelope) => {
      const inner = envelope.cluster === cluster ? ports.get(envelope.port) : undefined;
      if (inner === undefined) return;
      let message: unknown;
      try {
        message = inner.codec.decode(envelope.bytes);
      } catch {
        return;
      }
      return inner.onMessage(message, envelope.from);
    },
  });
  const open: Net["open"] = (options) => {
    let own = options.port;
    if (own === 0) for (own = FREE_PORT_MIN; ports.has(own); ) own += 1;
    if (ports.has(own)) throw new NetError("EADDRINUSE", `port ${own} of ${name} is taken`);
    ports.set(own, options as DatagramOptions<unknown>);
    const from = { host: name, port: own };
    let isOpen = true;
    return {
      address: from,
      send: (to, message) => {
        const real = isOpen ? readAddress(to.host) : null;
        if (real !== null) socket.send(real, { cluster, from, port: to.port, bytes: options.codec.encode(message) });
      },
      close: () => {
        if (isOpen) ports.delete(own);
        isOpen = false;
      },
    };
  };
  const hasAddress: Host["hasAddress"] = (peer, protocol) => {
    const real = readAddress(peer);
    if (protocol === "UDP") return real !== null && (host.hasAddress?.(real.host, protocol) ?? true);
    // TCP connections bypass this wrapper, so ask the underlying host. That host usually cannot resolve a name of the
    // form "address:port".
    return host.hasAddress?.(peer, protocol) ?? (real === null || host.name === name);
  };
  return { ...host, name, net: { ...host.net, open }, hasAddress };
}

const ENVELOPE_CODEC: Codec<Envelope> = {
  typeOf: () => "envelope",
  encode: ({ cluster, from, port, bytes }) => {
    const writer = new ByteWriter();
    writer.skip(CHECKSUM_BYTES);
    writer.text(cluster);
    writer.text(from.host);
    writer.uint(from.port);
    writer.uint(port);
    writer.blob(bytes);
    return sealChecksum(writer.finish());
  },
  decode: (encoded) => {
    const reader = openChecksum(encoded);
    const cluster = reader.text("a cluster");
    const from = { host: reader.text("a sender"), port: reader.uint("a port") };
    const envelope = { cluster, from, port: reader.uint("a port"), bytes: reader.blob("a message") };
    reader.end();
    return envelope;
  },
};
