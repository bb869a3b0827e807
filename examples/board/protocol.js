// The messages between a client and the server. Each has one byte for its kind, and then its payload.
//
// A connection begins with a handshake. The client sends VERSION, the server replies with CHANGES and its own VERSION,
// and the client replies with CHANGES. From then on, each side sends every further change as it happens.

/** The sender's `version()`. The receiver replies with the changes that the sender lacks. */
export const VERSION = 0;
/** Bytes for the receiver's `receive`. */
export const CHANGES = 1;
/** From the server, as JSON: how many CHANGES messages of this connection are synced to its disk. */
export const SAVED = 2;
/** As JSON: a client's cursor, or null. The server forwards it as `{ peer, cursor }`, and does not store it. */
export const CURSOR = 3;
/** From the server, every `HEARTBEAT_MS`. It has no payload. */
export const HEARTBEAT = 4;

export const HEARTBEAT_MS = 5_000;

/** The server closes a connection with this code if another attempt would fail in the same way. */
export const REFUSED = 4000;
/** The standard code with which a WebSocket closes after a message that is too large. */
export const TOO_LARGE = 1009;

export function encode(kind, payload = []) {
  const message = new Uint8Array(1 + payload.length);
  message[0] = kind;
  message.set(payload, 1);
  return message;
}

export function decode(data) {
  const message = new Uint8Array(data);
  return { kind: message[0], payload: message.subarray(1) };
}

export const toJson = (value) => new TextEncoder().encode(JSON.stringify(value));
export const fromJson = (payload) => JSON.parse(new TextDecoder().decode(payload));
