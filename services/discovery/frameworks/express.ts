/**
 * Lists the routes of Express 4 and 5. A router does not keep the path at which it is mounted, so calls of `use` are
 * intercepted.
 */
import { afterCall, type DeclaredRoute, type Foreign, type Framework, pathsIn, takesNext } from "./framework.ts";

type Mount = { readonly parent: Foreign; readonly paths: readonly string[]; readonly child: Foreign };

/** A route with more methods than this counts as "ALL", because `app.all` registers each HTTP method separately. */
const METHODS_MAX = 10;
/** Express treats a function with this many parameters as an error handler. */
const ERROR_PARAMETERS = 4;

export function watchExpress(onRequest: (router: Foreign) => void): Framework {
  const routers = new Set<Foreign>();
  const mounts: Mount[] = [];
  const handlers: Mount[] = [];
  const onUse = (parent: Foreign, args: Foreign[]): void => {
    const all = args.flat(Number.POSITIVE_INFINITY);
    const paths = typeof all[0] === "function" ? [""] : pathsIn(args[0]);
    for (const child of all) if (typeof child?.handle === "function") mounts.push({ parent, paths, child });
  };
  // Plain middleware is recorded only on routers, because `app.use` forwards each function to the application's router.
  const onRouterUse = (parent: Foreign, args: Foreign[]): void => {
    onUse(parent, args);
    const all = args.flat(Number.POSITIVE_INFINITY);
    const paths = typeof all[0] === "function" ? [""] : pathsIn(args[0]);
    for (const child of all.filter((each) => typeof each === "function" && each.length < ERROR_PARAMETERS))
      if (!isRouter(child)) handlers.push({ parent, paths, child });
  };
  const mounted = ({ parent, paths, child }: Mount): DeclaredRoute[] => {
    // A handler that is mounted at the same path as static files, such as Swagger UI, only serves pages.
    const isStatic = handlers.some(
      (each) => each.parent === parent && each.child.name === "serveStatic" && `${each.paths}` === `${paths}`,
    );
    // A function that inspects the request's path and has no route after it dispatches requests itself, so it is not
    // middleware.
    const later: Foreign[] = parent.stack.slice(parent.stack.findIndex(({ handle }: Foreign) => handle === child));
    const isLast = !later.some(({ route, handle }) => route !== undefined || isRouter(handle));
    const dispatches = isLast && child.name !== "serveStatic" && /\.(?:path|url|originalUrl)\b/.test(String(child));
    const traits = { method: "ALL", handlers: [child], isMounted: true, takesNext: takesNext(child, 3) && !dispatches };
    return prefixesOf(parent, [])
      .flatMap((prefix) => paths.map((path) => prefix + path.replace(/\/$/, "")))
      .flatMap((path) => (isStatic && path !== "" ? [] : [{ ...traits, path: `${path}/*`, routers: above(parent) }]));
  };
  const above = (router: Foreign): Foreign[] => {
    const all = new Set([router]);
    for (const each of all)
      for (const { parent, child } of mounts) if (routerOf(child) === each) all.add(routerOf(parent));
    return [...all];
  };
  const prefixesOf = (router: Foreign, below: readonly Foreign[]): string[] => {
    const own = mounts.filter(({ child }) => routerOf(child) === router);
    if (own.length === 0) return [""];
    if (below.includes(router)) return [];
    const prefixes = own.flatMap(({ parent, paths }) =>
      prefixesOf(routerOf(parent), [...below, router]).flatMap((prefix) =>
        paths.map((path) => prefix + path.replace(/\/$/, "")),
      ),
    );
    return [...new Set(prefixes)];
  };
  return {
    onModule: (file, express) => {
      if (!/\/node_modules\/[^/]+\/lib\/express\.js$/.test(file)) return;
      // In Express 4, the function `express.Router` is itself the prototype of routers.
      const prototype = express.Router?.route === undefined ? express.Router?.prototype : express.Router;
      afterCall(prototype, "route", (router) => routers.add(router));
      afterCall(prototype, "use", onRouterUse);
      afterCall(prototype, "handle", onRequest);
      afterCall(express.application, "use", onUse);
    },
    routes: () => [
      ...[...routers].flatMap((router) =>
        prefixesOf(router, []).flatMap((each) => routesOf(router, each, above(router))),
      ),
      ...handlers.flatMap(mounted),
    ],
  };
}

/** Returns true for a router or a mounted application, which Express wraps in a function named `mounted_app`. */
function isRouter(handler: Foreign): boolean {
  return typeof handler.route === "function" || handler.name === "mounted_app";
}

/**
 * Returns the router of an application, or the argument if it is already a router. Express 4 keeps it in `_router`, and
 * reading `router` there throws.
 */
function routerOf(mounted: Foreign): Foreign {
  if (typeof mounted.set !== "function") return mounted;
  return "lazyrouter" in mounted ? mounted._router : mounted.router;
}

function routesOf(router: Foreign, prefix: string, routers: readonly Foreign[]): DeclaredRoute[] {
  return (router.stack as Foreign[]).flatMap(({ route }) => {
    if (route === undefined) return [];
    const methods = Object.keys(route.methods);
    const steps = route.stack as Foreign[];
    return (methods.length > METHODS_MAX ? ["_all"] : methods).flatMap((method) =>
      pathsIn(route.path).map((path) => ({
        method: method.replace("_", "").toUpperCase(),
        path: path === "/" && prefix !== "" ? prefix : prefix + path,
        routers,
        takesNext: takesNext(steps.at(-1)?.handle, 3),
        handlers: steps
          .filter((step) => method === "_all" || (step.method ?? method) === method)
          .map((step) => step.handle),
      })),
    );
  });
}
