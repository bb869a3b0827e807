/** Requests from web pages. Without a rule they are refused, so that no page can send events to its visitor's machine. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { HttpError } from "../../kit/node/routes.ts";
import type { SpaceRoutes } from "./routing.ts";

/** Sets the response's CORS headers, or throws HttpError. Returns true for a preflight request, which is no event. */
export function allowOrigin(
  request: IncomingMessage,
  response: ServerResponse,
  space: SpaceRoutes,
  segments: readonly string[],
): boolean {
  const { origin } = request.headers;
  if (origin === undefined) return false;
  const planned = request.method === "OPTIONS" ? request.headers["access-control-request-method"] : undefined;
  const rule = space.corsRule(planned ?? request.method!, segments);
  if (rule === undefined || !rule.allowedOrigins.some((allowed) => allowed === "*" || allowed === origin))
    throw new HttpError(403, "origin: no CORS rule allows it for this method and path.");
  response.setHeader("access-control-allow-origin", origin).setHeader("vary", "origin");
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
