/** Extracts the event from an HTTP request, either from a client to the gateway or from the gateway to a function. */
import { SYSTEM_PREFIX } from "./model.ts";
import type { HttpRequest } from "./record.ts";

/** The payload of a system event, with which the gateway reports on its handling of another event. */
export type Report = {
  readonly event: { readonly id: string; readonly type: string };
  readonly method?: string;
  readonly path?: string;
  readonly functionId?: string;
  readonly subscriptionId?: string;
  readonly result?: { readonly status: number; readonly body: string };
  readonly error?: string;
};

export type Carried = {
  /** The id that the client gave the event. For a system event, this is the id of the event that it reports on. */
  readonly id: string;
  readonly type: string;
  /** The payload if the event is a system event, and otherwise null. */
  readonly report: Report | null;
};

export const HTTP_REQUEST = "http.request";

/**
 * The header in which clients identify a plain HTTP request. The gateway wraps such a request in an event with a
 * generated id, which the client does not know.
 */
export const ID_HEADER = "x-id";

export function carriedBy({ headers, body }: HttpRequest): Carried {
  if (headers["content-type"] !== "application/cloudevents+json")
    return { id: headers["ce-id"] ?? headers[ID_HEADER] ?? "", type: headers["ce-type"] ?? HTTP_REQUEST, report: null };
  const { id, type, data } = JSON.parse(body) as { id: string; type: string; data: Report & HttpRequest };
  if (type.startsWith(SYSTEM_PREFIX)) return { id: data.event.id, type, report: data };
  return { id: type === HTTP_REQUEST ? (data.headers[ID_HEADER] ?? "") : id, type, report: null };
}

/** Returns a unique name for a delivery, such as "c1-7 for subscription 3fa2". */
export function deliveryName({ id, type, report }: Carried, subscriptionId: string | undefined): string {
  const step = report?.subscriptionId === undefined ? "" : ` and ${report.subscriptionId}`;
  const event = report === null ? id : `${type} about ${id}${step}`;
  return `${event} for ${subscriptionId === undefined ? "its authorizer" : `subscription ${subscriptionId}`}`;
}
