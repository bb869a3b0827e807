/**
 * The ports of `--replicated yes`, and what a failover does to their connections. The usual port leads to the node that
 * is the primary when a client connects, as the name of a managed Redis does.
 */
import * as fs from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import * as path from "node:path";
import { replaceFile } from "./append-only-file.ts";
import type { Redis, RedisParts } from "./redis.ts";
import { type Node, Replication } from "./replication.ts";
import { Sentinel } from "./sentinel.ts";

/** As nemesis/kinds/servers.ts passes it. */
type Fault = { readonly kind: string; readonly primary: "dies" | "demoted"; readonly lagUs?: number };

type Parts = RedisParts & {
  readonly serve: (socket: Socket, redis: Redis) => void;
  /** Keeps the changes, and sends the replies. */
  readonly settle: () => void;
  readonly log: (line: string) => void;
};

/** Sentinel's port is this far above the usual one: 26379. */
const SENTINEL_OFFSET = 20_000;

export class Failover {
  readonly kinds: readonly string[] = ["redis-failover", "redis-switchover"];
  readonly replication: Replication;
  readonly #sentinel: Sentinel;
  readonly #parts: Parts;
  /** Has the index of the primary, as Sentinel's configuration would. */
  readonly #file: string;
  readonly #listeners: Map<number, Server> = new Map();
  /** The open connections to nodes. `isDirect`: to the node's own port. */
  readonly #sockets: Map<Socket, { readonly node: Node; readonly isDirect: boolean }> = new Map();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#file = path.join(parts.options.dir, "primary");
    const isSecond = fs.existsSync(this.#file) && fs.readFileSync(this.#file, "latin1") === "1";
    this.replication = new Replication(parts, isSecond ? 1 : 0);
    this.#sentinel = new Sentinel(parts, this.replication);
  }

  /** Opens the ports that are closed. `onReady` is called once the usual one accepts connections. */
  listen(onReady?: () => void): void {
    const { port } = this.#parts.options;
    for (const node of this.replication.nodes) this.#listen(node.port, (socket) => this.#accept(socket, node, true));
    this.#listen(port + SENTINEL_OFFSET, (socket) => this.#parts.serve(socket, this.#sentinel.redis));
    this.#listen(port, (socket) => this.#accept(socket, this.replication.primary, false), onReady);
  }

  /** A demotion happens at once. After a death, the replica is promoted when the fault ends. */
  begin({ kind, primary, lagUs = 0 }: Fault, onEffect: () => void): (() => void) | undefined {
    if (!this.kinds.includes(kind) || this.#sentinel.down !== null) return undefined;
    const { nowMs, options, settle, log } = this.#parts;
    const lostFromMs = lagUs === 0 ? Infinity : nowMs() - lagUs / 1000;
    onEffect();
    if (primary === "demoted") return void this.#promote(lostFromMs);
    const old = this.replication.primary;
    log("The primary dies.");
    for (const port of [options.port, old.port]) {
      this.#listeners.get(port)!.close();
      this.#listeners.delete(port);
    }
    for (const [socket, { node }] of this.#sockets) if (node === old) socket.destroy();
    for (const client of old.redis.clients) old.redis.disconnect(Object.assign(client, { isClosing: true }));
    old.redis.scripts?.flush();
    this.#sentinel.onDeath();
    settle();
    return () => this.#promote(lostFromMs);
  }

  #promote(lostFromMs: number): void {
    const { replication } = this;
    // Sentinel disconnects the clients of each node that it reconfigures, so a blocked one gets no error.
    for (const [socket, { isDirect }] of this.#sockets) if (isDirect) socket.destroy();
    const lost = replication.promote(lostFromMs);
    this.#parts.log(`The replica is promoted, and lacks the last ${lost} of the changes.`);
    replaceFile(this.#file, String(replication.nodes.indexOf(replication.primary)));
    this.#sentinel.onPromotion();
    this.listen();
    this.#parts.settle();
  }

  #listen(port: number, accept: (socket: Socket) => void, onReady?: () => void): void {
    if (this.#listeners.has(port)) return;
    const listener = createServer((socket) => {
      this.replication.address = socket.localAddress ?? this.replication.address;
      accept(socket);
    });
    this.#listeners.set(port, listener.listen(port, this.#parts.options.bind, onReady));
  }

  #accept(socket: Socket, node: Node, isDirect: boolean): void {
    this.#sockets.set(socket, { node, isDirect });
    socket.on("close", () => this.#sockets.delete(socket));
    this.#parts.serve(socket, node.redis);
  }
}
