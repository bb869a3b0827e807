// A ws client that follows the server's log, and reconnects if a ping gets no pong. An add completes when its value is
// echoed.
import { once } from "node:events";
import WebSocket from "ws";
import { invoking } from "./operations.mjs";

const log = [];
let socket;

function connect() {
  socket = new WebSocket(`ws://n1/${process.env.FORGETS_OFFSET === "true" ? "" : log.length}`);
  let isAlive = false;
  const heartbeat = setInterval(() => {
    if (!isAlive) return socket.terminate();
    isAlive = false;
    socket.ping();
  }, 500);
  for (const event of ["open", "pong"]) socket.on(event, () => (isAlive = true));
  socket.on("message", (data) => log.push(Number(data)));
  socket.on("error", () => {});
  socket.on("close", () => {
    clearInterval(heartbeat);
    setTimeout(connect, 100);
  });
}
connect();

export const invoke = invoking({
  add: async (value) => {
    socket.send(String(value));
    while (!log.includes(value)) await once(socket, "message");
  },
  ping: () => once(socket, "pong"),
  read: () => log,
});
