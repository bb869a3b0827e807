/**
 * Binds ports synchronously, as `Net.listen` and `Net.open` require. Node's own API first does an asynchronous lookup,
 * even of a numeric address.
 */
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { createServer, isIP, type Server } from "node:net";
import { codeOf, messageOf, StartError } from "./errors.ts";

export const PORT_MAX = 65_535;
const BACKLOG = 511;
const RECEIVE_BUFFER_BYTES = 4 << 20;
/**
 * Size of a UDP socket's send buffer. macOS refuses datagrams larger than this buffer, whose default is 9,216 bytes.
 */
const SEND_BUFFER_BYTES = 1 << 18;

/** The result of binding a socket. `port` is null if binding failed, and `failure` then resolves with the error. */
export type Binding<S> = { readonly socket: S; readonly port: number | null; readonly failure: Promise<Error> };

/**
 * Node's internal method for the part of `listen` after the address lookup. Node keeps this name stable for packages
 * that wrap it.
 */
type Listens = { _listen2(address: string, port: number, family: number, backlog: number): void };

export function bindTcp(ip: string, port: number, backlog: number = BACKLOG): Binding<Server> {
  const socket = createServer({ allowHalfOpen: true, noDelay: true });
  // Never remove this error listener: a failed `accept`, such as EMFILE, must not crash the process.
  const failure = new Promise<Error>((resolve) => socket.on("error", resolve));
  (socket as Server & Listens)._listen2(ip, port, isIP(ip), backlog);
  const bound = socket.address();
  return { socket, port: typeof bound === "object" ? (bound?.port ?? null) : null, failure };
}

export function bindUdp(ip: string, port: number): Binding<UdpSocket> {
  const family = isIP(ip);
  const socket = createSocket({
    type: family === 6 ? "udp6" : "udp4",
    lookup: (address, _options, callback) => callback(null, address, family),
  });
  const failure = new Promise<Error>((resolve) => socket.on("error", resolve));
  let isBound = false;
  socket.bind({ address: ip, port, exclusive: true }, () => {
    isBound = true;
  });
  if (!isBound) {
    socket.close();
    return { socket, port: null, failure };
  }
  try {
    socket.setSendBufferSize(SEND_BUFFER_BYTES);
    socket.setRecvBufferSize(RECEIVE_BUFFER_BYTES);
  } catch {
    // Some systems refuse a buffer size above their limit. The default size then applies.
  }
  return { socket, port: socket.address().port, failure };
}

export function portError(protocol: "TCP" | "UDP", ip: string, port: number, error: unknown): StartError {
  const reasons: { readonly [code: string]: string } = {
    EADDRINUSE: "it is already in use",
    EADDRNOTAVAIL: "this machine does not have that address",
    EACCES: "permission denied",
  };
  const reason = reasons[codeOf(error) ?? ""] ?? messageOf(error);
  return new StartError("port", `Cannot listen on ${protocol} port ${port} of ${ip}: ${reason}.`);
}
