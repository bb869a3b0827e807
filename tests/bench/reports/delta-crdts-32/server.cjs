// Sends each line once to every connection, in one order. The library needs causal delivery, and this provides it.
const { createServer } = require("node:net");
const lines = new Set();
const sockets = new Set();

createServer((socket) => {
  sockets.add(socket);
  socket.on("error", () => {}).on("close", () => sockets.delete(socket));
  socket.write([...lines].join(""));
  require("./lines.cjs")(socket, (line) => {
    if (lines.has(line)) return;
    lines.add(line);
    for (const each of sockets) each.write(line);
  });
}).listen(8080);
