/** Reads the event in a request, on its way to an instance or from there to a function. */
import { SYSTEM_PREFIX } from "./model.ts";
import type { HttpRequest } from "./record.ts";

/** The data of a system event. */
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
  /** The id that a client gave to the event, or to the one that a system event reports on. */
  readonly id: string;
  readonly type: string;
  /** Null unless it is a system event. */
  readonly report: Report | null;
};

export const HTTP_REQUEST = "http.request";

/** The gateway draws the id of a wrapped request, so clients put their own into this header. */
export const ID_HEADER = "x-id";

export function carriedBy({ headers, body }: HttpRequest): Carried {
  if (headers["content-type"] !== "application/cloudevents+json")
    return { id: headers["ce-id"] ?? headers[ID_HEADER] ?? "", type: headers["ce-type"] ?? HTTP_REQUEST, report: null };
  const { id, type, data } = JSON.parse(body) as { id: string; type: string; data: Report & HttpRequest };
  if (type.startsWith(SYSTEM_PREFIX)) return { id: data.event.id, type, report: data };
  return { id: type === HTTP_REQUEST ? (data.headers[ID_HEADER] ?? "") : id, type, report: null };
}

/** Names one delivery, such as "c1-7 for subscription 3fa2". */
export function deliveryName({ id, type, report }: Carried, subscriptionId: string | undefined): string {
  const step = report?.subscriptionId === undefined ? "" : ` and ${report.subscriptionId}`;
  const event = report === null ? id : `${type} about ${id}${step}`;
  return `${event} for ${subscriptionId === undefined ? "its authorizer" : `subscription ${subscriptionId}`}`;
}
