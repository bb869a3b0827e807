/** Types of the events that a test observes at the sockets of a TCP proxy. The proxy reports nothing itself. */

export type Side = "client" | "backend";

export type ProxyEvent =
  | { readonly type: "accept"; readonly from?: string }
  | { readonly type: "connected" | "connect-failed" }
  | { readonly type: "connect"; readonly backend: string }
  /** Socket events that the proxy receives. */
  | { readonly type: "data"; readonly side: Side; readonly bytes: number }
  | { readonly type: "drain" | "peer-end" | "closed" | "error"; readonly side: Side }
  /** Calls that the proxy makes on a socket. */
  | { readonly type: "write"; readonly side: Side; readonly bytes: number; readonly isFull: boolean }
  | { readonly type: "end" | "reset" | "close" | "pause" | "resume" | "keep-alive"; readonly side: Side };

/**
 * An event at one of the proxy's sockets. `client` numbers the accepted connections of a boot, and `atUs` is the
 * proxy's monotonic time.
 */
export type ProxyRecord = ProxyEvent & { readonly client: number; readonly atUs: number };

/** An entry that the `backends` callback returned, with the proxy's `statusOf` at that moment. */
export type ListedBackend = {
  readonly backend: string;
  readonly weight: number;
  readonly isReachable: boolean;
  readonly connections: number;
  readonly isBreakerOpen: boolean;
};

/**
 * A report from the client or backend of one exchange through the proxy. `from` is the client's address, and `stallUs`
 * is how long the ends deliberately stop reading.
 */
export type ExchangeRecord = { readonly id: number } & (
  | { readonly type: "begin"; readonly from: string; readonly stallUs: number }
  | { readonly type: "give-up" }
  | { readonly type: "short"; readonly side: Side; readonly bytes: number; readonly dueBytes: number }
);

export type ProxyRecords = {
  readonly "proxy.exchange": ExchangeRecord;
  readonly "proxy.socket": ProxyRecord;
  /** The backends with a positive weight, as the operator has set them. */
  readonly "proxy.backends": readonly string[];
  /** The result of a call that the proxy made to its `backends` callback. The list is empty if the callback threw. */
  readonly "proxy.listed": readonly ListedBackend[];
  /** The proxy was asked to stop. The value is the monotonic time from which it may reset its connections. */
  readonly "proxy.stop": number;
  /** The number of open connections, as returned by a call of the proxy's `connections` method. */
  readonly "proxy.connections": number;
  /** The proxy's `drain` has resolved. */
  readonly "proxy.drained": null;
};
