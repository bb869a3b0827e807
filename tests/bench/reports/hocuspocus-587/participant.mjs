import { HocuspocusProvider } from "@hocuspocus/provider";
import WS from "ws";
import { Doc } from "yjs";

// As in a browser, an error without a listener does not end the program.
class WebSocket extends WS {
  constructor(...args) {
    super(...args).on("error", () => {});
  }
}
globalThis.WebSocket = WebSocket;
const document = new Doc();
const list = document.getArray("items");
const server = process.env.HOSTNAME === "c1" ? "a" : "b";
new HocuspocusProvider({
  url: `ws://${server}:8080`,
  name: "one",
  document,
  broadcast: false,
  WebSocketPolyfill: WebSocket,
});

export const edit = (item) => list.push([item]);
export const read = () => list.toArray();
