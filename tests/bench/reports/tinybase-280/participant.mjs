import Reconnecting from "reconnecting-websocket";
import { createMergeableStore } from "tinybase";
import { createWsSynchronizer } from "tinybase/synchronizers/synchronizer-ws-client";
import WS from "ws";

class WebSocket extends WS {
  constructor(...args) {
    super(...args).on("error", () => {});
  }
}
const store = createMergeableStore();
const socket = new Reconnecting("ws://n1:8080/one", [], { WebSocket });
export async function start() {
  const sync = await createWsSynchronizer(store, socket);
  await sync.startSync();
  socket.addEventListener("open", () => sync.load().then(() => sync.save()));
}
export const edit = (item) => void store.setCell("items", item, "is", true);
export const read = () => store.getRowIds("items");
export const readServer = async () => (await fetch("http://n1:8081")).json();
