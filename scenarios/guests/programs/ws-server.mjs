// A ws server that keeps a log, and sends it to each client starting from the offset in that client's URL.
import { WebSocketServer } from "ws";

const log = [];
const server = new WebSocketServer({ port: 80, perMessageDeflate: { threshold: 0 } });
server.on("connection", (socket, { url }) => {
  socket.on("error", () => {});
  for (const text of log.slice(Number(url.slice(1) || log.length))) socket.send(text);
  socket.on("message", (data) => {
    log.push(String(data));
    for (const client of server.clients) client.send(String(data));
  });
});
