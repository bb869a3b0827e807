/** The stores of an application: one for each server, and two for each program: its files and its SQLite. */
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { SERVERS } from "../../servers/kinds.ts";
import { isServer } from "../definition.ts";
import type { Layout } from "../layout.ts";
import { FileStore } from "./file-store.ts";
import type { OutsideService } from "../outside/service.ts";
import { OutsideStore } from "../outside/store.ts";
import { SqliteStore } from "../../servers/sqlite/store.ts";
import type { Store, StoreContext } from "../../servers/store.ts";

export function storesOf(
  context: StoreContext,
  layout: Layout,
  outside: OutsideService | null,
  filesOf: (host: string) => FileSystem,
): Store[] {
  return layout.nodes.flatMap((node): Store[] => {
    const { name, definition } = node;
    const suffix = node === layout.front ? "" : ` on ${name}`;
    if (!isServer(definition))
      return [new FileStore(filesOf(name), suffix), new SqliteStore(context, filesOf(name), suffix)];
    if (node === layout.outside) return [new OutsideStore(outside!)];
    const { store } = SERVERS[definition.server];
    if (store !== undefined) return [store(context, layout.server(name))];
    context.onGap(`the data in ${name} (${definition.server}) is neither compared nor restored`);
    return [];
  });
}
