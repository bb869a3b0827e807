/** What is observed of the event gateway. It reports nothing itself: all of this is seen at its sockets, or in etcd. */
import type { EtcdAppliedRecord } from "../etcd/record.ts";

type Message = { readonly headers: { readonly [name: string]: string }; readonly body: string };

export type HttpRequest = Message & { readonly method: string; readonly path: string };
export type HttpResponse = Message & { readonly status: number };

/** Connections are numbered in each boot of an instance, and carry one request at a time. */
type OnConnection = { readonly connection: number };

export type GatewayRecords = {
  readonly "etcd.applied": Pick<EtcdAppliedRecord, "kind" | "request" | "answer" | "revision">;
  /** An instance has read a request. */
  readonly "gateway.request": OnConnection & { readonly api: "events" | "config"; readonly request: HttpRequest };
  /** It has written the response. */
  readonly "gateway.response": OnConnection & { readonly response: HttpResponse };
  /** It begins to connect to a function. */
  readonly "gateway.connecting": OnConnection;
  /** It has written a request to a function. */
  readonly "gateway.call": OnConnection & { readonly request: HttpRequest };
  /** It has read the function's response. */
  readonly "gateway.answer": OnConnection & { readonly response: HttpResponse };
  /** A connection to a function has ended, or an attempt to connect. */
  readonly "gateway.closed": OnConnection & { readonly isByGateway: boolean };
  /** It got SIGTERM. */
  readonly "gateway.signalled": null;
  /** It exits by itself. */
  readonly "gateway.exiting": null;
  /** A function has received a request. */
  readonly "gateway.arrived": HttpRequest;
};

export type DeliveryCounts = Readonly<Record<"total" | "pending" | "delivered" | "failed" | "dropped", number>>;

/** The body of `GET /v1/status`. */
export type Status = {
  readonly state: "serving" | "stale" | "draining";
  readonly revision: number;
  readonly events: { readonly accepted: number; readonly refused: number };
  readonly deliveries: DeliveryCounts;
  readonly systemDeliveries: DeliveryCounts;
  readonly cache: { readonly lists: number; readonly resumes: number; readonly compactions: number };
};
