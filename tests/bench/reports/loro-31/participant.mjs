import { LoroWebsocketClient } from "loro-websocket";
import { WebSocket } from "ws";

// The fixed version has moved this class.
const { LoroAdaptor } = await import("loro-adaptors/loro").catch(() => import("loro-adaptors"));

globalThis.WebSocket = WebSocket;
const client = new LoroWebsocketClient({ url: "ws://n1:8080" });
const adaptor = new LoroAdaptor();
const doc = adaptor.getDoc();
const list = doc.getList("items");

export const start = async () => {
  await client.waitConnected();
  await client.join({ roomId: "one", crdtAdaptor: adaptor });
};
export const edit = (item) => {
  list.push(item);
  doc.commit();
};
export const remove = (item) => {
  list.delete(list.toArray().indexOf(item), 1);
  doc.commit();
};
export const read = () => list.toArray();
export const state = read;
