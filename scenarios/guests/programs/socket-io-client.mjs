// A socket.io client that relies on connection state recovery to receive the events that it missed while disconnected.
import { io } from "socket.io-client";
import { invoking } from "./operations.mjs";
import { dropBuffered } from "./socket-io-workarounds.mjs";

const transports = process.env.TRANSPORTS.split(",");
const socket = io("http://n1", { transports, timeout: 1_000, reconnectionDelay: 100, reconnectionDelayMax: 500 });
if (process.env.HAS_BUFFER_BUG !== "true") dropBuffered(socket);
let log = [];
socket.on("connect", () => console.log(`connected as ${socket.id}, recovered: ${socket.recovered}`));
socket.on("log", (whole) => (log = whole));
socket.on("added", (value) => log.push(value));

export const invoke = invoking({
  add: (value) => socket.emitWithAck("add", value),
  ping: () => socket.emitWithAck("hello"),
  read: () => log,
});
