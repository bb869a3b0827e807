import { atom } from "@tldraw/state";
import { Store } from "@tldraw/store";
import { ClientWebSocketAdapter, TLSyncClient } from "@tldraw/sync-core";
import { schema } from "./schema.mjs";

const store = new Store({ schema, props: {} });
const socket = new ClientWebSocketAdapter(() => `ws://n1:8080/${process.env.HOSTNAME}`);
export const start = () =>
  new Promise(
    (onLoad) =>
      new TLSyncClient({
        store,
        socket,
        presence: atom("p", null),
        onLoad: () => onLoad(),
        onSyncError: console.error,
      }),
  );
export const edit = (item) => store.put([{ id: `item:${item}`, typeName: "item", item }]);
export const remove = (item) => store.remove([`item:${item}`]);
export const read = () => store.allRecords().map((record) => record.item);
