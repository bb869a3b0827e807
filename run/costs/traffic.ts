/** Counts what the programs of a run send. It draws and schedules nothing. */
import { guestUse } from "../../runtime/guest-use.ts";
import type { RequestReader } from "../../servers/traffic.ts";
import type { EndpointStart } from "../../sim/net/endpoint.ts";
import type { Meter } from "../../sim/net/meter.ts";
import { PORT_DYNAMIC_MIN } from "../../sim/net/net-host.ts";

const portText = (port: number): string => (port < PORT_DYNAMIC_MIN ? `port ${port}` : "dynamic port");

export class Traffic implements Meter {
  /** By the type of a datagram, or by the port and the side of a connection. */
  readonly messages: Map<string, number> = new Map();
  readonly bytes: Map<string, number> = new Map();
  /** By protocol, and by protocol and verb, such as "redis GET". */
  readonly requests: Map<string, number> = new Map();
  readonly connections: Map<string, number> = new Map();
  readonly #readerOf: (first: Uint8Array) => RequestReader | null;
  readonly #readers: WeakMap<EndpointStart, RequestReader | null> = new WeakMap();
  /** The ports with a known protocol. Their requests count in place of writes, which a library may split as it likes. */
  readonly #decoded: Set<number> = new Set();

  /** Requests are decoded only once a guest has booted in this run, whatever the process has loaded. */
  constructor(readerOf?: (first: Uint8Array) => RequestReader | null) {
    const { boots } = guestUse;
    this.#readerOf = (first) => (guestUse.boots > boots ? (readerOf?.(first) ?? null) : null);
  }

  onDatagram(type: string, sizeBytes: number): void {
    add(this.messages, type || "unnamed", 1);
    add(this.bytes, type || "unnamed", sizeBytes);
  }

  onConnect(port: number): void {
    add(this.connections, portText(port), 1);
  }

  onWrite(end: EndpointStart, bytes: Uint8Array): void {
    const isClient = end.state === "syn-sent";
    const port = isClient ? end.remotePort : end.localPort;
    if (isClient && !this.#readers.has(end)) this.#readers.set(end, this.#readerOf(bytes));
    const names = this.#readers.get(end)?.(bytes);
    if (names !== undefined) this.#decoded.add(port);
    for (const name of names ?? []) add(this.requests, name, 1);
    const type = `${portText(port)} ${isClient ? "client" : "server"}`;
    if (!this.#decoded.has(port)) add(this.messages, type, 1);
    add(this.bytes, type, bytes.length);
  }
}

function add(counts: Map<string, number>, name: string, amount: number): void {
  counts.set(name, (counts.get(name) ?? 0) + amount);
}
