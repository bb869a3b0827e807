/** Reads and checks CloudEvents 1.0 in HTTP requests. An event's bytes are passed on unchanged. */
import { isUtf8 } from "node:buffer";
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { CloudEvent, ValidationError } from "cloudevents";
import { HttpError } from "../../kit/node/routes.ts";
import { HTTP_REQUEST, SYSTEM_PREFIX } from "./schemas.ts";

export type Event = {
  readonly id: string;
  readonly source: string;
  readonly type: string;
  /** The headers with which the event is sent to a function, together with `body`. */
  readonly headers: OutgoingHttpHeaders;
  readonly body: Buffer;
};

type Attributes = { [name: string]: unknown };

const REQUIRED = ["specversion", "id", "source", "type"];
const STANDARD = new Set([...REQUIRED, "time", "subject", "dataschema", "datacontenttype"]);
const ATTRIBUTE_NAME = /^[a-z0-9]+$/;
const STRUCTURED = "application/cloudevents+json";
const OWN_SOURCE = "/seedbed/gateway";

export class EventFormat {
  readonly #CloudEvent: typeof CloudEvent;

  constructor(Class: typeof CloudEvent) {
    this.#CloudEvent = Class;
  }

  /**
   * Reads the CloudEvent in a request. Returns null if the request does not claim to be one, and throws HttpError if it
   * is invalid.
   */
  read(headers: IncomingHttpHeaders, body: Buffer): Event | null {
    if ((headers["content-encoding"] ?? "identity") !== "identity")
      throw new HttpError(415, "content-encoding: compressed bodies are not supported.");
    const contentType = headers["content-type"];
    if (contentType === undefined || !/^application\/cloudevents/i.test(contentType))
      return this.#binary(headers, body);
    if (!/^application\/cloudevents\+json\s*(;|$)/i.test(contentType))
      throw new HttpError(415, `content-type: the only structured format is ${STRUCTURED}.`);
    return this.#structured(body);
  }

  /** Creates an event whose source is the gateway itself. */
  create(type: string, data: object): Event {
    const event = new this.#CloudEvent({ type, source: OWN_SOURCE, datacontenttype: "application/json", data });
    const body = Buffer.from(event.toString());
    return { id: event.id, source: OWN_SOURCE, type, headers: { "content-type": STRUCTURED }, body };
  }

  /** Wraps a plain HTTP request, which is not a CloudEvent, in an event of the type `http.request`. */
  wrap({ method, headers }: IncomingMessage, path: string, query: string, body: Buffer): Event {
    const content = isUtf8(body) ? { body: body.toString() } : { bodyBase64: body.toString("base64") };
    return this.create(HTTP_REQUEST, { method, path, query, headers, ...content });
  }

  #binary(received: IncomingHttpHeaders, body: Buffer): Event | null {
    const attributes: Attributes = {};
    const headers: OutgoingHttpHeaders = {};
    let isEvent = false;
    for (const header in received) {
      if (!header.startsWith("ce-")) continue;
      const name = header.slice(3);
      const value = attributeOf(header, `${received[header]}`);
      if (name === "datacontenttype") refuse(header, "not allowed; use content-type");
      if (STANDARD.has(name)) attributes[name] = value;
      else if (!ATTRIBUTE_NAME.test(name) || name === "data") refuse(header, "not a valid name of an attribute");
      headers[header] = received[header];
      isEvent = true;
    }
    if (!isEvent) return null;
    if (received["content-type"] !== undefined) headers["content-type"] = received["content-type"];
    return this.#checked(attributes, "ce-", headers, body);
  }

  #structured(body: Buffer): Event {
    const attributes: Attributes = {};
    const fields = objectOf(body);
    for (const name in fields) {
      const value = fields[name];
      if (name === "data" || value === null) continue;
      if (STANDARD.has(name)) attributes[name] = value;
      else if (name === "data_base64") {
        if (!isBase64(value)) refuse("body.data_base64", "expected base64");
        if ((fields["data"] ?? null) !== null) refuse("body.data_base64", "not allowed together with data");
      } else if (!ATTRIBUTE_NAME.test(name)) refuse(`body.${name.slice(0, 64)}`, "not a valid name of an attribute");
      else if (typeof value !== "string" && typeof value !== "boolean" && !isInteger32(value))
        refuse(`body.${name.slice(0, 64)}`, "expected a string, a 32-bit integer or a boolean");
    }
    return this.#checked(attributes, "body.", { "content-type": STRUCTURED }, body);
  }

  /**
   * Validates an event's attributes and returns the event. `where` is the prefix of attribute names in error messages.
   */
  #checked(attributes: Attributes, where: string, headers: OutgoingHttpHeaders, body: Buffer): Event {
    // Check these here, because the CloudEvents SDK fills in a missing id, version or time, and skips validation for
    // other versions.
    for (const name of REQUIRED) if (attributes[name] === undefined) refuse(where + name, "missing");
    for (const name in attributes)
      if (typeof attributes[name] !== "string" || attributes[name] === "")
        refuse(where + name, "expected a non-empty string");
    if (attributes["specversion"] !== "1.0") refuse(`${where}specversion`, 'expected "1.0"');
    const { id, source, type } = this.#validated(attributes, where);
    if (type.startsWith(SYSTEM_PREFIX) || type === HTTP_REQUEST) refuse(`${where}type`, "reserved for the gateway");
    return { id, source, type, headers, body };
  }

  #validated(attributes: Attributes, where: string): CloudEvent {
    try {
      return new this.#CloudEvent(attributes);
    } catch (error) {
      const [first] = (error as ValidationError).errors ?? [];
      if (typeof first !== "object" || first.instancePath === undefined) throw error;
      return refuse(where + first.instancePath.slice(1), first.message ?? "not valid");
    }
  }
}

function objectOf(body: Buffer): Attributes {
  // Reject a byte order mark: functions receive these bytes unchanged, and most JSON parsers fail on it.
  if (body.toString("utf8", 0, 3) === "\ufeff") refuse("body", "starts with a byte order mark, which must be removed");
  let value: unknown;
  try {
    value = isUtf8(body) ? JSON.parse(body.toString()) : null;
  } catch {
    value = null;
  }
  if (typeof value !== "object" || value === null || Array.isArray(value))
    refuse("body", "expected a JSON object in UTF-8");
  return value as Attributes;
}

/** Unquotes and percent-decodes a header's value, as the CloudEvents HTTP binding requires (section 3.1.3.2). */
function attributeOf(header: string, text: string): string {
  const unquoted = /^"(?:[^"\\]|\\.)*"$/s.test(text) ? text.slice(1, -1).replace(/\\(.)/gs, "$1") : text;
  let value: string;
  try {
    // Some SDKs do not percent-encode at all, so accept a "%" that is not followed by two hex digits.
    value = unquoted.replace(/(%[\da-f]{2})+/gi, (bytes) => decodeURIComponent(bytes));
  } catch {
    refuse(header, "not percent-encoded UTF-8");
  }
  // Some SDKs do not percent-encode, so the escapes in a URI may be part of it. Keep them if decoding gives an invalid
  // URI.
  const isUri = header === "ce-source" || header === "ce-dataschema";
  return isUri && /[^\w.~:/?#@!$&'()*+,;=%-]|%(?![\da-f]{2})/i.test(value) ? unquoted : value;
}

function isInteger32(value: unknown): boolean {
  return typeof value === "number" && (value | 0) === value;
}

function isBase64(value: unknown): boolean {
  return typeof value === "string" && value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value);
}

function refuse(field: string, problem: string): never {
  throw new HttpError(400, `${field}: ${problem}.`);
}
