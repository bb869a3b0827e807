// A socket.io server that broadcasts each value. As the documentation advises, it sends the whole log if recovery
// fails.
import { Server } from "socket.io";
import { restoreOnce } from "./socket-io-workarounds.mjs";

const log = [];
const io = new Server(80, { connectionStateRecovery: {}, pingInterval: 500, pingTimeout: 300, serveClient: false });
if (process.env.HAS_SESSION_BUG !== "true") restoreOnce(io);
io.on("connection", (socket) => {
  if (!socket.recovered) socket.emit("log", [...log]);
  socket.on("hello", (acknowledge) => acknowledge());
  socket.on("add", (value, acknowledge) => {
    log.push(value);
    io.emit("added", value);
    acknowledge();
  });
});
