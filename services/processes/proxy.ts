/** Joins the programs' connections to the private servers, through the tap. */
import type { Socket } from "node:net";
import type { Host } from "../../sim/host.ts";
import { TappedConnection } from "../episodes/tapped-connection.ts";
import type { Link } from "./link.ts";
import type { PrivateServer } from "./private-server.ts";
import type { RealTap } from "./real-tap.ts";

type Joint = { readonly client: Socket; readonly link: Link; readonly from: string };

/** A session that waits for a lock does not notice that its client has gone. */
const ROLLBACK_US_MAX = 2_000_000;

export class DatabaseProxy {
  /** The servers that a program has connected to. */
  readonly used: Set<string> = new Set();
  /** Those with an outage. */
  readonly down: Set<string> = new Set();
  readonly links: WeakMap<TappedConnection, Link> = new WeakMap();
  readonly #joints: Set<Joint> = new Set();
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
      // Only a whole request is passed on, so that no part of a held one has run.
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
      const joint = { client, link, from };
      this.#joints.add(joint);
      void link.closed.then(() => this.#joints.delete(joint));
      if (tap === undefined) return relay(link);
      const tapped = new TappedConnection(tap, { ...this.#host, name: from }, link);
      this.links.set(tapped, link);
      return tapped.wrap(relay);
    }, false);
  }

  /** Ends the connections of these programs and servers without what is held, and waits until they are rolled back. */
  async drop(names: readonly string[]): Promise<void> {
    const joints = [...this.#joints].filter(
      ({ from, link }) => names.includes(from) || names.includes(link.remote.host),
    );
    for (const { client, link } of joints) {
      client.destroy();
      link.end();
    }
    await Promise.race([Promise.all(joints.map(({ link }) => link.closed)), this.#host.timers.sleep(ROLLBACK_US_MAX)]);
  }
}
