/** Lists the services of Feathers 4 and 5 as routes. They do not appear in the underlying Express or Koa router. */
import { afterCall, type DeclaredRoute, type Foreign, type Framework } from "./framework.ts";

const ROUTES: { readonly [method: string]: readonly [method: string, suffix: string] } = {
  find: ["GET", ""],
  get: ["GET", "/:id"],
  create: ["POST", ""],
  update: ["PUT", "/:id"],
  patch: ["PATCH", "/:id"],
  remove: ["DELETE", "/:id"],
};

export function watchFeathers(): Framework {
  const services = new Map<string, { readonly service: Foreign; readonly methods?: readonly string[] }>();
  return {
    onModule: (file, exports) => {
      if (!/\/node_modules\/@feathersjs\/feathers\/lib\/application\.js$/.test(file)) return;
      afterCall(exports.Feathers?.prototype ?? exports, "use", (_, [path, service, options]) =>
        services.set(`/${path.replace(/^\/+|\/+$/g, "")}`, { service, methods: options?.methods }),
      );
    },
    routes: () =>
      [...services].flatMap(([path, { service, methods = Object.keys(ROUTES) }]) =>
        methods
          .filter((name) => typeof service[name] === "function")
          .map((name): DeclaredRoute => {
            // A custom service method uses its name as the HTTP method. Discovery never sends that, so it is reported
            // as untested.
            const [method, suffix] = ROUTES[name] ?? [name.toUpperCase(), ""];
            const schema = name === "create" ? loginOf(service) : undefined;
            return { method, path: path + suffix, handlers: [service[name]], ...(schema && { schema }) };
          }),
      ),
  };
}

/** Returns the JSON schema of a login body if `service` is the authentication service, and undefined otherwise. */
function loginOf(service: Foreign): Foreign {
  const [strategy, local] =
    Object.entries<Foreign>(service.strategies ?? {}).find(([, each]) => each.configuration?.usernameField) ?? [];
  if (strategy === undefined) return undefined;
  const { usernameField, passwordField } = local.configuration;
  const text = { type: "string" };
  const properties = { strategy: { ...text, enum: [strategy] }, [usernameField]: text, [passwordField]: text };
  return { type: "object", properties, required: Object.keys(properties) };
}
