// Each replica sends its own deltas to the others, in order, and all of them again on each new connection.
const { connect, createServer } = require("node:net");
const list = require("delta-crdts")("rga")(process.env.HOSTNAME);
const own = [];
const sockets = new Map();
const heard = new Set();
const waiting = new Set();

function applyWaiting() {
  for (const line of waiting) {
    const [added, removed, edges] = JSON.parse(line);
    try {
      list.apply([new Map(added), new Set(removed), new Map(edges)]);
      waiting.delete(line);
    } catch {
      // The fixed version refuses a delta that follows an unknown item, so it is tried again later.
    }
  }
}

createServer((socket) => {
  let rest = "";
  socket
    .on("error", () => {})
    .on("data", (data) => {
      const lines = (rest + data).split("\n");
      rest = lines.pop();
      for (const line of lines) if (!heard.has(line)) for (const set of [heard, waiting]) set.add(line);
      applyWaiting();
    });
}).listen(8080);
setInterval(applyWaiting, 1000);

function open(peer) {
  const socket = connect(8080, peer)
    .on("error", () => {})
    .on("close", () => setTimeout(open, 500, peer));
  sockets.set(peer, socket);
  socket.write(own.join(""));
}

exports.start = () => process.env.PEERS.split(",").forEach(open);
exports.edit = (item) => {
  own.push(`${JSON.stringify(list.push(item).map((part) => [...part]))}\n`);
  for (const socket of sockets.values()) socket.write(own.at(-1));
};
exports.read = () => [...list.value()];
exports.state = exports.read;
