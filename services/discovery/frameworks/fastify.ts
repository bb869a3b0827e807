/** Lists the routes of Fastify, which publishes each new instance on a diagnostics channel. */
import type { DeclaredRoute, Foreign } from "./framework.ts";

export const FASTIFY_CHANNEL = "fastify.initialization";

/** A route with more methods than this counts as "ALL", because `fastify.all` registers every HTTP method. */
const METHODS_MAX = 6;

/**
 * Calls `onRoute` for each route that is added to a Fastify instance. The first argument is a message from
 * `FASTIFY_CHANNEL`.
 */
export function watchFastify({ fastify }: Foreign, onRoute: (route: DeclaredRoute) => void): void {
  fastify.addHook("onRoute", ({ method, url, handler, schema }: Foreign) => {
    const methods = [method].flat();
    for (const each of methods.length > METHODS_MAX ? ["ALL"] : methods)
      onRoute({ method: each, path: url, handlers: [handler], schema: schema?.body, routers: [fastify.server] });
  });
}
