/**
 * The types of the observations of the event gateway. The gateway is not instrumented: everything is observed at its
 * sockets or in etcd.
 */
import type { EtcdAppliedRecord } from "../etcd/record.ts";

type Message = { readonly headers: { readonly [name: string]: string }; readonly body: string };

export type HttpRequest = Message & { readonly method: string; readonly path: string };
export type HttpResponse = Message & { readonly status: number };

/**
 * Identifies a connection. The numbers are unique within one boot of an instance, and each connection carries one
 * request at a time.
 */
type OnConnection = { readonly connection: number };

export type GatewayRecords = {
  readonly "etcd.applied": Pick<EtcdAppliedRecord, "kind" | "request" | "answer" | "revision">;
  /** A gateway instance read a request from a client. */
  readonly "gateway.request": OnConnection & { readonly api: "events" | "config"; readonly request: HttpRequest };
  /** A gateway instance wrote the response to a client's request. */
  readonly "gateway.response": OnConnection & { readonly response: HttpResponse };
  /** A gateway instance started to connect to a function. */
  readonly "gateway.connecting": OnConnection;
  /** A gateway instance wrote a request to a function. */
  readonly "gateway.call": OnConnection & { readonly request: HttpRequest };
  /** A gateway instance read a function's response. */
  readonly "gateway.answer": OnConnection & { readonly response: HttpResponse };
  /** A connection to a function closed, or an attempt to connect ended without a connection. */
  readonly "gateway.closed": OnConnection & { readonly isByGateway: boolean };
  /** A gateway instance received SIGTERM. */
  readonly "gateway.signalled": null;
  /** A gateway instance is exiting on its own, rather than being killed. */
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
