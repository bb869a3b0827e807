/**
 * The events API: decides whether an event is accepted, and responds to its sender. See
 * systems/gateway/docs/gateway.md.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { messageOf } from "../../../runtime/real/errors.ts";
import { readBytes } from "../../kit/node/http.ts";
import { HttpError } from "../../kit/node/routes.ts";
import { type HostNames, requireKnownHost } from "../../kit/node/web-pages.ts";
import type { Cache } from "./cache.ts";
import { type Answer, type Calls, type Failure, isSuccess } from "./calls.ts";
import { requireAllowedOrigin, setCorsHeaders } from "./cors.ts";
import { type Dispatcher, headersOf, type Sent } from "./dispatcher.ts";
import type { EventFormat } from "./event.ts";
import type { Log, Settings } from "./options.ts";
import { segmentsOf } from "./paths.ts";
import type { SpaceRoutes } from "./routing.ts";
import { HTTP_REQUEST } from "./schemas.ts";

export type Parts = {
  readonly cache: Cache;
  readonly calls: Calls;
  readonly dispatcher: Dispatcher;
  readonly format: EventFormat;
  readonly settings: Settings;
  readonly names: HostNames;
  readonly log: Log;
};

type Destination = Record<"space" | "path" | "query", string> & { readonly segments: readonly string[] };

/**
 * Maximum number of requests in progress. A limit on connections is not enough, because HTTP pipelining allows many on
 * each.
 */
const OPEN_REQUESTS_MAX = 1_024;
/**
 * The headers of a function's response that are not relayed, because they describe its connection or only the gateway
 * may set them.
 */
const NOT_RELAYED =
  /^(connection|keep-alive|transfer-encoding|content-length|upgrade|trailer|te|(proxy|gateway|access-control)-.*)$/;

export class EventsApi {
  readonly counts: { accepted: number; refused: number } = { accepted: 0, refused: 0 };
  isDraining = false;
  readonly #parts: Parts;
  #openRequests = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Handles one request to the events API. Never rejects: every error becomes an HTTP response. */
  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#openRequests++;
    // Set `Vary` even if the request has no `Origin`, so that an HTTP cache does not serve this response to a web page.
    response.setHeader("vary", "origin");
    try {
      requireKnownHost(request, this.#parts.names);
      const destination = destinationOf(request.url!);
      // Set the CORS headers first, even from a stale cache, so that a web page can read a refusal.
      const space = this.#parts.cache.space(destination.space);
      if (space !== undefined && setCorsHeaders(request, response, space, destination.segments))
        return this.#end(response, 204);
      if (this.#openRequests > OPEN_REQUESTS_MAX) throw new HttpError(429, "Too many requests are open.");
      await this.#serve(request, response, destination, await readBytes(request, this.#parts.settings.maxBodyBytes));
    } catch (error) {
      if (!response.hasHeader("gateway-deliveries")) this.counts.refused++;
      if (error instanceof HttpError) this.#fail(response, error.status, error.message);
      else {
        this.#parts.log("error", "request failed", { error: messageOf(error) });
        this.#fail(response, 500, "Internal error; see the log.");
      }
    } finally {
      this.#openRequests--;
    }
  }

  async #serve(
    request: IncomingMessage,
    response: ServerResponse,
    destination: Destination,
    body: Buffer,
  ): Promise<void> {
    const { format, dispatcher } = this.#parts;
    const { space: name, path, query, segments } = destination;
    let space = this.#currentSpace(name);
    requireAllowedOrigin(request, space, segments);
    // Check for a preflight request again, because its CORS rule may have been created while the body was arriving.
    if (setCorsHeaders(request, response, space, segments)) return this.#end(response, 204);
    // Refuse calls from a gateway. Otherwise a function whose URL points at a gateway would loop an event forever.
    if (request.headers["gateway-space"] !== undefined)
      throw new HttpError(400, "gateway-space: a gateway's own calls are not accepted as events.");
    const event = format.read(request.headers, body) ?? format.wrap(request, path, query, body);
    const sent: Sent = { event, space: name, method: request.method!, path };
    const authorizerId = authorizerOf(space, event.type);
    if (authorizerId !== undefined) {
      await this.#authorize(space, authorizerId, sent, request.headers.authorization);
      space = this.#currentSpace(name);
      if (authorizerOf(space, event.type) !== authorizerId)
        throw new HttpError(503, "The authorizer has changed. Try again.");
    }
    // Nothing is awaited between `currentSpace` and `accept`, so a drain cannot begin between them.
    const subscribers = space.subscribers(event.type, sent.method, segments);
    const call = dispatcher.accept(sent, subscribers);
    this.counts.accepted++;
    response.setHeader("gateway-deliveries", subscribers.length);
    if (call === null) this.#end(response, 202);
    else this.#relay(response, await call);
  }

