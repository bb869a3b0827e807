/**
 * The interface between the range store and a service that keeps its rows there: what the service implements, and what
 * a range provides to it. All keys in this file omit the service's prefix byte.
 */
import type { Host } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { HybridClock, Timestamp } from "../kit/hybrid-clock.ts";
import type { Shape } from "../kit/shape.ts";
import type { Span } from "./keys.ts";

/** Maximum size of an encoded request or response. */
export const MESSAGE_BYTES_MAX = 1_048_576;

/** What a client needs in order to call a service: its key prefix, and the encodings of its requests and responses. */
export type Protocol<Request, Response> = {
  readonly prefix: number;
  readonly request: Shape<Request>;
  readonly response: Shape<Response>;
  /**
   * True if the request only reads, at a timestamp from the client's clock. The router then rejects a response which
   * proves that this clock is too far behind, because the read may have missed recent writes. Default: false.
   */
  readsAtClientTime?(request: Request): boolean;
};

/** A service that stores its rows in the range store. Every node of a cluster must run the same services. */
export type Service<Row, Request, Response, Command> = Protocol<Request, Response> & {
  /** The encoding of the service's rows. A row must be treated as immutable. */
  readonly row: Shape<Row>;
  readonly command: Shape<Command>;
  /**
   * Creates the service's request handler. Called whenever a node starts serving a range that may hold keys of this
   * service.
   */
  open(period: LeasePeriod<Row, Response, Command>): Handler<Request, Response>;
  /** Runs a committed command on every replica. It must be deterministic and must not throw. */
  apply(rows: Rows<Row>, command: Command, at: Applying): Response;
  /**
   * True if the request stores new data. While the disk is nearly full, such a request is rejected and retried.
   * Default: false.
   */
  addsData?(request: Request): boolean;
  /**
   * True if the row needs background work, so that `scanPending` must visit it. The result may depend only on the row.
   * Default: false.
   */
  isPending?(row: Row): boolean;
  /**
   * Returns the first key of the group of rows that `key` belongs to. A split never divides such a group. Default:
   * `key` itself.
   */
  boundaryOf?(key: Bytes): Bytes;
};

// biome-ignore lint/suspicious/noExplicitAny: a list of services has another set of types for each
export type AnyService = Service<any, any, any, any>;

/**
 * A service's request handler for one lease period. It holds the leaseholder's in-memory state, such as a timestamp
 * cache or waiting requests.
 */
export type Handler<Request, Response> = {
  /**
   * Handles a request. A duplicate of a request may be handled again, even after a reply was sent, unless a `write`
   * with its `call` was applied. So a refusal that must be final has to be such a write. Duplicates never run
   * concurrently within one lease period.
   *
   * Reject with RangesError "invalid" to refuse the request. After a RetryError or another RangesError, the router
   * retries. Any other error crashes the node.
   */
  handle(request: Request, call: Call): Promise<Response>;
  /**
   * Runs the service's background work. Called every `tickUs`, even in an idle range, unless the previous call is still
   * running. RetryError and RangesError are ignored.
   */
  tick?(): void | Promise<void>;
  /** Called when the lease period has ended. The clients of unfinished requests have already been redirected. */
  close?(): void;
};

/**
 * Identifies a request that is being handled. `key` is the key by which it was routed, and is within the range's
 * bounds.
 */
export type Call = { readonly key: Bytes; readonly id: string; readonly issued: Timestamp };

/**
 * A service's access to a range during one lease period: the time in which one node serves the range under one lease
 * with unchanged bounds. A leader change, split or merge ends the period, and `read` and `write` then reject with
 * RetryError. They reject with RangesError "invalid" for a span outside `bounds`. The range store sets all optional
 * fields, but a test double need not.
 */
