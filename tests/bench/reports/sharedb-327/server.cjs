const ShareDB = require("sharedb");
const JSONStream = require("@teamwork/websocket-json-stream");
const { WebSocketServer } = require("ws");

const backend = new ShareDB();
backend
  .connect()
  .get("lists", "one")
  .create({ items: [] }, () => {
    new WebSocketServer({ port: 8080 }).on("connection", (socket) => {
      socket.on("error", () => {});
      backend.listen(new JSONStream(socket).on("error", () => {}));
    });
  });
