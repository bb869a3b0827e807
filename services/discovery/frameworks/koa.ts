/**
 * Lists the routes of @koa/router and koa-router. A router copies the routes of its nested routers, adding its prefix.
 */
import { afterCall, type Foreign, type Framework, pathsIn, takesNext } from "./framework.ts";

/** A route with more methods than this counts as "ALL", because `router.all` registers each HTTP method separately. */
const METHODS_MAX = 10;

export function watchKoa(onRequest: (router: Foreign) => void): Framework {
  const routers = new Set<Foreign>();
  const nested = new Set<Foreign>();
  return {
    onModule: (file, exports) => {
      if (!/\/node_modules\/(?:@koa\/router|koa-router)\/(?:lib\/router|dist\/index)\.m?js$/.test(file)) return;
      const { prototype } = exports.default ?? exports;
      afterCall(prototype, "register", (router) => routers.add(router));
      afterCall(prototype, "match", onRequest);
      afterCall(prototype, "use", (router, args) => {
        routers.add(router);
        for (const middleware of args) nested.add(middleware?.router);
      });
    },
    routes: () =>
      [...routers]
        .flatMap((router) => (nested.has(router) ? [] : (router.stack as Foreign[]).map((layer) => [layer, [router]])))
        .flatMap(([{ methods, path, stack: handlers }, routers]) =>
          (methods.length > METHODS_MAX ? ["ALL"] : (methods as string[])).flatMap((method) =>
            pathsIn(path).map((each) => ({
              method,
              path: each,
              handlers,
              routers,
              takesNext: takesNext(handlers.at(-1), 2),
            })),
          ),
        ),
  };
}
