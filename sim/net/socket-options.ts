/**
 * Additional socket options of the simulated network, beyond those of `Net`. The sockets of guest programs use them.
 */
import type { ConnectOptions } from "../host.ts";

export type SocketListenOptions = {
  readonly backlogMax?: number;
  /**
   * Returns the number of connections that the process has accepted but still keeps in its own queue. They count
   * towards the backlog.
   */
  readonly queued?: () => number;
};

export type SocketConnectOptions = ConnectOptions & {
  /**
   * The local port to use. Default: the next free port. The attempt fails with EADDRINUSE if a connection with the same
   * two addresses exists.
   */
  readonly localPort?: number;
  /** Called immediately with the local port. */
  readonly onPort?: (port: number) => void;
};
