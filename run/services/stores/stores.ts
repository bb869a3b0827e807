/** The stores of an application: one for each server, and one for the files of each program. */
import type { FileSystem } from "../../../sim/disk/file-system.ts";
import { isServer } from "../definition.ts";
import type { Layout } from "../layout.ts";
import { FileStore } from "./files.ts";
import { MysqlStore } from "./mysql.ts";
import { MongodbStore } from "./mongodb.ts";
import { PostgresStore } from "./postgres.ts";
import { RedisStore } from "./redis.ts";
import type { Store, StoreContext } from "./store.ts";

export function storesOf(context: StoreContext, layout: Layout, filesOf: (host: string) => FileSystem): Store[] {
  return layout.nodes.flatMap((node): Store[] => {
    const { name, definition } = node;
    if (!isServer(definition)) return [new FileStore(filesOf(name), node === layout.front ? "" : ` on ${name}`)];
    if (definition.server === "postgres") return [new PostgresStore(context, node)];
    if (definition.server === "mysql") return [new MysqlStore(context, node)];
    if (definition.server === "mongodb") return [new MongodbStore(context, node)];
    if (definition.server === "redis") return [new RedisStore(context, node)];
    context.onGap(`the data in ${name} (${definition.server}) is neither compared nor restored`);
    return [];
  });
}
