/**
 * What a service implements to keep its rows in the sorted map, and what a range gives it in return. All keys here are
 * the service's own, without its prefix.
 */
import type { Host } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { HybridClock, Timestamp } from "../kit/hybrid-clock.ts";
import type { Shape } from "../kit/shape.ts";
import type { Span } from "./keys.ts";

/** Of an encoded request or response. */
export const MESSAGE_BYTES_MAX = 1_048_576;

/** What a client needs to know of a service. */
export type Protocol<Request, Response> = {
  readonly prefix: number;
  readonly request: Shape<Request>;
  readonly response: Shape<Response>;
};

/** Every node of a cluster must run the same services. */
export type Service<Row, Request, Response, Command> = Protocol<Request, Response> & {
  /** A row is an immutable value. */
  readonly row: Shape<Row>;
  readonly command: Shape<Command>;
  /** Called at the start of each tenure of a range that may hold keys of this service. */
  open(tenure: Tenure<Row, Response, Command>): Handler<Request, Response>;
  /** Runs a committed command on every replica. It must be deterministic and must not throw. */
  apply(rows: Rows<Row>, command: Command, at: Applying): Response;
  /** Whether the request stores new data. On a disk that is nearly full it is told to try again. Default: false. */
  addsData?(request: Request): boolean;
  /** Whether background work must find the row: see `scanPending`. It may depend only on the row. Default: false. */
  isPending?(row: Row): boolean;
  /** For rows that must stay in one range: the first key of the group that `key` belongs to. Default: `key`. */
  boundaryOf?(key: Bytes): Bytes;
};

// biome-ignore lint/suspicious/noExplicitAny: a list of services has another set of types for each
export type AnyService = Service<any, any, any, any>;

/** The leaseholder's memory for one tenure: a timestamp cache, waiters, subscriptions. */
export type Handler<Request, Response> = {
  /**
   * Any copy of a request may be handled, also after another copy was answered, unless a `write` with its `call` was
   * applied. So a refusal that must be final has to be such a write. Two copies never run at once in one tenure.
   *
   * Reject with RangesError "invalid" to refuse the request. After RetryError or another RangesError the router tries
   * again. Any other error crashes the node.
   */
  handle(request: Request, call: Call): Promise<Response>;
  /**
   * Background work: called every `tickUs`, also in an idle range, unless the last call is still running. RetryError and
   * RangesError are ignored.
   */
  tick?(): void | Promise<void>;
  /** The tenure has ended. Its unanswered requests have been told to try again. */
  close?(): void;
};

/** A request that is being handled. `key` is the one that it was routed by, and is within the tenure's bounds. */
export type Call = { readonly key: Bytes; readonly id: string; readonly issued: Timestamp };

/**
 * One lease on one pair of bounds. It ends at a change of leader, a split or a merge; `read` and `write` then reject
 * with RetryError. They reject with RangesError "invalid" for a span that is not within `bounds`. The range store sets
 * the optional fields; a test double need not.
 */
