/**
 * Carries the messages between KV clients and servers, in datagrams or on TCP. TCP is treated as unreliable too: a
 * message is dropped if its connection is down or full, and the client's retries handle that.
 *
 * The first frame on a connection names the client, since the server may see only a proxy's address.
 */
import { borrowing } from "../../sim/borrowing.ts";
import { type Address, type Connection, type ConnectionHandlers, type Host, NetError } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { TEXT32, U16 } from "../kit/fixed-shapes.ts";
import { STREAM_FRAME_BYTES_MAX, StreamFrames, sealedFrame } from "../kit/frame.ts";
import type { Knob } from "../kit/knob.ts";
import { ReusedBuffer } from "../kit/reused-buffer.ts";
import { unseal } from "../kit/sealed.ts";
import { struct } from "../kit/shape.ts";
import { KV_MESSAGE, type KvMessage, kvCodec } from "./protocol.ts";

/** Sends messages back to the client that made a request. Either all of them are sent, or none. */
export type Reply = (...messages: readonly KvMessage[]) => void;
export type RequestHandler = (message: KvMessage, from: Address, reply: Reply) => void;
/** Resolves with true once the next reply on a connection will not be dropped, or with false if it has closed. */
export type Drain = () => Promise<boolean>;
type StreamHandler = (message: KvMessage, from: Address, reply: Reply, drain: Drain) => void;

/** A client's end of the transport. */
export type Channel = {
  send(to: Address, message: KvMessage): void;
  /** Closes the channel's connections, if it has any. The next message opens a new one. */
  disconnect?(): void;
  close(): void;
};
/** Called with each message from a server, and with null if the connection of the last request has failed. */
export type ReplyHandler = (message: KvMessage | null) => void;

/**
 * Size up to which a request is sent to a server that may not be the leader. For a larger request, it is cheaper to
 * find the leader first.
 */
export const CHEAP_REQUEST_BYTES: Knob = { value: 16_384 };
const HELLO = struct<Address>({ host: TEXT32, port: U16 });
const CONNECT_TIMEOUT_US = 500_000;
const KEEP_ALIVE = { idleUs: 5_000_000, intervalUs: 1_000_000, probesMax: 3 };

export function acceptDatagrams(host: Host, port: number, onRequest: RequestHandler): void {
  const socket = host.net.open({
    port,
    codec: kvCodec,
    onMessage: (request, from) =>
      onRequest(request, from, (...messages) => {
        for (const message of messages) socket.send(from, message);
      }),
  });
}

export function acceptStreams(host: Host, port: number, onRequest: StreamHandler): void {
  const buffer = new ReusedBuffer();
  host.net.listen(port, (connection) => {
    let client: Address | null = null;
    connection.setKeepAlive(KEEP_ALIVE);
    const reply: Reply = (...messages) => link.send(messages.map((message) => sealedFrame(KV_MESSAGE, message)));
    const onFrame = (payload: Uint8Array): void => {
      if (client === null) client = unseal(HELLO, payload);
      else onRequest(kvCodec.decode(payload), client, reply, link.drain);
    };
    const link: Link = openLink(connection, onFrame, () => {}, buffer);
    return link.handlers;
  });
}

export function sendDatagrams(host: Host, onReply: ReplyHandler): Channel {
  return host.net.open({ port: 0, codec: kvCodec, onMessage: (message) => onReply(message) });
}

/**
 * A client's TCP connection to one server. `link` is null until the connection is open. Of the requests made in the
 * meantime, only the `latest` is sent.
 */
type Dial = { latest: Uint8Array; link: Link | null; close: () => void };

/** Returns a channel that keeps one TCP connection to each server that it has sent to. */
export function dialStreams(host: Host, onReply: ReplyHandler): Channel {
  const dials = new Map<string, Dial>();
  let lastHost = "";
  const close = (): void => {
    const open = [...dials.values()];
    dials.clear();
    for (const dial of open) dial.close();
  };
  const connect = (to: Address, latest: Uint8Array): void => {
    const dial: Dial = { latest, link: null, close: () => {} };
    dials.set(to.host, dial);
    const onLost = (): void => {
      if (dials.get(to.host) !== dial) return;
      dials.delete(to.host);
      if (to.host === lastHost) onReply(null);
    };
    const onOpen = (connection: Connection): ConnectionHandlers => {
      // After a large request, close by a reset, which discards any unsent bytes. They would slow the next attempt.
      dial.close = () => (dial.latest.length > CHEAP_REQUEST_BYTES.value ? connection.reset() : connection.close());
      dial.link = openLink(connection, (payload) => onReply(kvCodec.decode(payload)), onLost);
      dial.link.send([sealedFrame(HELLO, { host: host.name, port: connection.local.port }), dial.latest]);
      return dial.link.handlers;
    };
    const onStart = (cancel: () => void): void => {
      dial.close = cancel;
    };
    host.net.connect(to, onOpen, { timeoutUs: CONNECT_TIMEOUT_US, onStart }).catch((error: unknown) => {
      if (!(error instanceof NetError)) throw error;
      onLost();
    });
  };
  return {
    send: (to, message) => {
      const frame = sealedFrame(KV_MESSAGE, message);
      const dial = dials.get(to.host);
      lastHost = to.host;
      if (dial === undefined) connect(to, frame);
      else {
        dial.latest = frame;
        dial.link?.send([frame]);
      }
    },
    disconnect: close,
    close,
  };
}

type FrameHandler = (payload: Uint8Array) => void;
type Link = { readonly handlers: ConnectionHandlers; readonly drain: Drain; send(frames: readonly Uint8Array[]): void };

/** With `buffer`, a payload is valid only until `onFrame` returns. */
function openLink(connection: Connection, onFrame: FrameHandler, onLost: () => void, buffer?: ReusedBuffer): Link {
  const frames = new StreamFrames(STREAM_FRAME_BYTES_MAX, buffer);
  const draining: ((isOpen: boolean) => void)[] = [];
  let isWritable = true;
  let isOpen = true;
  const endDrains = (): void => {
    for (const resolve of draining.splice(0)) resolve(isOpen);
  };
  const onClose = (): void => {
    isOpen = false;
    endDrains();
    onLost();
  };
  const onData = (bytes: Uint8Array): void => {
    try {
      for (const payload of frames.push(bytes)) onFrame(payload);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      connection.reset();
      onClose();
    }
  };
  const onDrain = (): void => {
    isWritable = true;
    endDrains();
  };
  return {
    handlers: { onData: borrowing(onData), onDrain, onEnd: () => connection.end(), onClose },
    drain: async () => isOpen && (isWritable || (await new Promise((resolve) => draining.push(resolve)))),
    send: (outgoing) => {
      if (isWritable) for (const frame of outgoing) isWritable = connection.write(frame);
    },
  };
}
