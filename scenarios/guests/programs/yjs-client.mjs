import assert from "node:assert";
import { WebSocket } from "ws";
import { WebsocketProvider } from "y-websocket";
import { Doc } from "yjs";
import { invoking } from "./operations.mjs";

// Adds a handshake timeout, which ws and y-websocket lack by default. A peer would wait forever if the server lost
// power then.
class BoundedSocket extends WebSocket {
  constructor(url, protocols) {
    super(url, protocols, { handshakeTimeout: 2_000 });
  }
}

const doc = new Doc();
const list = doc.getArray("list");
const provider = new WebsocketProvider("ws://n1", "room", doc, { WebSocketPolyfill: BoundedSocket, disableBc: true });

export const invoke = invoking({
  add: (value) => list.push([value]),
  // Wait for the server to echo an awareness update, because a connection to a crashed server counts as synced until it
  // is used.
  ping: async () => {
    assert(provider.synced, "not synced");
    provider.awareness.setLocalState({});
    await new Promise((resolve) => provider.ws.once("message", resolve));
  },
  read: () => list.toArray(),
});
