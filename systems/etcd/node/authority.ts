/**
 * Works around etcd's Go client 3.4, which sends a whole URL as `:authority` in maintenance calls such as `etcdctl
 * endpoint status`. Node's HTTP/2 rejects the slashes, and has no option to accept them. So this module reads the start
 * of each connection, and replaces the slashes in its first headers with dots. Later requests refer to that entry of
 * the HPACK table.
 *
 * Clients send no request before the server's SETTINGS frame. This module therefore sends an empty one, and removes the
 * client's acknowledgement from the stream.
 */
import type { Socket } from "node:net";

const PREFACE_BYTES = 24;
const FRAME_HEADER_BYTES = 9;
const SETTINGS = 4;
const WINDOW_UPDATE = 8;
const ACK = 1;
const NO_SETTINGS = Uint8Array.of(0, 0, 0, SETTINGS, 0, 0, 0, 0, 0);
/** If a client sends no request for this long, its connection is passed on without rewriting any header. */
const FIRST_REQUEST_MS_MAX = 2_000;
/** Maximum number of bytes buffered at the start of a connection. It allows for one window of data, plus headers. */
const START_BYTES_MAX = 1_048_576;

/** The HPACK byte that begins a literal `:authority` header which is added to the dynamic table. */
const AUTHORITY = 0x41;
const IS_HUFFMAN = 0x80;
/** The Huffman codes of "http:" and "https:", of "//" and of ".." (RFC 7541, appendix B). */
const SCHEMES = ["10011101001010011010111011100", "1001110100101001101011010001011100"];
const SLASHES = "011000011000";
const DOTS = "010111010111";
const PREFIX_BYTES = 6;

/**
 * Fixes the `:authority` header of the first request, and calls `proceed` when the socket is ready for an HTTP/2
 * server. Never calls it if the client does not acknowledge the SETTINGS frame.
 */
export function fixAuthority(socket: Socket, proceed: () => void): void {
  let start = Buffer.alloc(0);
  let at = PREFACE_BYTES;
  let isAcknowledged = false;
  let hasWaited = false;
  const finishIfReady = (): void => {
    if (!isAcknowledged || !hasWaited || socket.destroyed) return;
    clearTimeout(timer);
    socket.off("readable", read).unshift(start);
    proceed();
  };
  const timer = setTimeout(() => {
    hasWaited = true;
    finishIfReady();
  }, FIRST_REQUEST_MS_MAX);
  const read = (): void => {
    for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) start = Buffer.concat([start, chunk]);
    if (start.length > START_BYTES_MAX) socket.destroy();
    while (at + FRAME_HEADER_BYTES <= start.length) {
      const end = at + FRAME_HEADER_BYTES + start.readUIntBE(at, 3);
      const [type, flags] = start.subarray(at + 3);
      if (end > start.length) break;
      if (type === SETTINGS && flags === ACK && !isAcknowledged) {
        isAcknowledged = true;
        start = Buffer.concat([start.subarray(0, at), start.subarray(end)]);
        continue;
      }
      if (type !== SETTINGS && type !== WINDOW_UPDATE && !hasWaited) {
        hasWaited = true;
        replaceSlashes(start.subarray(at + FRAME_HEADER_BYTES, end));
      }
      at = end;
    }
    finishIfReady();
  };
  socket.write(NO_SETTINGS);
  socket.on("readable", read);
  read();
}

function replaceSlashes(block: Buffer): void {
  for (let at = 2; at + PREFIX_BYTES <= block.length; at++) {
    if (block[at - 2] !== AUTHORITY || block[at - 1]! < IS_HUFFMAN) continue;
    const bits = block.readUIntBE(at, PREFIX_BYTES).toString(2);
    const scheme = SCHEMES.find((each) => bits.length === 8 * PREFIX_BYTES && bits.startsWith(each + SLASHES));
    if (scheme === undefined) continue;
    const fixed = scheme + DOTS + bits.slice(scheme.length + DOTS.length);
    block.writeUIntBE(Number.parseInt(fixed, 2), at, PREFIX_BYTES);
    return;
  }
}
