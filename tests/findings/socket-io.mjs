// A socket.io server and client on real sockets, with a proxy between them. Nothing of Seedbed is loaded.
import { once } from "node:events";
import http from "node:http";
import { createRequire } from "node:module";
import net from "node:net";

const require = createRequire(new URL("../../scenarios/guests/programs/", import.meta.url));
export const isFixed = process.argv.includes("--fixed");

async function listen(listener) {
  await once(listener.listen(0, "127.0.0.1"), "listening");
  return listener.address().port;
}

const web = http.createServer();
export const server = new (require("socket.io").Server)(web, { connectionStateRecovery: {} });
server.on("connection", (socket) => socket.on("hello", (acknowledge) => acknowledge()));
const port = await listen(web);

/** The ends of the latest connection. With `cutAfter` it breaks after the first frame that contains this text. */
export const proxy = { toClient: null, toServer: null, cutAfter: null };
const proxyPort = await listen(
  net.createServer((toClient) => {
    const toServer = net.connect(port, "127.0.0.1").on("error", () => {});
    Object.assign(proxy, { toClient, toServer });
    toClient.on("error", () => {}).on("data", (bytes) => toServer.write(bytes));
    toServer.on("data", (bytes) => {
      if (proxy.cutAfter === null || !bytes.includes(proxy.cutAfter)) return toClient.write(bytes);
      toClient.end(bytes.subarray(0, bytes.indexOf("]", bytes.indexOf(proxy.cutAfter)) + 1));
      toServer.destroy();
      proxy.cutAfter = null;
    });
  }),
);

export const client = require("socket.io-client").io(`http://127.0.0.1:${proxyPort}`, {
  transports: ["websocket"],
  reconnectionDelay: 50,
});
const received = [];
client.on("value", (text) => received.push(text));
await once(client, "connect");
server.emit("value", "first");
await once(client, "value");

/** Breaks the connection so that both sides know. */
export async function disconnect() {
  proxy.toServer.destroy();
  await once(server.sockets.sockets.get(client.id), "disconnect");
  proxy.toClient.destroy();
}

/** The answer proves that the client is connected and has got all that was sent before. */
export async function report() {
  await client.emitWithAck("hello");
  console.log(`received: ${received.join(" ")}`);
  process.exit();
}
