/**
 * The single port on which the members of an open cluster communicate. It carries Raft's messages and the calls that
 * are forwarded to the leader.
 *
 * A connection begins with a greeting that has the sender's URLs, so a member can reply to a leader whose record it
 * does not have yet. A sender that was removed, or whose id belongs to another disk, receives one byte with that
 * reason. Authentication is left to the production host's cluster key.
 */
import { type Connection, type ConnectionHandlers, type Host, type Net, NetError } from "../../../sim/host.ts";
import { concatenate, getU32 } from "../../kit/bytes.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { streamFrame } from "../../kit/frame.ts";
import { connectionTransport } from "../../raft/connections.ts";
import type { NodeId, Message as RaftMessage } from "../../raft/message.ts";
import type { Transport } from "../../raft/transport.ts";
import { Link } from "../link.ts";
import type { Message } from "../messages.ts";
import { decode, encode } from "../protobuf.ts";
import { batching } from "./batching.ts";
import type { Identity } from "./identity.ts";
import { parseUrl } from "./urls.ts";

/** The reasons for rejecting a member. The byte that is sent to it is the reason's index in this list. */
const DISMISSALS = ["removed", "replaced"] as const;
export type Dismissal = (typeof DISMISSALS)[number];

type Accept = (connection: Connection) => ConnectionHandlers;
type Greeting = Message<"Greeting">;

export type PeerPortInit = {
  readonly identity: Identity;
  /** Returns a member's peer URLs from the store, or an empty list if the store has no record of it. */
  readonly urlsOf: (id: NodeId) => readonly string[];
  /** Returns the reason why this member rejects the sender, or null if it accepts it. */
  readonly dismissalOf: (sender: Identity) => Dismissal | null;
  readonly onDismissed: (reason: Dismissal) => void;
};

const LENGTH_BYTES = 4;
const GREETING_BYTES_MAX = 4_096;
const GREETING_US_MAX = 10_000_000;
const CONNECT_US_MAX = 2_000_000;
/** Delay before a connection with a rejected greeting is reset. Without it, the peer would reconnect at once. */
const REJECTION_DELAY_US = 1_000_000;
const KEEP_ALIVE = { idleUs: 2_000_000, intervalUs: 1_000_000, probesMax: 5 };

export class PeerPort {
  readonly #host: Host;
  readonly #init: PeerPortInit;
  /** The peer URLs that each member announced in its latest greeting. */
  readonly #announcedUrls: Map<NodeId, readonly string[]> = new Map();
  readonly #attempts: Map<NodeId, number> = new Map();
  readonly #senders: Map<Connection, Identity> = new Map();
  #acceptRaft: Accept | null = null;
  #isListening = false;

  constructor(host: Host, init: PeerPortInit) {
    this.#host = host;
    this.#init = init;
  }

