/**
 * Transports between KV clients and servers: datagrams, or TCP if a proxy is between them. The TCP transport is
 * unreliable too: a message is dropped if its connection is down or full, and the client's retries handle that.
 *
 * The first frame on a connection is the client's address, since the server sees only the proxy's address.
 */
import {
  type Address,
  type Connection,
  type ConnectionHandlers,
  type DatagramOptions,
  type DatagramSocket,
  type Host,
  NetError,
} from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { TEXT32, U16 } from "../kit/fixed-shapes.ts";
import { StreamFrames, streamFrame } from "../kit/frame.ts";
import { sealedCodec } from "../kit/sealed.ts";
import { struct } from "../kit/shape.ts";
import { clientName, type KvMessage } from "./protocol.ts";

export type KvTransport = (host: Host, options: DatagramOptions<KvMessage>) => DatagramSocket<KvMessage>;

const HELLO = sealedCodec(struct<Address>({ host: TEXT32, port: U16 }), () => "kv-hello");
const CONNECT_TIMEOUT_US = 500_000;
const KEEP_ALIVE = { idleUs: 5_000_000, intervalUs: 1_000_000, probesMax: 3 };

export const datagrams: KvTransport = (host, options) => host.net.open(options);

/**
 * The server's side of the TCP transport. A reply is sent on the connection that carried the client's latest request.
 */
export const acceptStreams: KvTransport = (host, { port, codec, onMessage }) => {
  const routes = new Map<string, Link>();
  const listener = host.net.listen(port, (connection) => {
    let client: Address | null = null;
    connection.setKeepAlive(KEEP_ALIVE);
    const onFrame = (payload: Uint8Array): void => {
      if (client === null) client = HELLO.decode(payload);
      else {
        routes.set(clientName(client), link);
        void onMessage(codec.decode(payload), client);
      }
    };
    const link: Link = openLink(connection, onFrame, () => {
      if (client !== null && routes.get(clientName(client)) === link) routes.delete(clientName(client));
    });
    return link.handlers;
  });
  return {
    address: listener.address,
    send: (to, message) => routes.get(clientName(to))?.send(codec.encode(message)),
    close: () => listener.close(),
  };
};

/**
 * A client's TCP connection. `link` is null while it is being opened, and `waiting` then holds only the latest request.
 */
type Dial = { readonly to: string; waiting: Uint8Array; link: Link | null; close: () => void };

/** The client's side of the TCP transport. It keeps one connection at a time. */
export const dialStreams: KvTransport = (host, { port, codec, onMessage }) => {
  // This socket only reserves an address, by which servers distinguish this client from others on the same host.
  const identity = host.net.open({ port, codec, onMessage: () => {} });
  let current: Dial | null = null;
  const connect = (to: Address, waiting: Uint8Array): void => {
    current?.close();
    const dial: Dial = { to: clientName(to), waiting, link: null, close: () => {} };
    current = dial;
    const onLost = (): void => {
      if (current === dial) current = null;
    };
    const onOpen = (connection: Connection): ConnectionHandlers => {
      dial.close = () => connection.close();
      dial.link = openLink(connection, (payload) => void onMessage(codec.decode(payload), to), onLost);
      dial.link.send(HELLO.encode(identity.address));
      dial.link.send(dial.waiting);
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
    address: identity.address,
    send: (to, message) => {
      const payload = codec.encode(message);
      // Reconnect whenever the client tries another server. A proxy chooses its backend once per connection, so only a
      // new connection can reach a new leader.
      if (current === null || current.to !== clientName(to)) connect(to, payload);
      else if (current.link === null) current.waiting = payload;
      else current.link.send(payload);
    },
    close: () => {
      current?.close();
      identity.close();
    },
  };
};

type Link = { readonly handlers: ConnectionHandlers; send(payload: Uint8Array): void };

function openLink(connection: Connection, onFrame: (payload: Uint8Array) => void, onClose: () => void): Link {
  const frames = new StreamFrames();
  let isWritable = true;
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
  };
  return {
    handlers: { onData, onDrain, onEnd: () => connection.end(), onClose },
    send: (payload) => {
      if (isWritable) isWritable = connection.write(streamFrame(payload));
    },
  };
}
