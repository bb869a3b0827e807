/** What one boot of a program has loaded and registered: its own source files, and the routes of its framework. */
import { watchExpress } from "../discovery/frameworks/express.ts";
import { watchFastify } from "../discovery/frameworks/fastify.ts";
import { watchFeathers } from "../discovery/frameworks/feathers.ts";
import { afterCall, type DeclaredRoute, type Foreign, type Framework } from "../discovery/frameworks/framework.ts";
import { watchHono } from "../discovery/frameworks/hono.ts";
import { watchKoa } from "../discovery/frameworks/koa.ts";
import { INTROSPECTION } from "../discovery/graphql.ts";

export class Census {
  /** As the guest names them. */
  readonly ownFiles: string[] = [];
  hasGraphql = false;
  /** The introspection of the GraphQL schema that was used last. */
  ownSchema: () => Foreign = () => undefined;
  /** The routers and HTTP servers that have got a request since a caller last emptied the set. */
  readonly asked: Set<Foreign> = new Set();
  /** The HTTP ports that also take upgrades, as to a WebSocket. */
  readonly upgradingPorts: Set<number> = new Set();
  readonly #frameworks: readonly Framework[] = [watchExpress, watchKoa, watchHono, watchFeathers].map((watch) =>
    watch((router) => this.asked.add(router)),
  );
  readonly #fastifyRoutes: DeclaredRoute[] = [];

  onModule(file: string, exports: Foreign): void {
    if (/\/node_modules\/graphql\/index\.m?js$/.test(file))
      afterCall(exports.GraphQLSchema?.prototype, "getQueryType", (schema) => {
        this.ownSchema = () => exports.graphqlSync({ schema, source: INTROSPECTION }).data?.__schema;
      });
    this.hasGraphql ||= /graphql/i.test(file);
    if (!file.includes("/node_modules/")) this.ownFiles.push(file);
    else for (const { onModule } of this.#frameworks) onModule(file, exports);
  }

  onFastify(message: unknown): void {
    watchFastify(message, (route) => this.#fastifyRoutes.push(route));
  }

  onRequest({ server, socket }: Foreign): void {
    this.asked.add(server);
    if (server.listenerCount("upgrade") > 0) this.upgradingPorts.add(socket.localPort);
  }

  /** NestJS registers its controllers with Express or Fastify. */
  routes(): DeclaredRoute[] {
    return [...this.#frameworks.flatMap(({ routes }) => routes()), ...this.#fastifyRoutes];
  }
}
