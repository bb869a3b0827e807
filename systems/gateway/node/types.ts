/** The public types of the gateway: the records of the configuration API, and the interface of a running instance. */

type Described = {
  /** Arbitrary labels, by which lists of records can be filtered. */
  readonly metadata: { readonly [label: string]: string };
};

/** A namespace for event types, functions, subscriptions and CORS rules. Events and references never cross spaces. */
export type Space = Described & { readonly name: string };

/** A registered type of event. The gateway accepts only events of registered types. */
export type EventType = Described & {
  readonly name: string;
  /** The id of the function that allows or refuses each event of this type. */
  readonly authorizerId?: string | undefined;
};

/** An HTTP endpoint to which events are posted. */
export type HttpFunction = Described & { readonly functionId: string; readonly url: string };

/** Delivers to a function the events of one type that arrive with this HTTP method and path. */
export type Subscription = Described & {
  /** With "sync", the event's sender gets the function's response. With "async", the event is queued for delivery. */
  readonly type: "sync" | "async";
  readonly eventType: string;
  readonly functionId: string;
  readonly method: string;
  /** The path pattern. `:name` matches one segment, and a final `*name` matches all remaining ones. */
  readonly path: string;
};

/** Allows web pages from the listed origins to send events with this HTTP method and path. */
export type CorsRule = Described & {
  readonly method: string;
  readonly path: string;
  /** The origins that may send events, such as "https://example.com", or "*" for all. */
  readonly allowedOrigins: readonly string[];
  /** The request headers that pages may send, in addition to Content-Type and the `ce-` headers. */
  readonly allowedHeaders: readonly string[];
  readonly allowCredentials: boolean;
};

/**
 * Counts deliveries by their state. A delivery is one accepted event for one subscription. `total` is the sum of the
 * other counts.
 */
export type DeliveryCounts = {
  total: number;
  /** The number of deliveries that are queued or in progress. */
  pending: number;
  /** The number of deliveries to which the function responded with 2xx, or with any status for a synchronous call. */
  delivered: number;
  /** The number of deliveries whose call was started but failed. The function may have received the event. */
  failed: number;
  /** The number of deliveries for which the function was never called. */
  dropped: number;
};

/** The body of `GET /v1/status`. All counts are since the instance started. */
export type GatewayStatus = {
  /** The state of the instance. It accepts events only while it is "serving". */
  readonly state: "serving" | "stale" | "draining";
  /** The cache has every change up to this revision of etcd. */
  readonly revision: number;
  /** The keys under the gateway's prefix whose records cannot be decoded. */
  readonly malformed: readonly string[];
  readonly events: { readonly accepted: number; readonly refused: number };
  readonly deliveries: Readonly<DeliveryCounts>;
  /** The delivery counts of system events, which the gateway emits itself. */
  readonly systemDeliveries: Readonly<DeliveryCounts>;
  /** How often the instance has loaded all records, resumed a broken watch, and found its revision compacted. */
  readonly cache: { readonly lists: number; readonly resumes: number; readonly compactions: number };
};

export type Gateway = {
  /** The base URL of the events API, such as "http://127.0.0.1:4000". */
  readonly eventsUrl: string;
  readonly configUrl: string;
  status(): GatewayStatus;
  /** Refuses new events, finishes the accepted ones within `drainTimeoutMs`, and resolves with the final counts. */
  close(): Promise<GatewayStatus>;
};
