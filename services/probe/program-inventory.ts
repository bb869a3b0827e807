/**
 * Records what one boot of a program has loaded and registered: its own source files, and the routes of its web
 * framework.
 */
import { watchExpress } from "../discovery/frameworks/express.ts";
import { watchFastify } from "../discovery/frameworks/fastify.ts";
import { watchFeathers } from "../discovery/frameworks/feathers.ts";
import { afterCall, type DeclaredRoute, type Foreign, type Framework } from "../discovery/frameworks/framework.ts";
import { watchHono } from "../discovery/frameworks/hono.ts";
import { watchKoa } from "../discovery/frameworks/koa.ts";
import { INTROSPECTION } from "../discovery/graphql.ts";

export class ProgramInventory {
  /** The loaded source files outside node_modules, by their paths inside the simulated host. */
  readonly ownFiles: string[] = [];
  hasGraphql = false;
  /**
   * Returns the introspection result of the GraphQL schema that the program used last, or undefined if it has used
   * none.
   */
  ownSchema: () => Foreign = () => undefined;
  /** The routers and HTTP servers that have received a request since a caller last cleared this set. */
  readonly activeRouters: Set<Foreign> = new Set();
  /** The HTTP ports whose server also accepts protocol upgrades, such as to WebSocket. */
  readonly upgradingPorts: Set<number> = new Set();
  readonly #frameworks: readonly Framework[] = [watchExpress, watchKoa, watchHono, watchFeathers].map((watch) =>
    watch((router) => this.activeRouters.add(router)),
  );
  readonly #fastifyRoutes: DeclaredRoute[] = [];

  onModule(file: string, exports: Foreign): void {
    if (/\/node_modules\/graphql\/index\.m?js$/.test(file))
      afterCall(exports.GraphQLSchema?.prototype, "getQueryType", (schema) => {
        this.ownSchema = () => exports.graphqlSync({ schema, source: INTROSPECTION }).data?.__schema;
      });
    this.hasGraphql ||= /graphql/i.test(file);
    if (file.includes("/node_modules/")) for (const { onModule } of this.#frameworks) onModule(file, exports);
    else if (!this.ownFiles.includes(file)) this.ownFiles.push(file);
  }

  onFastify(message: unknown): void {
    watchFastify(message, (route) => this.#fastifyRoutes.push(route));
  }

  onRequest({ server, socket }: Foreign): void {
    this.activeRouters.add(server);
    if (server.listenerCount("upgrade") > 0) this.upgradingPorts.add(socket.localPort);
  }

  /**
   * Returns the routes of all watched frameworks. That includes NestJS, which registers its controllers with Express or
   * Fastify.
   */
  routes(): DeclaredRoute[] {
    return [...this.#frameworks.flatMap(({ routes }) => routes()), ...this.#fastifyRoutes];
  }
}
