/** The records of the configuration API, and what a running gateway offers. */

type Described = {
  /** Free labels, by which lists can be filtered. */
  readonly metadata: { readonly [label: string]: string };
};

/** Holds the other records. Events and references never cross spaces. */
export type Space = Described & { readonly name: string };

/** Only events of a registered type are accepted. */
export type EventType = Described & {
  readonly name: string;
  /** The function that allows or refuses each event of this type. */
  readonly authorizerId?: string | undefined;
};

/** An HTTP endpoint to which events are posted. */
export type HttpFunction = Described & { readonly functionId: string; readonly url: string };

/** Sends the events of one type that arrive with this method and path to a function. */
export type Subscription = Described & {
  /** With "sync", the sender gets the function's response. */
  readonly type: "sync" | "async";
  readonly eventType: string;
  readonly functionId: string;
  readonly method: string;
  /** `:name` matches one segment, and a final `*name` all remaining ones. */
  readonly path: string;
};

/** Lets web pages send events with this method and path. */
export type CorsRule = Described & {
  readonly method: string;
  readonly path: string;
  /** Such as "https://example.com", or "*" for all. */
  readonly allowedOrigins: readonly string[];
  /** Besides Content-Type and the `ce-` headers. */
  readonly allowedHeaders: readonly string[];
  readonly allowCredentials: boolean;
};

/** A delivery is one accepted event for one subscription. `total` is the sum of the others. */
export type DeliveryCounts = {
  total: number;
  /** Waiting or running. */
  pending: number;
  /** The function answered: with 2xx, or to a synchronous call with any status. */
  delivered: number;
  /** The call began and got no such answer. The function may have received the event. */
  failed: number;
  /** The function was never called. */
  dropped: number;
};

/** The body of `GET /v1/status`. Counts begin at the start of the instance. */
export type GatewayStatus = {
  /** Events are accepted only while it is "serving". */
  readonly state: "serving" | "stale" | "draining";
  /** The cache has every change up to this revision of etcd. */
  readonly revision: number;
  /** The keys under the prefix whose records cannot be read. */
  readonly malformed: readonly string[];
  readonly events: { readonly accepted: number; readonly refused: number };
  readonly deliveries: Readonly<DeliveryCounts>;
  /** Of the gateway's own events. */
  readonly systemDeliveries: Readonly<DeliveryCounts>;
  /** How often it has read all records, resumed a broken watch, and found its revision compacted. */
  readonly cache: { readonly lists: number; readonly resumes: number; readonly compactions: number };
};

export type Gateway = {
  /** Such as "http://127.0.0.1:4000". */
  readonly eventsUrl: string;
  readonly configUrl: string;
  status(): GatewayStatus;
  /** Refuses new events, finishes the accepted ones within `drainTimeoutMs`, and resolves with the final counts. */
  close(): Promise<GatewayStatus>;
};
