/**
 * Reads all TCP sockets into one buffer, and writes from a caller's array straight to the kernel. Node's streams
 * allocate a buffer for each read and keep the array of each write, which is most of what relaying bytes costs.
 */
import { writeSync } from "node:fs";
import { connect, type OnReadOpts, Socket, type TcpNetConnectOpts } from "node:net";
import { codeOf } from "./errors.ts";

const SHARED: Buffer = Buffer.allocUnsafeSlow(1 << 18);

/** Node's internal field for the libuv handle of a socket. On Windows, its descriptor is -1. */
type Handled = { _handle?: { readonly fd?: number } | null };

/** True if the next read of any socket overwrites these bytes. */
export function isShared(bytes: Uint8Array): boolean {
  return bytes.buffer === SHARED.buffer;
}

/** Returns a socket's file descriptor, or -1 if it has none. */
export function descriptorOf(socket: Socket): number {
  return (socket as Handled)._handle?.fd ?? -1;
}

/** Connects a socket whose `data` events may carry shared bytes. */
export function connectSharing(options: TcpNetConnectOpts): Socket {
  const socket: Socket = connect({ ...options, onread: sharedReads(() => socket) });
  return socket;
}

/**
 * Replaces an accepted socket with one whose `data` events may carry shared bytes. A server has no option `onread`, so
 * the handle moves to a new socket.
 */
export function acceptSharing(accepted: Socket): Socket {
  const handle = (accepted as Handled)._handle;
  (accepted as Handled)._handle = null;
  const options = { handle, allowHalfOpen: true, onread: sharedReads(() => socket) };
  const socket: Socket = new Socket(options);
  return socket;
}

function sharedReads(socketOf: () => Socket): OnReadOpts {
  const callback = (count: number): boolean => {
    const socket = socketOf();
    const bytes = SHARED.subarray(0, count);
    // Bytes that must wait go into the stream's own buffer, which stops the reading when it is full.
    if (!socket.readableFlowing || socket.readableLength > 0) return socket.push(Buffer.from(bytes));
    socket.emit("data", bytes);
    return true;
  };
  return { buffer: SHARED, callback };
}

/** Gives the kernel as many bytes as it takes without waiting, and returns the rest. */
export function writeAtOnce(socket: Socket, bytes: Uint8Array): Uint8Array {
  const descriptor = descriptorOf(socket);
  // The descriptor of a TLS socket lies below the encryption.
  if (descriptor < 0 || socket.writableLength > 0 || "encrypted" in socket) return bytes;
  try {
    return bytes.subarray(writeSync(descriptor, bytes));
  } catch (error) {
    if (codeOf(error) === "EAGAIN") return bytes;
    socket.destroy(error as Error);
    return bytes.subarray(bytes.length);
  }
}
