/** What the sockets of guests ask of a simulated network, besides the options of `Net`. */
import type { ConnectOptions } from "../host.ts";

export type SocketListenOptions = {
  readonly backlogMax?: number;
  /** How many connections the process has been told of, but keeps in a queue of its own. They count as backlog. */
  readonly queued?: () => number;
};

export type SocketConnectOptions = ConnectOptions & {
  /** By default, the next free one. The attempt fails with EADDRINUSE if a connection has the same two ends. */
  readonly localPort?: number;
  /** Called immediately with the local port. */
  readonly onPort?: (port: number) => void;
};
