/**
 * Lists the routes of Hono. An application adds each route to its router, and `app.route` copies the routes of another
 * application.
 */
import { afterCall, type DeclaredRoute, type Foreign, type Framework, takesNext } from "./framework.ts";

const MODULE = /\/node_modules\/hono\/dist\/(?:cjs\/)?(?:(hono-base)|router\/[\w-]+\/router)\.js$/;

export function watchHono(onRequest: (router: Foreign) => void): Framework {
  const added: DeclaredRoute[] = [];
  const nested = new Set<Foreign>();
  const seen = new Set<Foreign>();
  const onAdd = (router: Foreign, [method, path, data]: Foreign[]): void => {
    const handler = data?.[0];
    // Hono registers middleware as a route for all methods whose handler also takes `next`.
    const isMounted = method === "ALL" && takesNext(handler, 2);
    // Skip a route that was already seen: on its first request, a Hono router adds its routes again to an inner router.
    if (typeof handler !== "function" || seen.has(data)) return;
    seen.add(data);
    added.push({ routers: [router], method, path, handlers: [handler], isMounted, takesNext: takesNext(handler, 2) });
  };
  return {
    onModule: (file, exports) => {
      const [found, base] = MODULE.exec(file) ?? [];
      if (found === undefined) return;
      for (const type of Object.values<Foreign>(exports))
        if (base === undefined) {
          afterCall(type?.prototype, "add", onAdd);
          afterCall(type?.prototype, "match", onRequest);
        } else afterCall(type?.prototype, "route", (_app, [, child]) => nested.add(child?.router));
    },
    routes: () => added.filter(({ routers }) => !nested.has(routers![0])),
  };
}
