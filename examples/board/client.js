// Keeps a document in sync with the server, and reconnects after every failure. It works for any record.
import { CrdtError, DecodeError } from "seedbed/crdt";
import {
  CHANGES,
  CURSOR,
  decode,
  encode,
  fromJson,
  HEARTBEAT_MS,
  REFUSED,
  SAVED,
  TOO_LARGE,
  toJson,
  VERSION,
} from "./protocol.js";

/** A dead connection often stays open, so the client gives it up after this time without a message. */
const SILENCE_MS = 3 * HEARTBEAT_MS;
const RETRY_MS = { min: 200, max: 5_000 };

export class Client {
  /**
   * "saved" if the server has synced every local edit to its disk, and "saving" if it has not yet. Otherwise "offline",
   * or "refused" after an error that reconnecting cannot fix, which `error` then describes.
   */
  status = "offline";
  error = null;
  /** The cursors of the other clients, by the number that the server gave their connection. */
  cursors = new Map();

  #document;
  #url;
  #onChange;
  #socket = null;
  /** The one timer: for the server's silence while there is a socket, and otherwise for the next attempt. */
  #timer;
  #retryMs = RETRY_MS.min;
  /** The number of CHANGES messages sent on this connection. It is 0 until the handshake has ended. */
  #sentCount = 0;
  #cursor = null;

  /** `onChange` is called when `status` or `cursors` may have changed. */
  constructor(document, url, onChange) {
    this.#document = document;
    this.#url = url;
    this.#onChange = onChange;
    // Changes need no queue while the client is offline, because the next handshake finds what the server lacks.
    document.subscribe(({ changes, origin }) => {
      if (origin !== this && this.#sentCount > 0) this.#sendChanges(changes);
    });
    this.connect();
  }

  connect() {
    if (this.#socket !== null) return;
    const socket = new WebSocket(this.#url);
    socket.binaryType = "arraybuffer";
    socket.onopen = () => socket.send(encode(VERSION, this.#document.version()));
    socket.onmessage = ({ data }) => {
      this.#setTimer(() => this.#reconnect(), SILENCE_MS);
      try {
        this.#handle(decode(data));
      } catch (error) {
        if (!(error instanceof DecodeError || error instanceof CrdtError)) throw error;
        this.disconnect(error.message);
      }
    };
    // Every error is followed by a close event.
    socket.onerror = () => {};
    socket.onclose = ({ code, reason }) => {
      if (code === REFUSED) this.disconnect(reason);
      else if (code === TOO_LARGE) this.disconnect("The changes are too large for the server.");
      else this.#reconnect();
    };
    this.#socket = socket;
    this.#setTimer(() => this.#reconnect(), SILENCE_MS);
  }

  /** Goes offline until `connect` is called. */
  disconnect(error = null) {
    clearTimeout(this.#timer);
    if (this.#socket !== null) Object.assign(this.#socket, { onopen: null, onmessage: null, onclose: null }).close();
    this.#socket = null;
    this.#sentCount = 0;
    this.cursors.clear();
    this.error = error;
    this.#setStatus(error === null ? "offline" : "refused");
  }

  /** Shows a JSON value to the other clients, for as long as this client is connected. */
  shareCursor(cursor) {
    this.#cursor = cursor;
    if (this.#sentCount > 0) this.#socket.send(encode(CURSOR, toJson(cursor)));
  }

  #handle({ kind, payload }) {
    if (kind === VERSION) {
      this.#sendChanges(this.#document.changesSince(payload));
      this.shareCursor(this.#cursor);
    } else if (kind === CHANGES) {
      // If the changes wait for earlier ones, a new handshake fetches those.
      if (!this.#document.receive(payload, { origin: this })) this.#reconnect();
    } else if (kind === SAVED) {
      this.#retryMs = RETRY_MS.min;
      if (fromJson(payload) === this.#sentCount) this.#setStatus("saved");
    } else if (kind === CURSOR) {
      const { peer, cursor } = fromJson(payload);
      if (cursor === null) this.cursors.delete(peer);
      else this.cursors.set(peer, cursor);
      this.#onChange();
    }
  }

  #sendChanges(changes) {
    this.#socket.send(encode(CHANGES, changes));
    this.#sentCount += 1;
    this.#setStatus("saving");
  }

  #reconnect() {
    this.disconnect();
    // The random factor keeps the clients of a restarted server from returning all at once.
    this.#setTimer(() => this.connect(), this.#retryMs * (0.5 + Math.random() / 2));
    this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS.max);
  }

  #setTimer(callback, delayMs) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(callback, delayMs);
  }

  #setStatus(status) {
    this.status = status;
    this.#onChange();
  }
}
