/**
 * Limits the closing handshake of a WebSocket as Chromium does (net/websockets/websocket_channel.cc). Node's WebSocket
 * has no such limits: it waits until the server closes the TCP connection.
 */
import type { Timer } from "../../../sim/host.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

/** How long a browser waits for the server's close frame, after it has sent its own. */
const FRAME_WAIT_US = 60_000_000;
/** How long a browser waits for the server to close the connection, after both have sent a close frame. */
const CLOSE_WAIT_US = 2_000_000;
const CLOSE_OPCODE = 8;

/**
 * Closes a WebSocket's TCP socket if its closing handshake takes too long. `channels` is the boot's
 * `node:diagnostics_channel`. Call the returned function whenever a WebSocket opens. That call returns a second
 * function, which must be called when the program closes this WebSocket.
 */
export function limitClosingHandshakes({ host }: Boot, channels: Internal): () => () => void {
  const upgrading = new Set<Internal>();
  channels["subscribe"]("undici:client:sendHeaders", ({ request, socket }: Internal) => {
    if (request["upgrade"]) upgrading.add(socket["once"]("close", () => upgrading.delete(socket)));
  });
  return () => {
    // Find the socket of the WebSocket that has just opened: the newest socket with an upgrade request and a "data"
    // listener. A WebSocket over HTTP/2 has no such socket, and gets no time limit.
    const socket = [...upgrading].findLast((each) => each["listenerCount"]("data") > 0);
    if (socket === undefined) return () => {};
    upgrading.delete(socket);
    let timer: Timer | null = null;
    const destroyAfter = (delayUs: number): void => {
      timer?.cancel();
      timer = host.timers.after(delayUs, () => void socket["destroy"]());
    };
    socket["on"](
      "data",
      onCloseFrame(() => destroyAfter(CLOSE_WAIT_US)),
    );
    socket["once"]("close", () => timer?.cancel());
    return () => void (timer !== null || socket["destroyed"] || destroyAfter(FRAME_WAIT_US));
  };
}

/** Returns a listener for the bytes that a server sends. It calls `found` when a close frame begins (RFC 6455, 5.2). */
function onCloseFrame(found: () => void): (chunk: Buffer) => void {
  let header: number[] = [];
  let payloadLeft = 0;
  return (chunk) => {
    for (let i = 0; i < chunk.length; ) {
      const skipped = Math.min(payloadLeft, chunk.length - i);
      payloadLeft -= skipped;
      i += skipped;
      if (skipped > 0) continue;
      header.push(chunk[i++]!);
      const [first = 0, length = 0, ...extended] = header;
      if (header.length < (length === 126 ? 4 : length === 127 ? 10 : 2)) continue;
      payloadLeft = length < 126 ? length : extended.reduce((sum, byte) => sum * 256 + byte);
      header = [];
      if ((first & 0xf) === CLOSE_OPCODE) found();
    }
  };
}