export type LeasePeriod<Row, Response, Command> = {
  readonly range: number;
  readonly bounds: Span;
  /**
   * The part of `bounds` that this node was also the last to serve, in this boot, so that in-memory state about it is
   * still valid. Null if there is none, or if that is uncertain.
   */
  readonly inherited?: Span | null;
  /**
   * Maximum number of requests that the range handles at a time. A service must not let waiting requests use up this
   * limit.
   */
  readonly requestsMax?: number;
  /** A timestamp at or above every read and write of these keys in earlier lease periods, of any range. */
  readonly floor: Timestamp;
  /**
   * The node's hybrid clock, which is at or above `floor`. Incoming requests do not advance it: use `read` or
   * `clock.update` for that.
   */
  readonly clock: HybridClock;
  readonly host: Host;
  readonly router: Router;
  /** Raft log index of the last applied command. The rows change only when this does. */
  readonly index?: number;
  /** Returns false once the lease period has ended. */
  isOpen(): boolean;
  /**
   * The applied rows, read without checking the lease or latches. They may be stale, so use them only to plan
   * background work, never in a response.
   */
  readonly rows: ReadRows<Row>;
  /**
   * Runs `query` once the lease covers both the current time and `timestamp` (null means now), and no earlier write
   * that overlaps `spans` is in progress. The clock is advanced to `timestamp`. If that is further ahead than the
   * maximum clock offset, it rejects with RetryError.
   */
  read<T>(spans: readonly Span[], timestamp: Timestamp | null, query: (rows: ReadRows<Row>) => T): Promise<T>;
  /**
   * Waits for the lease and for conflicting operations, then calls `build` and proposes its command in the same
   * synchronous step. Resolves with the result of `apply`. After a RetryError the command may still be applied, but
   * only before the next lease period begins.
   *
   * With `call`, the command is applied at most once for that request, and duplicates get the stored result without
   * reaching the handler. With no spans, commands on one key are pipelined, and `build` does not see the effects of
   * those in flight.
   */
  write(
    spans: readonly Span[],
    build: (rows: ReadRows<Row>, now: Timestamp) => { readonly command: Command } | { readonly response: Response },
    call?: Call,
  ): Promise<Response>;
  /** Takes write latches on `spans`, and holds them until `work` ends. The range does not split in the meantime. */
  hold?<T>(spans: readonly Span[], work: () => Promise<T>): Promise<T>;
};

/**
 * Read access to a service's rows in one range. With a storage engine, `get` and the scans throw RetryError if the
 * engine has failed, and may do so after the lease period has ended.
 */
export type ReadRows<Row> = {
  /**
   * A number that the service stores per range, initially 0, and can only raise. A split copies it to both halves, and
   * a merge keeps the larger value.
   */
  readonly threshold: number;
  get(key: Bytes): Row | undefined;
  /**
   * Visits the range's rows within a span in order, until `visit` returns false. `visit` must not add or delete rows.
   */
  scan(span: Span, visit: (key: Bytes, row: Row) => boolean | undefined, isBackward?: boolean): void;
  /** Like `scan`, but may skip rows for which `Service.isPending` is false, to avoid reading them from disk. */
  scanPending?(span: Span, visit: (key: Bytes, row: Row) => boolean | undefined): void;
  /** A hint that the rows of these ascending keys are about to be read or written, in this order. */
  prefetch?(items: readonly (Bytes | { readonly key: Bytes })[]): void;
};

/** Calls `rows.scanPending`, or falls back to a full scan for a test double that lacks that method. */
export function scanPending<Row>(rows: ReadRows<Row>, span: Span, visit: Parameters<ReadRows<Row>["scan"]>[1]): void {
  (rows.scanPending ?? rows.scan).call(rows, span, visit);
}

/**
 * Read and write access to a service's rows while a command is applied. `put` throws RangeError for a key outside the
 * range's bounds, which are the same as when the command was proposed.
 */
export type Rows<Row> = ReadRows<Row> & {
  put(key: Bytes, row: Row): void;
  delete(key: Bytes): void;
  raiseThreshold(threshold: number): void;
};

/**
 * The context in which a command is applied. `range` and the log `index` are the same on every replica, and on a replay
 * after a restart.
 */
export type Applying = {
  readonly range: number;
  readonly index: number;
  readonly bounds: Span;
  /** The leaseholder's clock when it proposed the command, which is the `now` that `build` received. */
  readonly timestamp: Timestamp;
  readonly host: Pick<Host, "name" | "observe" | "channel" | "mark">;
};

/** A response, with the id and bounds of the range that served it, so that a scan can continue at `bounds.end`. */
export type Routed<Response> = { readonly response: Response; readonly range: number; readonly bounds: Span };

/** Sends requests to the range that holds a key. */
export type Router = {
  /** The router's hybrid clock. Each response advances it to the responding node's clock. */
  readonly clock: HybridClock;
  /**
   * Sends a request to the range that holds `key`, and retries under the same id until it gets a response or times out.
   * Rejects with RangesError.
   */
  send<Request, Response>(
    protocol: Protocol<Request, Response>,
    key: Bytes,
    request: Request,
    options?: { readonly timeoutUs?: number },
  ): Promise<Routed<Response>>;
  /** The bounds of the range that holds a key, from the cache if possible. They may be stale. */
  boundsOf(prefix: number, key: Bytes): Promise<Span>;
  /** Closes the router. Requests in progress reject. */
  close(): void;
};
