/**
 * A proxy that forwards the programs' connections to the private servers, through the tap that records and suspends
 * messages.
 */
import type { Socket } from "node:net";
import type { Host } from "../../sim/host.ts";
import { TappedConnection } from "../episodes/tapped-connection.ts";
import type { Link } from "./link.ts";
import type { PrivateServer } from "./private-server.ts";
import type { RealTap } from "./real-tap.ts";

type ProxiedConnection = { readonly client: Socket; readonly link: Link; readonly from: string };

/**
 * Maximum wait for a server to close dropped connections. A session that waits for a lock does not notice that its
 * client has gone.
 */
const ROLLBACK_US_MAX = 2_000_000;

export class DatabaseProxy {
  /** The names of the servers that some program has connected to. */
  readonly used: Set<string> = new Set();
  /** The names of the servers with a simulated outage. New connections to them are closed at once. */
  readonly down: Set<string> = new Set();
  readonly links: WeakMap<TappedConnection, Link> = new WeakMap();
  readonly #proxiedConnections: Set<ProxiedConnection> = new Set();
  readonly #host: Host;
  readonly #tap: RealTap | undefined;

  constructor(host: Host, tap: RealTap | undefined) {
    this.#host = host;
    this.#tap = tap;
  }

  async join(client: Socket, from: string, server: PrivateServer): Promise<void> {
    const tap = this.#tap;
    this.used.add(server.address.host);
    if (this.down.has(server.address.host)) return void client.destroy();
    const relay: Parameters<TappedConnection["wrap"]>[0] = (connection) => {
      // Buffer bytes until a request is complete, so that no part of a suspended request reaches the server.
      let pending: Buffer = Buffer.alloc(0);
      client.on("close", connection.end).on("data", (bytes: Buffer) => {
        pending = Buffer.concat([pending, bytes]);
        if (tap !== undefined && !server.standalone.isWhole(pending)) return;
        tap?.onTraffic();
        connection.write(pending);
        pending = Buffer.alloc(0);
      });
      if (client.destroyed) connection.end();
      const onData = (bytes: Uint8Array): void => {
        tap?.onTraffic();
        client.write(bytes);
      };
      return { onData, onClose: () => client.destroySoon() };
    };
    await server.connect((link) => {
      const proxied = { client, link, from };
      this.#proxiedConnections.add(proxied);
      void link.closed.then(() => this.#proxiedConnections.delete(proxied));
      if (tap === undefined) return relay(link);
      const tapped = new TappedConnection(tap, { ...this.#host, name: from }, link);
      this.links.set(tapped, link);
      return tapped.wrap(relay);
    }, false);
  }

  /**
   * Closes the connections of these programs and servers, discarding suspended messages, and waits until their
   * transactions are rolled back.
   */
  async drop(names: readonly string[]): Promise<void> {
    const proxiedConnections = [...this.#proxiedConnections].filter(
      ({ from, link }) => names.includes(from) || names.includes(link.remote.host),
    );
    for (const { client, link } of proxiedConnections) {
      client.destroy();
      link.end();
    }
    await Promise.race([
      Promise.all(proxiedConnections.map(({ link }) => link.closed)),
      this.#host.timers.sleep(ROLLBACK_US_MAX),
    ]);
  }
}
