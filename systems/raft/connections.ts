/**
 * Transports Raft messages over TCP. Each member opens a connection to every peer and sends on it, and receives on the
 * connections that its peers open. Only an urgent reply travels in the other direction (`SendBack`). A frame is a
 * length followed by a message with its checksum.
 *
 * A broken connection is reopened with exponential backoff, up to `RECONNECT_US_MAX`. Messages for a peer that is not
 * connected are dropped. If the send buffer is full, messages wait in a queue, and are dropped once that queue is too
 * large or has stalled. Raft resends what matters, and stale messages should not accumulate.
 *
 * On a slow link, one large message can take longer than an election timeout, and heartbeats wait behind it. While its
 * bytes keep arriving, the receiver therefore repeats an earlier message of the same leader at the heartbeat interval.
 * Raft tolerates duplicates. The follower resets its election timer and replies, so the leader keeps its quorum too.
 */
import { borrowing } from "../../sim/borrowing.ts";
import type { Address, Connection, ConnectionHandlers } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { STREAM_FRAME_BYTES_MAX, StreamFrames, sealedFrame } from "../kit/frame.ts";
import type { Knob } from "../kit/knob.ts";
import { ReusedBuffer } from "../kit/reused-buffer.ts";
import { RAFT_MESSAGE, raftCodec } from "./codec.ts";
import type { Envelope, Message, NodeId } from "./message.ts";
import { envelopeOf, receive, type SendBack, type Transport, type TransportInit } from "./transport.ts";

const CONNECT_TIMEOUT_US = 200_000;
const RECONNECT_US_MIN = 10_000;
const RECONNECT_US_MAX = 320_000;
/**
 * A peer's send queue drops new messages once it holds this many bytes, or once its oldest message has waited for
 * `QUEUE_HEARTBEATS_MAX` heartbeat intervals.
 */
export const QUEUE_BYTES_MAX: Knob = { value: STREAM_FRAME_BYTES_MAX };
const QUEUE_HEARTBEATS_MAX = 20;
const KEEP_ALIVE = { idleUs: 5_000_000, intervalUs: 1_000_000, probesMax: 5 };

/** Opens the TCP transport of a Raft node. Throws NetError if the port is in use. */
export function connectionTransport(init: TransportInit): Transport {
  const peers = new Map<NodeId, Peer>();
  const peerOf = (id: NodeId): Peer | undefined => {
    const known = peers.get(id);
    const address = known === undefined ? init.addressOf(id) : undefined;
    if (address === undefined) return known;
    const peer = new Peer(init, address);
    peers.set(id, peer);
    peer.connect();
    return peer;
  };
  const incoming = new Set<Connection>();
  const listener = init.host.net.listen(init.port, (connection) => {
    incoming.add(connection);
    // With more incoming connections than peers, a peer has probably reconnected and left a stale connection. Turn on
    // keep-alive probes to detect it, because this node rarely writes to incoming connections.
    if (incoming.size > peers.size) for (const each of incoming) each.setKeepAlive(KEEP_ALIVE);
    let isWritable = true;
    const sendBack: SendBack = (message, group) => {
      if (isWritable) isWritable = connection.write(frameOf(envelopeOf(init.cluster, message, group)));
    };
    return {
      ...receiveFrames(init, connection, sendBack),
      onDrain: () => {
        isWritable = true;
      },
      onClose: () => void incoming.delete(connection),
    };
  });
  return {
    // Connect on demand, even to a node that is not in this node's configuration. Its request needs a reply, because it
    // may know of a newer configuration.
    send: (message, via = message.to, group) => peerOf(via)?.send(envelopeOf(init.cluster, message, group)),
    isBlocked: (to) => peers.get(to)?.isBlocked === true,
    setPeers: (ids) => {
      for (const [id, peer] of peers) {
        if (ids.includes(id)) continue;
        peer.close();
        peers.delete(id);
      }
      for (const id of ids) peerOf(id);
    },
    close: () => {
      listener.close();
      for (const peer of peers.values()) peer.close();
      for (const connection of incoming) connection.reset();
    },
  };
}

function frameOf(envelope: Envelope, buffer?: ReusedBuffer): Uint8Array {
  return sealedFrame(RAFT_MESSAGE, envelope, buffer);
}

