const { Connection } = require("sharedb/lib/client");
const Reconnecting = require("reconnecting-websocket");

// As in a browser, an error without a listener does not end the program.
class WebSocket extends require("ws") {
  constructor(...args) {
    super(...args).on("error", () => {});
  }
}
const socket = new Reconnecting("ws://n1:8080", [], { WebSocket, maxEnqueuedMessages: 0 });
const doc = new Connection(socket).get("lists", "one");

exports.start = () => new Promise((resolve) => doc.once("load", resolve).subscribe());
exports.edit = (item) => doc.submitOp([{ p: ["items", doc.data.items.length], li: item }]);
exports.read = () => doc.data.items;
