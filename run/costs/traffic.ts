/** Counts what the programs of a run send. It draws and schedules nothing. */
import type { RequestReader } from "../../servers/traffic.ts";
import type { EndpointStart } from "../../sim/net/endpoint.ts";
import type { Meter } from "../../sim/net/meter.ts";
import { PORT_DYNAMIC_MIN } from "../../sim/net/net-host.ts";

/** A writer's first request may follow a greeting. */
const WRITES_SNIFFED = 4;

export class Traffic implements Meter {
  /** By the type of a datagram, or by the port and the side of a connection. */
  readonly sent: Map<string, { messages: number; bytes: number }> = new Map();
  /** By protocol and verb, such as "redis GET". */
  readonly requests: Map<string, number> = new Map();
  readonly connections: Map<string, number> = new Map();
  readonly #readerOf: (first: Uint8Array) => RequestReader | null;
  readonly #clients: WeakMap<EndpointStart, { writes: number; reader: RequestReader | null }> = new WeakMap();
  /** The ports with a known protocol. Their requests count in place of writes, which a library may split as it likes. */
  readonly #decoded: Set<number> = new Set();

  constructor(readerOf: (first: Uint8Array) => RequestReader | null) {
    this.#readerOf = readerOf;
  }

  onDatagram(type: string, sizeBytes: number): void {
    this.#add(type, 1, sizeBytes);
  }

  onConnect(port: number): void {
    increment(this.connections, portText(port));
  }

  onWrite(end: EndpointStart, bytes: Uint8Array): void {
    const isClient = end.state === "syn-sent";
    const port = isClient ? end.remotePort : end.localPort;
    if (isClient) {
      const client = this.#clients.get(end) ?? { writes: 0, reader: null };
      if (client.writes++ === 0) this.#clients.set(end, client);
      if (client.writes <= WRITES_SNIFFED) client.reader ??= this.#readerOf(bytes);
      for (const name of client.reader?.(bytes) ?? []) increment(this.requests, name);
      if (client.reader !== null) this.#decoded.add(port);
    }
    this.#add(`${portText(port)} ${isClient ? "client" : "server"}`, this.#decoded.has(port) ? 0 : 1, bytes.length);
  }

  #add(type: string, messages: number, bytes: number): void {
    const sum = this.sent.get(type);
    if (sum === undefined) this.sent.set(type, { messages, bytes });
    else {
      sum.messages += messages;
      sum.bytes += bytes;
    }
  }
}

function portText(port: number): string {
  return port < PORT_DYNAMIC_MIN ? `port ${port}` : "dynamic port";
}

function increment(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}