function receiveFrames(
  init: TransportInit,
  connection: Connection,
  sendBack?: SendBack,
): Pick<ConnectionHandlers, "sync" | "onData" | "onEnd"> {
  const { clock } = init.host;
  const reader = new StreamFrames(STREAM_FRAME_BYTES_MAX, new ReusedBuffer());
  let repeatable: Envelope | null = null;
  let deliveredUs = 0;
  const deliver = (envelope: Envelope): void => {
    deliveredUs = clock.monotonicUs();
    if (isBetterToRepeat(envelope.message, repeatable?.message)) repeatable = envelope;
    receive(init, envelope, sendBack);
  };
  return {
    sync: true,
    onData: borrowing((bytes) => {
      try {
        const payloads = reader.push(bytes);
        for (const payload of payloads) deliver(raftCodec.decode(payload));
        if (payloads.length === 0 && repeatable !== null && clock.monotonicUs() - deliveredUs >= init.heartbeatUs) {
          init.host.mark("raft.slow-message");
          deliver(repeatable);
        }
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        // Reset the connection, because the start of the next frame is unknown after corrupt data.
        init.host.mark("raft.damaged-frame");
        connection.reset();
      }
    }),
    onEnd: () => connection.end(),
  };
}

/**
 * Returns true if `message` should replace `current` as the message that is delivered again while a large frame is
 * arriving, to prevent an election. The leader's latest append is preferred, and a heartbeat is used only if its term
 * has had no append. The reason is that the reply to a heartbeat could make the leader resend the large frame.
 */
function isBetterToRepeat(message: Message, current: Message | undefined): boolean {
  return message.kind === "append" || (message.kind === "heartbeat" && message.term !== current?.term);
}

/** The outgoing connection to one peer. It is connected, connecting, or waiting to reconnect. */
class Peer {
  readonly #init: TransportInit;
  readonly #address: Address;
  readonly #buffer = new ReusedBuffer();
  #connection: Connection | null = null;
  #isWritable = false;
  /** The frames that wait until the connection is writable, with the times at which they were queued. */
  #queue: { readonly frame: Uint8Array; readonly sentUs: number }[] = [];
  #queueBytes = 0;
  #isClosed = false;
  #pauseUs: number = RECONNECT_US_MIN;

  constructor(init: TransportInit, address: Address) {
    this.#init = init;
    this.#address = address;
  }

  get isBlocked(): boolean {
    if (this.#connection === null) return true;
    if (this.#queue.length === 0) return false;
    const { host, heartbeatUs } = this.#init;
    const waitedUs = host.clock.monotonicUs() - this.#queue[0]!.sentUs;
    return this.#queueBytes >= QUEUE_BYTES_MAX.value || waitedUs >= QUEUE_HEARTBEATS_MAX * heartbeatUs;
  }

  send(envelope: Envelope): void {
    if (this.isBlocked) return;
    if (this.#isWritable) {
      this.#isWritable = this.#connection!.write(frameOf(envelope, this.#buffer));
      return;
    }
    const frame = frameOf(envelope);
    this.#queue.push({ frame, sentUs: this.#init.host.clock.monotonicUs() });
    this.#queueBytes += frame.length;
  }

  #onDrain(): void {
    this.#isWritable = true;
    while (this.#isWritable && this.#connection !== null && this.#queue.length > 0) {
      const { frame } = this.#queue.shift()!;
      this.#queueBytes -= frame.length;
      this.#isWritable = this.#connection.write(frame);
    }
  }

  connect(): void {
    if (this.#isClosed) return;
    const handlers = (connection: Connection): ConnectionHandlers => ({
      ...receiveFrames(this.#init, connection),
      onDrain: () => this.#onDrain(),
      onClose: () => this.#lost(),
    });
    this.#init.host.net.connect(this.#address, handlers, { timeoutUs: CONNECT_TIMEOUT_US }).then(
      (connection) => this.#connected(connection),
      () => this.#retryLater(),
    );
  }

  #connected(connection: Connection): void {
    if (this.#isClosed) {
      connection.reset();
      return;
    }
    this.#connection = connection;
    this.#isWritable = true;
    this.#pauseUs = RECONNECT_US_MIN;
  }

  #lost(): void {
    this.#connection = null;
    this.#isWritable = false;
    this.#queue = [];
    this.#queueBytes = 0;
    this.#init.host.mark("raft.connection-lost");
    this.#retryLater();
  }

  #retryLater(): void {
    if (this.#isClosed) return;
    const pauseUs = this.#init.host.random.between(this.#pauseUs, 2 * this.#pauseUs);
    this.#pauseUs = Math.min(2 * this.#pauseUs, RECONNECT_US_MAX);
    // The timer can be synchronous, because `connect` queues no microtask: its promise settles in a later event.
    this.#init.host.timers.after(pauseUs, () => this.connect(), { sync: true });
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.reset();
    this.#connection = null;
  }
}
