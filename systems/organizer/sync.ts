/**
 * Manages a device's sync connections: it accepts incoming connections, and reconnects to each configured peer whenever
 * a connection ends.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { type Address, type Connection, type Host, type Listener, NetError } from "../../sim/host.ts";
import type { ChangeLog } from "./change-log.ts";
import { Link, type LinkHost, SILENT_PINGS_MAX } from "./link.ts";

export type SyncHost = LinkHost & Pick<Host, "net">;

export type SyncOptions = {
  /** The port on which to accept other devices. Default: none. */
  readonly port?: number | undefined;
  /**
   * The devices to connect to. Only one device of a pair needs to list the other, and changes are relayed to third
   * devices.
   */
  readonly peers?: readonly Address[];
  /** The interval between pings, and between attempts to connect. Default: 5 s. */
  readonly pingUs?: number;
  /** Target size of a batch of changes. Default: 256 KiB. */
  readonly batchBytes?: number;
};

/**
 * The state of a configured peer. `problem` is the reason why the last connection failed or ended, and is null while
 * connected or before any failure.
 */
export type PeerState = { readonly address: Address; link: Link | null; problem: string | null };

const ACCEPTED_COUNT_MAX = 64;

export class Sync {
  readonly links: Set<Link> = new Set();
  readonly peers: readonly PeerState[];
  /** Callbacks that run when the state of a connection or a peer may have changed. */
  readonly listeners: Set<() => void> = new Set();
  readonly #host: SyncHost;
  readonly #log: ChangeLog;
  readonly #pingUs: number;
  readonly #batchBytes: number;
  readonly #listener: Listener | null;
  #isClosed = false;

  /** Starts listening and connecting to the peers. Throws NetError if the port is in use. */
  constructor(host: SyncHost, log: ChangeLog, options: SyncOptions) {
    refuseUnknown("Sync", options, { names: "port peers pingUs batchBytes" });
    const { port, peers = [], pingUs = 5_000_000, batchBytes = 262_144 } = options;
    this.#host = host;
    this.#log = log;
    this.#pingUs = pingUs;
    this.#batchBytes = batchBytes;
    this.#listener = port === undefined ? null : host.net.listen(port, (connection) => this.#accept(connection));
    this.peers = peers.map((address) => ({ address, link: null, problem: null }));
    for (const peer of this.peers) void this.#connect(peer);
    log.listeners.add(this.#offer);
  }

  close(): void {
    this.#isClosed = true;
    this.#log.listeners.delete(this.#offer);
    this.#listener?.close();
    for (const link of this.links) link.end("closed");
  }

  readonly #offer = (): void => {
    for (const link of this.links) link.offer();
  };

  #accept(connection: Connection): Link["handlers"] {
    const link = this.#open(connection, () => {});
    if (this.links.size > this.peers.length + ACCEPTED_COUNT_MAX) link.end("too many connections");
    return link.handlers;
  }

  async #connect(peer: PeerState): Promise<void> {
    if (this.#isClosed) return;
    const retry = (problem: string): void => {
      Object.assign(peer, { link: null, problem });
      if (!this.#isClosed) this.#host.timers.after(this.#pingUs, () => this.#connect(peer));
    };
    const handlers = (connection: Connection): Link["handlers"] => {
      const link = this.#open(connection, retry);
      Object.assign(peer, { link, problem: null });
      if (this.#isClosed) link.end("closed");
      return link.handlers;
    };
    try {
      await this.#host.net.connect(peer.address, handlers, { timeoutUs: SILENT_PINGS_MAX * this.#pingUs });
    } catch (error) {
      if (!(error instanceof NetError)) throw error;
      retry(error.message);
      this.#notify();
    }
  }

  #open(connection: Connection, onEnd: (reason: string) => void): Link {
    const link: Link = new Link(this.#host, this.#log, connection, {
      pingUs: this.#pingUs,
      batchBytes: this.#batchBytes,
      onProgress: () => this.#notify(),
      onEnd: (reason) => {
        this.links.delete(link);
        onEnd(reason);
        this.#notify();
      },
    });
    this.links.add(link);
    return link;
  }

  #notify(): void {
    for (const listener of this.listeners) listener();
  }
}