  /**
   * Returns Raft's transport, in whose addresses the port number is the member id. No message arrives before `listen`
   * is called.
   */
  transport(heartbeatUs: number, onMessage: (message: RaftMessage) => void): Transport {
    const { clock, timers, random, net: real } = this.#host;
    const net: Net = {
      open: (options) => real.open(options),
      listen: (port, accept) => {
        this.#acceptRaft = accept;
        const close = (): void => {
          this.#acceptRaft = null;
        };
        return { address: { host: "", port }, close };
      },
      connect: ({ port: id }, handlers) =>
        this.#connect(id, true, (connection) => ({
          ...handlers(connection),
          sync: false,
          onData: ([code = -1]) => {
            const reason = DISMISSALS[code];
            if (reason !== undefined) this.#init.onDismissed(reason);
          },
        })),
    };
    const { cluster, id } = this.#init.identity;
    const host = { net, clock, timers, random, mark: (name: string) => this.#host.mark(name) };
    const addressOf = (port: NodeId) => ({ host: "", port });
    return connectionTransport({ host, cluster, port: id, heartbeatUs, addressOf, onMessage });
  }

  /** Opens a connection for calls to a member. Resolves with null if the member cannot be reached. */
  link(id: NodeId): Promise<Link | null> {
    return linkOver(this.#host, (handlers) => this.#connect(id, false, handlers));
  }

  /** Opens the port, unless it is open. */
  listen(port: number, acceptCalls: Accept): void {
    if (this.#isListening) return;
    this.#isListening = true;
    this.#host.net.listen(port, (connection) =>
      awaitGreeting(this.#host, connection, (greeting) => this.#acceptGreeting(connection, greeting, acceptCalls)),
    );
  }

  isConnected(id: NodeId): boolean {
    return [...this.#senders.values()].some((sender) => sender.id === id);
  }

  /** Notifies and disconnects connected members that have been removed or replaced. Call it periodically. */
  review(): void {
    for (const [connection, sender] of this.#senders) {
      const objection = this.#init.dismissalOf(sender);
      if (objection === null) continue;
      this.#senders.delete(connection);
      connection.write(Uint8Array.of(DISMISSALS.indexOf(objection)));
      connection.end();
    }
  }

  #acceptGreeting(connection: Connection, greeting: Greeting, acceptCalls: Accept): ConnectionHandlers | null {
    const { from, to, isRaft, peerURLs } = greeting;
    const { cluster, id } = this.#init.identity;
    // A host that wants to join has no identity yet, and knows neither the cluster's id nor this member's. It may only
    // make calls.
    if (from === null) return isRaft ? null : acceptCalls(connection);
    if (from.cluster !== cluster || to !== id) return null;
    if (!isRaft) return acceptCalls(connection);
    if (this.#acceptRaft === null) return null;
    this.#senders.set(connection, from);
    this.review();
    if (this.#senders.has(connection)) this.#announcedUrls.set(from.id, peerURLs);
    const handlers = this.#acceptRaft(connection);
    return {
      ...handlers,
      onData: (bytes) => (this.#senders.has(connection) ? handlers.onData(bytes) : undefined),
      onClose: (error) => {
        this.#senders.delete(connection);
        return handlers.onClose?.(error);
      },
    };
  }

  /**
   * Connects to a member. Successive attempts rotate through its known URLs, because either its record or its last
   * greeting may be out of date.
   */
  #connect(to: NodeId, isRaft: boolean, handlers: Accept): Promise<Connection> {
    const { identity: from, urlsOf } = this.#init;
    const urls = [...new Set([...urlsOf(to), ...(this.#announcedUrls.get(to) ?? [])])];
    const attempt = this.#attempts.get(to) ?? 0;
    this.#attempts.set(to, attempt + 1);
    return greet(
      this.#host,
      urls[attempt % urls.length] ?? "",
      { from, to, isRaft, peerURLs: urlsOf(from.id) },
      handlers,
    );
  }
}

/**
 * Opens a connection for calls to whichever member is at the URL, without an identity. Resolves with null if it cannot
 * connect.
 */
export function linkAnonymously(host: Host, url: string): Promise<Link | null> {
  return linkOver(host, (handlers) => greet(host, url, { from: null, to: 0, isRaft: false, peerURLs: [] }, handlers));
}

function linkOver({ timers }: Host, connect: (handlers: Accept) => Promise<Connection>): Promise<Link | null> {
  return Link.open({ timers, net: { connect: (_to, handlers) => connect(handlers) } }, { host: "", port: 0 }, 0);
}

async function greet(host: Host, url: string, greeting: Greeting, handlersOf: Accept): Promise<Connection> {
  const address = parseUrl(url);
  if (address === null) throw new NetError("EHOSTUNREACH", "the member has no known address");
  let batched: Connection | undefined;
  const accept: Accept = (connection) => {
    const outer = batching(host, connection);
    batched = outer;
    const handlers = handlersOf(outer);
    return {
      ...handlers,
      onData: (bytes) => orReset(connection, () => handlers.onData(bytes)),
      onDrain: () => {
        outer.drained();
        return handlers.onDrain?.();
      },
    };
  };
  await host.net.connect({ host: address.host, port: address.port }, accept, { timeoutUs: CONNECT_US_MAX });
  const connection = batched!; // a successful connect has called `accept`
  connection.setKeepAlive(KEEP_ALIVE);
  connection.write(streamFrame(encode("Greeting", greeting)));
  return connection;
}

/**
 * Reads the greeting of an incoming connection. `welcome` returns the handlers for the rest of the connection, or null
 * to reject it.
 */
function awaitGreeting(
  host: Host,
  connection: Connection,
  welcome: (greeting: Greeting) => ConnectionHandlers | null,
): ConnectionHandlers {
  let head: Uint8Array = new Uint8Array(0);
  let inner: ConnectionHandlers | null = null;
  const timer = host.timers.after(GREETING_US_MAX, () => connection.reset());
  connection.setKeepAlive(KEEP_ALIVE);
  const take = (bytes: Uint8Array): void | Promise<void> => {
    head = concatenate([head, bytes]);
    if (head.length < LENGTH_BYTES) return;
    const end = LENGTH_BYTES + getU32(head, 0);
    if (end > GREETING_BYTES_MAX) throw new DecodeError(0, "the greeting is too long.");
    if (head.length < end) return;
    const handlers = welcome(decode("Greeting", head.subarray(LENGTH_BYTES, end)));
    timer.cancel();
    inner = handlers ?? { onData: () => undefined };
    if (handlers !== null) return handlers.onData(head.slice(end));
    host.mark("etcd.stranger");
    host.timers.after(REJECTION_DELAY_US, () => connection.reset());
  };
  return {
    onData: (bytes) => (inner === null ? orReset(connection, () => take(bytes)) : inner.onData(bytes)),
    onDrain: () => inner?.onDrain?.(),
    onEnd: () => (inner?.onEnd === undefined ? connection.end() : inner.onEnd()),
    onClose: (error) => {
      timer.cancel();
      return inner?.onClose?.(error);
    },
  };
}

function orReset(connection: Connection, read: () => void | Promise<void>): void | Promise<void> {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    connection.reset();
  }
}
