/** What is observed at the sockets of a TCP proxy. The proxy reports nothing itself. */

export type Side = "client" | "backend";

export type ProxyEvent =
  | { readonly type: "accept"; readonly from?: string }
  | { readonly type: "connected" | "connect-failed" }
  | { readonly type: "connect"; readonly backend: string }
  /** The proxy's inputs. */
  | { readonly type: "data"; readonly side: Side; readonly bytes: number }
  | { readonly type: "drain" | "peer-end" | "closed" | "error"; readonly side: Side }
  /** What it does. */
  | { readonly type: "write"; readonly side: Side; readonly bytes: number; readonly isFull: boolean }
  | { readonly type: "end" | "reset" | "close" | "pause" | "resume" | "keep-alive"; readonly side: Side };

/** `client` numbers the accepted connections of a boot. `atUs` is the proxy's monotonic time. */
export type ProxyRecord = ProxyEvent & { readonly client: number; readonly atUs: number };

/** An entry that the `backends` callback returned, with the proxy's `statusOf` at that moment. */
export type ListedBackend = {
  readonly backend: string;
  readonly weight: number;
  readonly isReachable: boolean;
  readonly connections: number;
  readonly isBreakerOpen: boolean;
};

/** What the two ends of an exchange report. `from` is the client's address, and `stallUs` how long the ends do not read. */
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
  /** The proxy has called `backends`. The list is empty if that threw. */
  readonly "proxy.listed": readonly ListedBackend[];
  /** The proxy was told to stop, and may reset its connections from this monotonic time on. */
  readonly "proxy.stop": number;
};
