/**
 * Reads all TCP sockets into one shared buffer, and writes from a caller's array straight to the kernel. Node's streams
 * allocate a buffer for each read and queue the array of each write, which dominates the cost of a proxy.
 */
import { writeSync } from "node:fs";
import { type OnReadOpts, type Server, Socket } from "node:net";
import { type Binding, bindTcp } from "./bind.ts";
import { codeOf } from "./errors.ts";

const SHARED: Buffer = Buffer.allocUnsafeSlow(1 << 18);

/** A socket or server with Node's internal field for its libuv handle. On Windows, the handle's `fd` is -1. */
type Handled = { _handle?: { readonly fd?: number; onconnection?(status: number, handle: unknown): void } | null };

/** True if `bytes` is a view of the shared read buffer, which the next read of any socket overwrites. */
export function isShared(bytes: Uint8Array): boolean {
  return bytes.buffer === SHARED.buffer;
}

/** Returns a socket's file descriptor, or -1 if it has none. */
export function descriptorOf(socket: Socket): number {
  return (socket as Handled)._handle?.fd ?? -1;
}

/**
 * Connects a socket that reads into the shared buffer. The bytes of a `data` event are valid only until the next read
 * of any socket, so a listener must copy what it keeps.
 */
export function connectSharing(host: string, port: number, localAddress: string | undefined): Socket {
  return sharingSocket(undefined).connect({ host, port, localAddress }).setNoDelay(true);
}

/**
 * Binds a server whose sockets read into the shared buffer, like those of `connectSharing`. A server has no option
 * `onread`, so this replaces the callback that wraps each accepted handle. A failed `accept`, such as EMFILE, is
 * ignored.
 */
export function bindSharing(ip: string, port: number, backlog?: number): Binding<Server> {
  const binding = bindTcp(ip, port, backlog);
  if (binding.port === null) return binding;
  (binding.socket as Handled)._handle!.onconnection = (status, handle) => {
    if (status === 0) binding.socket.emit("connection", sharingSocket(handle).setNoDelay(true));
  };
  return binding;
}

function sharingSocket(handle: unknown): Socket {
  const onread = sharedReads(() => socket);
  // The last three options only repeat Node's defaults. Without them, Node 20 creates new V8 hidden classes for each
  // socket.
  const options = { handle, onread, allowHalfOpen: true, emitClose: false, autoDestroy: true, decodeStrings: false };
  const socket: Socket = new Socket(options);
  return socket;
}

function sharedReads(socketOf: () => Socket): OnReadOpts {
  const callback = (count: number): boolean => {
    const socket = socketOf();
    const bytes = SHARED.subarray(0, count);
    // If the socket is paused or has a backlog, copy the bytes into the stream's own buffer. `push` returns false when
    // that buffer is full, which stops the reading.
    if (!socket.readableFlowing || socket.readableLength > 0) return socket.push(Buffer.from(bytes));
    socket.emit("data", bytes);
    return true;
  };
  return { buffer: SHARED, callback };
}

/** Writes as many bytes as the kernel accepts without blocking, and returns the bytes that were not written. */
export function writeAtOnce(socket: Socket, bytes: Uint8Array): Uint8Array {
  const descriptor = descriptorOf(socket);
  // Never write to the descriptor of a TLS socket, because that would bypass the encryption.
  if (descriptor < 0 || socket.writableLength > 0 || "encrypted" in socket) return bytes;
  try {
    return bytes.subarray(writeSync(descriptor, bytes));
  } catch (error) {
    if (codeOf(error) === "EAGAIN") return bytes;
    socket.destroy(error as Error);
    return bytes.subarray(bytes.length);
  }
}