  #currentSpace(name: string): SpaceRoutes {
    const { cache } = this.#parts;
    if (this.isDraining) throw new HttpError(503, "The gateway is stopping.");
    if (!cache.isFresh) throw new HttpError(503, "The gateway cannot confirm its configuration with etcd.");
    const space = cache.space(name);
    if (space === undefined) throw new HttpError(404, `path: there is no space ${JSON.stringify(name)}.`);
    return space;
  }

  /** Calls the authorizer, and throws HttpError unless it responds with a 2xx status. */
  async #authorize(space: SpaceRoutes, functionId: string, sent: Sent, credentials: string | undefined): Promise<void> {
    const target = space.functions.get(functionId);
    if (target === undefined) throw new HttpError(502, "The record of the authorizer is missing or malformed.");
    const headers = headersOf(sent);
    if (credentials !== undefined) headers["authorization"] = credentials;
    const outcome = await this.#parts.calls.post(target, headers, sent.event.body);
    if (isSuccess(outcome)) return;
    if ("error" in outcome) throw new HttpError(outcome.status, `The authorizer failed: ${outcome.error}.`);
    if (outcome.status === 401 || outcome.status === 403) throw new HttpError(403, "The authorizer refused the event.");
    throw new HttpError(502, `The authorizer failed: status ${outcome.status}.`);
  }

  #relay(response: ServerResponse, outcome: Answer | Failure): void {
    if ("error" in outcome) {
      this.#fail(response, outcome.status, `The function failed: ${outcome.error}.`);
      return;
    }
    const ofConnection = `${outcome.headers["connection"] ?? ""}`.toLowerCase().split(/\s*,\s*/);
    for (const name in outcome.headers)
      if (!NOT_RELAYED.test(name) && !ofConnection.includes(name)) response.appendHeader(name, outcome.headers[name]!);
    this.#end(response, outcome.status, outcome.body);
  }

  #fail(response: ServerResponse, status: number, error: string): void {
    response.setHeader("content-type", "application/json");
    this.#end(response, status, `${JSON.stringify({ error })}\n`);
  }

  #end(response: ServerResponse, status: number, body?: Buffer | string): void {
    if (this.isDraining) response.setHeader("connection", "close");
    response.statusCode = status;
    response.end(body);
  }
}

/** Returns the id of the event type's authorizer, if it has one. Throws HttpError if the type is not registered. */
function authorizerOf(space: SpaceRoutes, type: string): string | undefined {
  const registered = space.eventTypes.get(type);
  if (registered !== undefined) return registered.authorizerId;
  if (type === HTTP_REQUEST)
    throw new HttpError(
      400,
      `ce-specversion: missing, and the space has no event type ${HTTP_REQUEST} for plain requests.`,
    );
  throw new HttpError(400, `type: ${JSON.stringify(type.slice(0, 128))} is not an event type of this space.`);
}

/** Splits a request URL of the form "/<space><path>?<query>" into its parts. */
function destinationOf(url: string): Destination {
  const [, space, path, query = ""] = /^\/([^/?]+)([^?]*)(?:\?(.*))?$/s.exec(url) ?? [];
  if (space === undefined || path === undefined)
    throw new HttpError(404, "path: expected /<space> or /<space>/<path>.");
  try {
    const segments = segmentsOf(path).map(decodeURIComponent);
    return { space: decodeURIComponent(space), path: path === "" ? "/" : path, query, segments };
  } catch {
    throw new HttpError(400, "path: not percent-encoded UTF-8.");
  }
}
