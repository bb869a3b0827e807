// A sync server and a client on real sockets, with a proxy between them. Nothing of Seedbed is loaded.
import { once } from "node:events";
import net from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { Repo } from "../../scenarios/guests/programs/node_modules/@automerge/automerge-repo/dist/entrypoints/fullfat.js";
import * as websocket from "../../scenarios/guests/programs/node_modules/@automerge/automerge-repo-network-websocket/dist/index.js";
import { WebSocketServer } from "../../scenarios/guests/programs/node_modules/ws/wrapper.mjs";

export const isFixed = process.argv.includes("--fixed");
const PATIENCE_MS = 5_000;

/** The server's next edit is lost with the connection. With `isReset` the first attempt to connect again is reset. */
export async function loseAnEdit({ Adapter = websocket.WebSocketClientAdapter, isOffered = true, isReset = false }) {
  const sockets = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  await once(sockets, "listening");
  const server = new Repo({
    network: [new websocket.WebSocketServerAdapter(sockets)],
    sharePolicy: async () => isOffered,
  });
  let connections = 0;
  const proxy = net.createServer((toClient) => {
    const number = ++connections;
    if (isReset && number === 2) return toClient.once("data", () => toClient.resetAndDestroy());
    const toServer = net.connect(sockets.address().port, "127.0.0.1").on("error", () => {});
    toClient.on("error", () => {}).pipe(toServer);
    toServer.on("data", (bytes) => {
      if (number > 1 || !bytes.includes("second")) return toClient.write(bytes);
      toServer.destroy();
      toClient.destroy();
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");

  const original = server.create({ list: ["first"] });
  const client = new Repo({ network: [new Adapter(`ws://127.0.0.1:${proxy.address().port}`, 1_000)] });
  await new Promise((resolve) => client.networkSubsystem.once("peer", resolve));
  const copy = await client.find(original.url);
  const report = (end = "") => {
    console.log(`received: ${copy.doc().list.join(" ")}${end}`);
    process.exit();
  };
  process.on("uncaughtException", (error) => report(`, then uncaught ${error.code}`));
  copy.on("change", ({ doc }) => doc.list.length === 2 && report());
  original.change((doc) => doc.list.push("second"));
  await new Promise((resolve) => client.networkSubsystem.once("peer", resolve));
  await delay(PATIENCE_MS);
  report();
}