export type Tenure<Row, Response, Command> = {
  readonly range: number;
  readonly bounds: Span;
  /** The part of `bounds` that this node, in this boot, was the last to serve. Null if there is none, or in doubt. */
  readonly inherited?: Span | null;
  /** How many requests the range handles at a time. Those that wait must leave room for others. */
  readonly requestsMax?: number;
  /** At or above every timestamp at which an earlier tenure, of any range, has read these keys or built a write. */
  readonly floor: Timestamp;
  /** The node's clock. It is at or above `floor`. Requests do not move it: use `read` or `update`. */
  readonly clock: HybridClock;
  readonly host: Host;
  readonly router: Router;
  /** Of the last command that was applied. The rows change only with it. */
  readonly index?: number;
  /** False once it has ended. */
  isOpen(): boolean;
  /** The applied rows, without any check: a hint for background work, which must not reach a client. */
  readonly rows: ReadRows<Row>;
  /**
   * Runs `query` once the lease covers both the present and `timestamp`, and no earlier write that overlaps `spans` is
   * under way. The clock is moved up to `timestamp`; one beyond the offset bound gives RetryError. Null: the present.
   */
  read<T>(spans: readonly Span[], timestamp: Timestamp | null, query: (rows: ReadRows<Row>) => T): Promise<T>;
  /**
   * Waits as `read` does, then calls `build` and proposes its command in the same synchronous step. Resolves with what
   * `apply` returned. After RetryError the command may still be applied, but only before the next tenure begins.
   *
   * With `call`, the command is applied at most once for that request, and `apply`'s result answers every later copy of
   * it, without the handler. With no spans, commands on one key are pipelined; `build` then does not see their effects.
   */
  write(
    spans: readonly Span[],
    build: (rows: ReadRows<Row>, now: Timestamp) => { readonly command: Command } | { readonly response: Response },
    call?: Call,
  ): Promise<Response>;
  /** Waits as `write` does, and keeps others from `spans` until `work` ends. The range does not split meanwhile. */
  hold?<T>(spans: readonly Span[], work: () => Promise<T>): Promise<T>;
};

/** With an engine, `get` and the scans throw RetryError if it has failed, and may do so after the tenure has ended. */
export type ReadRows<Row> = {
  /** A number of the service for the whole range, at first 0. A split copies it, and a merge takes the larger one. */
  readonly threshold: number;
  get(key: Bytes): Row | undefined;
  /** Visits the range's rows within a span in order, until `visit` returns false. It must not add or delete rows. */
  scan(span: Span, visit: (key: Bytes, row: Row) => boolean | undefined, isBackward?: boolean): void;
  /** As `scan`, but it may skip rows that are not pending, and then does not read them from the disk. */
  scanPending?(span: Span, visit: (key: Bytes, row: Row) => boolean | undefined): void;
  /** A hint that the rows of these ascending keys are about to be read or written, in this order. */
  prefetch?(items: readonly (Bytes | { readonly key: Bytes })[]): void;
};

/** `rows.scanPending`, which a test double need not have. */
export function scanPending<Row>(rows: ReadRows<Row>, span: Span, visit: Parameters<ReadRows<Row>["scan"]>[1]): void {
  (rows.scanPending ?? rows.scan).call(rows, span, visit);
}

/** `put` throws RangeError for a key outside the range's bounds, which are those of the tenure that proposed. */
export type Rows<Row> = ReadRows<Row> & {
  put(key: Bytes, row: Row): void;
  delete(key: Bytes): void;
  raiseThreshold(threshold: number): void;
};

/** Where a command is applied. `range` and `index` are the same on every replica, and again after a restart. */
export type Applying = {
  readonly range: number;
  readonly index: number;
  readonly bounds: Span;
  /** The leaseholder's clock when it proposed the command: the `now` of `build`. */
  readonly timestamp: Timestamp;
  readonly host: Pick<Host, "name" | "observe" | "channel" | "mark">;
};

/** A response, with the bounds of the range that gave it, so that a scan can continue at `bounds.end`. */
export type Routed<Response> = { readonly response: Response; readonly range: number; readonly bounds: Span };

/** Sends requests to the range that holds a key. */
export type Router = {
  /** It follows the clocks of the nodes that answer. */
  readonly clock: HybridClock;
  /** Repeats the request under one id until it is answered or the time is over. Rejects with RangesError. */
  send<Request, Response>(
    protocol: Protocol<Request, Response>,
    key: Bytes,
    request: Request,
    options?: { readonly timeoutUs?: number },
  ): Promise<Routed<Response>>;
  /** The bounds of the range that holds a key, from the cache if possible. They may be stale. */
  boundsOf(prefix: number, key: Bytes): Promise<Span>;
  /** Requests that are under way reject. */
  close(): void;
};
