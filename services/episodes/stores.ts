/**
 * Creates the stores through which episodes read and restore an application's data: one for each server, and two for
 * each program, for its files and its embedded database.
 */
import { uniquelyNamed } from "../../checkers/states/state.ts";
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { SERVERS } from "../../servers/kinds.ts";
import { isServer } from "../definition.ts";
import type { Layout } from "../layout.ts";
import { type FileContext, FileStore } from "./file-store.ts";
import { comparesMail } from "../flows/mail.ts";
import type { Supervisor } from "../simulated/supervisor.ts";
import { OutsideStore } from "../outside/store.ts";
import { EmbeddedStore } from "../../servers/embedded.ts";
import type { Store, StoreContext } from "../../servers/store.ts";

export function storesOf(
  context: StoreContext & FileContext,
  layout: Layout,
  { outside, outbox }: Supervisor,
  filesOf: (host: string) => FileSystem,
): Store[] {
  const owners = new Map<string, string>();
  return layout.nodes.flatMap((node): Store[] => {
    const { name, definition } = node;
    const suffix = node === layout.front ? "" : ` on ${name}`;
    if (!isServer(definition))
      return [
        new FileStore(context, filesOf(name), suffix),
        withUniqueNames(new EmbeddedStore(context, filesOf(name), suffix), name, owners),
      ];
    if (node === layout.outside) return [new OutsideStore(outside!)];
    if (comparesMail(definition)) return [withUniqueNames(outbox.storeOf(name), name, owners)];
    const { store } = SERVERS[definition.server];
    if (store !== undefined) return [withUniqueNames(store(context, layout.server(name)), name, owners)];
    context.onGap(name, `its data (${definition.server}) is neither compared nor restored`);
    return [];
  });
}

/**
 * Makes the names of a store's collections unique across hosts, since two servers may have a table of the same name.
 */
export function withUniqueNames(store: Store, host: string, owners: Map<string, string>): Store {
  const read = store.read.bind(store);
  store.read = async () => {
    const snapshot = await read();
    return snapshot && { ...snapshot, state: uniquelyNamed(snapshot.state, host, owners) };
  };
  return store;
}
