/** Binds ports at once. `Net.listen` and `Net.open` are synchronous, but Node first looks up even a numeric address. */
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { createServer, isIP, type Server } from "node:net";
import { codeOf, messageOf, StartError } from "./errors.ts";

export const PORT_MAX = 65_535;
const BACKLOG = 511;
const RECEIVE_BUFFER_BYTES = 4 << 20;
/** macOS refuses a datagram that is larger than the send buffer, which has 9,216 bytes by default. */
const SEND_BUFFER_BYTES = 1 << 18;

/** `port` is null if the socket is not bound; `failure` then resolves with the reason. */
export type Binding<S> = { readonly socket: S; readonly port: number | null; readonly failure: Promise<Error> };

/** The step of `listen` after the lookup. Node keeps it under this name for the packages that wrap it. */
type Listens = { _listen2(address: string, port: number, family: number, backlog: number): void };

export function bindTcp(ip: string, port: number, backlog: number = BACKLOG): Binding<Server> {
  const socket = createServer({ allowHalfOpen: true, noDelay: true });
  // The listener stays: an error of one `accept`, such as EMFILE, must not end the process.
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
    // Some systems refuse a size above their limit; the default then applies.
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
