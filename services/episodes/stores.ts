/** The stores of an application: one for each server, and two for each program: its files and its SQLite. */
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { isServer } from "../definition.ts";
import type { Layout } from "../layout.ts";
import { FileStore } from "./file-store.ts";
import { MysqlStore } from "../../servers/mysql/store.ts";
import { MongodbStore } from "../../servers/mongodb/store.ts";
import { OutsideStore } from "../outside/store.ts";
import { PostgresStore } from "../../servers/postgres/store.ts";
import { RedisStore } from "../../servers/redis/store.ts";
import { SqliteStore } from "../../servers/sqlite/store.ts";
import type { Store, StoreContext } from "../../servers/store.ts";

export function storesOf(context: StoreContext, layout: Layout, filesOf: (host: string) => FileSystem): Store[] {
  return layout.nodes.flatMap((node): Store[] => {
    const { name, definition } = node;
    const suffix = node === layout.front ? "" : ` on ${name}`;
    if (!isServer(definition))
      return [new FileStore(filesOf(name), suffix), new SqliteStore(context, filesOf(name), suffix)];
    if (definition.server === "http") return [new OutsideStore(context.outside!)];
    if (definition.server === "postgres") return [new PostgresStore(context, node)];
    if (definition.server === "mysql") return [new MysqlStore(context, node)];
    if (definition.server === "mongodb") return [new MongodbStore(context, node)];
    if (definition.server === "redis") return [new RedisStore(context, node)];
    context.onGap(`the data in ${name} (${definition.server}) is neither compared nor restored`);
    return [];
  });
}
