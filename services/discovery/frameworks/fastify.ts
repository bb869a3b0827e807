/** The routes of Fastify, which publishes each new instance on a diagnostics channel. */
import type { DeclaredRoute, Foreign } from "./framework.ts";

export const FASTIFY_CHANNEL = "fastify.initialization";

/** `fastify.all` registers every method of HTTP. */
const METHODS_MAX = 6;

/** `message` is one of the channel. */
export function watchFastify({ fastify }: Foreign, onRoute: (route: DeclaredRoute) => void): void {
  fastify.addHook("onRoute", ({ method, url, handler, schema }: Foreign) => {
    const methods = [method].flat();
    for (const each of methods.length > METHODS_MAX ? ["ALL"] : methods)
      onRoute({ method: each, path: url, handlers: [handler], schema: schema?.body, routers: [fastify.server] });
  });
}
