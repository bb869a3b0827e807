/**
 * Tracks the outgoing connections of a program during one boot. It routes them, and notices when a peer is unreachable.
 */
import type { WatchedHost } from "../../runtime/guests/children/types.ts";
import { SERVERS } from "../../servers/kinds.ts";
import type { Connection, ConnectionHandlers, Host, Net } from "../../sim/host.ts";
import type { Layout } from "../layout.ts";

/** A program that exits within this time after losing a connection is assumed to have exited because of that loss. */
const REACTION_US = 1_000_000;
/** SQLSTATEs with which Postgres ends a connection. */
const DISCONNECTED = /^(?:57P0\d|25P03|08\w{3})$/;
const PROGRAMMING_ERRORS = ["TypeError", "ReferenceError", "SyntaxError", "RangeError", "AssertionError"];

export class Connections {
  readonly net: Net;
  /** The names of the other nodes that the program has tried to connect to. */
  readonly peers: Set<string> = new Set();
  readonly #host: Host;
  readonly #layout: Layout;
  /** The connections that are waiting for a response, or to be established. */
  readonly #waiting: Set<object> = new Set();
  readonly #open: Set<object> = new Set();
  #receivedUs = Number.NEGATIVE_INFINITY;
  #lostUs = Number.NEGATIVE_INFINITY;

  constructor(host: Host, layout: Layout) {
    this.#host = host;
    this.#layout = layout;
    this.net = this.netOf(host);
  }

  /** Returns the tracked network of the program's own host, or of one of its children. */
  netOf(host: Host): Net {
    const layout = this.#layout;
    const connect: Net["connect"] = (wanted, handlers, options) => {
      const to = layout.route(host.name, wanted);
      const peer = layout.nodes.find(({ name }) => name === to.host)?.definition;
      if (to.host === host.name || peer === undefined) return host.net.connect(to, handlers, options);
      const closeMarker = "server" in peer ? SERVERS[peer.server].closeMarker : undefined;
      const token = {};
      this.peers.add(to.host);
      this.#waiting.add(token);
      this.#open.add(token);
      const connected = host.net.connect(
        to,
        (connection) => this.#watch(token, connection, handlers, closeMarker),
        options,
      );
      connected.catch(() => this.#lose(token));
      return connected;
    };
    return { ...host.net, connect };
  }

  /** True if the program has received any data on a connection to another node. */
  get hasReceived(): boolean {
    return this.#receivedUs > Number.NEGATIVE_INFINITY;
  }

  /** True if a connection is open or being opened, and no server has sent anything for `durationUs`. */
  isSilentFor(durationUs: number): boolean {
    return this.#open.size > 0 && this.#host.clock.monotonicUs() - this.#receivedUs >= durationUs;
  }

  /** True if the program has lost a connection, and has none left. */
  get isCutOff(): boolean {
    return this.#open.size === 0 && this.#lostUs > Number.NEGATIVE_INFINITY;
  }

  /**
   * True if an unreachable host explains why the program ends now. `error` is its uncaught error, if any. `isKnownLost`
   * means that the caller knows of an unreachable host, which the connections may not show.
   */
  explains(isKnownLost: boolean, error?: unknown): boolean {
    const isLost = isKnownLost || this.#host.clock.monotonicUs() - this.#lostUs <= REACTION_US;
    if (typeof error !== "object" || error === null) return isLost;
    const { name, message, code, cause } = error as Partial<NodeJS.ErrnoException>;
    // fetch reports network errors as a TypeError with a cause.
    if (PROGRAMMING_ERRORS.includes(String(name)) && cause === undefined) return false;
    const isTimeout = /time.?out|timed out/i.test(`${name} ${message}`);
    return isLost || DISCONNECTED.test(String(code)) || (isTimeout && this.#waiting.size > 0);
  }

  #watch(
    token: object,
    connection: Connection,
    make: Parameters<Net["connect"]>[1],
    closeMarker?: string,
  ): ConnectionHandlers {
    this.#waiting.delete(token);
    let isEnding = false;
    /**
     * The last bytes that the server sent, in which to look for its shutdown notice, `closeMarker`. Once found, that
     * notice.
     */
    let tail = "";
    let receivedUs = 0;
    const ending = (act: () => void) => (): void => {
      isEnding = true;
      this.#open.delete(token);
      // If the program closes a connection while it awaits a response, it has timed out, so the connection counts as
      // lost.
      if (this.#waiting.has(token)) this.#lose(token);
      act();
    };
    const handlers = make({
      ...connection,
      write: (bytes) => {
        this.#waiting.add(token);
        return connection.write(bytes);
      },
      end: () => {
        isEnding = true;
        // A client ends its connection when it misses the server's heartbeats, so an end after a silence counts as a
        // loss.
        if (closeMarker !== undefined && this.#host.clock.monotonicUs() - receivedUs > REACTION_US) this.#lose(token);
        connection.end();
      },
      close: ending(connection.close),
      reset: ending(connection.reset),
    });
    return {
      ...handlers,
      onData: (bytes) => {
        this.#receivedUs = this.#host.clock.monotonicUs();
        receivedUs = this.#receivedUs;
        this.#waiting.delete(token);
        if (closeMarker !== undefined) {
          tail += Buffer.from(bytes).toString("latin1");
          tail = tail.includes(closeMarker) ? closeMarker : tail.slice(-closeMarker.length);
          if (tail === closeMarker) this.#lose(token);
        }
        return handlers.onData(bytes);
      },
      onEnd: () => {
        if (isEnding) this.#waiting.delete(token);
        else this.#lose(token);
        return handlers.onEnd?.();
      },
      onClose: (error) => {
        this.#open.delete(token);
        if (error !== null) this.#lose(token);
        return handlers.onClose?.(error);
      },
    };
  }

  #lose(token: object): void {
    this.#open.delete(token);
    this.#waiting.delete(token);
    this.#lostUs = this.#host.clock.monotonicUs();
  }
}

/** Returns a view of the host with some of its members replaced. */
export function hostWith(host: Host, members: Partial<WatchedHost>): Host {
  return Object.create(host, Object.getOwnPropertyDescriptors(members)) as Host;
}

/**
 * Returns a wrapper of the host that applies `watch` to the host of each child process and thread, in addition to any
 * wrappers that these already get. In the wrapped hosts, a child has the name of the program that has started it.
 */
export function watchingChildren(host: WatchedHost, watch: (child: Host) => Host): Host {
  const viewOfChild = (child: Host): Host => {
    const view = watch(host.viewOfChild?.(child) ?? hostWith(child, { name: host.name }));
    return hostWith(view, { viewOfChild });
  };
  return hostWith(host, { viewOfChild });
}
