/**
 * Manages the ports of a replicated Redis (`--replicated yes`), and the effect of a failover on their connections. The
 * main port connects a client to the node that is the primary at that moment, like the endpoint of a managed Redis.
 */
import * as fs from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import * as path from "node:path";
import { replaceFile } from "./append-only-file.ts";
import type { Redis, RedisParts } from "./redis.ts";
import { type Node, Replication } from "./replication.ts";
import { Sentinel } from "./sentinel.ts";

/** A failover or switchover fault, as nemesis/kinds/servers.ts passes it. */
type Fault = { readonly kind: string; readonly primary: "dies" | "demoted"; readonly lagUs?: number };

type Parts = RedisParts & {
  readonly serve: (socket: Socket, redis: Redis) => void;
  /** Persists pending changes, and then sends pending replies. */
  readonly settle: () => void;
  readonly log: (line: string) => void;
};

/** The offset of Sentinel's port from the main port, which gives 26379 by default. */
const SENTINEL_OFFSET = 20_000;

export class Failover {
  readonly kinds: readonly string[] = ["redis-failover", "redis-switchover"];
  readonly replication: Replication;
  readonly #sentinel: Sentinel;
  readonly #parts: Parts;
  /** The path of the file that records which node is the primary, as Sentinel's configuration file would. */
  readonly #file: string;
  readonly #listeners: Map<number, Server> = new Map();
  /**
   * The open client connections, each with its node. `isDirect` is true if the client used the node's own port rather
   * than the main one.
   */
  readonly #sockets: Map<Socket, { readonly node: Node; readonly isDirect: boolean }> = new Map();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#file = path.join(parts.options.dir, "primary");
    const isSecond = fs.existsSync(this.#file) && fs.readFileSync(this.#file, "latin1") === "1";
    this.replication = new Replication(parts, isSecond ? 1 : 0);
    this.#sentinel = new Sentinel(parts, this.replication);
  }

  /**
   * Starts listening on every port that is currently closed. `onReady` is called once the main port accepts
   * connections.
   */
  listen(onReady?: () => void): void {
    const { port } = this.#parts.options;
    for (const node of this.replication.nodes) this.#listen(node.port, (socket) => this.#accept(socket, node, true));
    this.#listen(port + SENTINEL_OFFSET, (socket) => this.#parts.serve(socket, this.#sentinel.redis));
    this.#listen(port, (socket) => this.#accept(socket, this.replication.primary, false), onReady);
  }

  /**
   * Starts a failover fault. If the primary is demoted, the replica is promoted at once. If it dies, this returns a
   * function that ends the fault by promoting the replica.
   */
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
    // Like Sentinel, disconnect the direct clients of each reconfigured node. A blocked client therefore gets no error
    // reply.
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
