/** Reports a node's datagrams as they cross its sockets, so that monitors see its inputs and not only its decisions. */
import type {
  BoundaryEvents,
  BoundaryRecord,
  KeyClock,
  Layer,
  Wires,
} from "../../checkers/membership/protocol/boundary.ts";
import type { DatagramOptions, DatagramSocket, Host } from "../../sim/host.ts";
import { plainClock, readEntry } from "../../systems/membership/kv/entry.ts";
import type { EntropyMessage } from "../../systems/membership/kv/message.ts";
import { codecChecker } from "./codec-check.ts";

export type Report = <Name extends keyof BoundaryEvents>(name: Name, data: BoundaryEvents[Name]) => void;

/**
 * An event at a node's boundary. It is a class because explanations of failures omit the fields of class instances, and
 * already list the datagrams.
 */
class BoundaryEvent {
  readonly name: string;
  readonly data: unknown;

  constructor(name: string, data: unknown) {
    this.name = name;
    this.data = data;
  }
}

export function reporter(host: Host): Report {
  const channel = host.channel<BoundaryRecord>("membership.boundary");
  return (name, data) => channel.publish({ event: new BoundaryEvent(name, data) as BoundaryRecord["event"] });
}

/**
 * Wraps a host so that its sockets report every datagram to the protocol monitor. `layers` gives the protocol layer of
 * each port.
 */
export function tapped(host: Host, layers: ReadonlyMap<number, Layer>): Host {
  const report = reporter(host);
  const open = <M>(options: DatagramOptions<M>): DatagramSocket<M> => {
    const layer = layers.get(options.port);
    if (layer === undefined) return host.net.open(options);
    const plain = (message: M): Wires[Layer] =>
      layer === "entropy" ? plainEntropy(message as EntropyMessage) : (message as Wires[Layer]);
    const check = layer === "service" ? null : codecChecker(host, options.codec);
    const socket = host.net.open<M>({
      ...options,
      onMessage: (message, from) => {
        report("received", { layer, peer: from.host, message: plain(message) });
        const result = options.onMessage(message, from);
        report("handled", null);
        return result;
      },
    });
    report("opened", { layer });
    return {
      ...socket,
      send: (to, message) => {
        check?.(message);
        report("sent", { layer, peer: to.host, message: plain(message) });
        socket.send(to, message);
      },
    };
  };
  return { ...host, net: { ...host.net, open } };
}

function plainEntropy(message: EntropyMessage): Wires["entropy"] {
  if (message.type === "page")
    return { ...message, keys: message.keys.map((one) => ({ key: one.key, clock: plainClock(one) })) };
  if (message.type === "entry") return { type: "entry", ...keyClockOf(message.bytes) };
  return message.type === "entries" ? { type: "entries", entries: message.entries.map(keyClockOf) } : message;
}

export function keyClockOf(bytes: Uint8Array): KeyClock {
  const entry = readEntry(bytes);
  return { key: entry.key, clock: plainClock(entry) };
}
