/**
 * CORS checks for requests from web pages. They are refused unless a rule allows them, so that a page cannot send
 * events to a gateway on its visitor's machine.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { HttpError } from "../../kit/node/routes.ts";
import { pageOrigin } from "../../kit/node/web-pages.ts";
import type { SpaceRoutes } from "./routing.ts";

/** Throws HttpError if the request comes from a web page whose origin no CORS rule allows. */
export function requireAllowedOrigin(request: IncomingMessage, space: SpaceRoutes, segments: readonly string[]): void {
  if (pageOrigin(request) !== undefined && ruleFor(request, space, segments) === undefined)
    throw new HttpError(403, "origin: no CORS rule allows it for this method and path.");
}

/**
 * Sets the CORS headers if a rule allows the request. Returns true for an allowed preflight request, which must not be
 * treated as an event.
 */
export function setCorsHeaders(
  request: IncomingMessage,
  response: ServerResponse,
  space: SpaceRoutes,
  segments: readonly string[],
): boolean {
  const { origin } = request.headers;
  const rule = origin === undefined ? undefined : ruleFor(request, space, segments);
  if (origin === undefined || rule === undefined) return false;
  const planned = plannedMethod(request);
  response.setHeader("access-control-allow-origin", origin);
  response.setHeader("access-control-expose-headers", "gateway-deliveries");
  if (rule.allowCredentials) response.setHeader("access-control-allow-credentials", "true");
  if (planned === undefined) return false;
  const listed = ["content-type", ...rule.allowedHeaders.map((name) => name.toLowerCase())];
  const asked = (request.headers["access-control-request-headers"] ?? "").toLowerCase().split(/\s*,\s*/);
  const allowed = asked.filter((name) => name.startsWith("ce-") || listed.includes(name));
  response
    .setHeader("access-control-allow-methods", planned)
    .setHeader("access-control-allow-headers", allowed.join(", "));
  return true;
}

function ruleFor(
  request: IncomingMessage,
  space: SpaceRoutes,
  segments: readonly string[],
): ReturnType<SpaceRoutes["corsRule"]> {
  const origin = pageOrigin(request);
  const rule = space.corsRule(plannedMethod(request) ?? request.method!, segments);
  return rule?.allowedOrigins.some((allowed) => allowed === "*" || allowed === origin) === true ? rule : undefined;
}

function plannedMethod({ method, headers }: IncomingMessage): string | undefined {
  return method === "OPTIONS" && headers.origin !== undefined ? headers["access-control-request-method"] : undefined;
}
