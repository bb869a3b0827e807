const list = require("delta-crdts")("rga")(process.env.HOSTNAME);
const known = new Set();
let socket;

function connect() {
  socket = require("node:net").connect(8080, "n1");
  socket.on("error", () => {}).on("close", () => setTimeout(connect, 500));
  socket.write([...known].join(""));
  require("./lines.cjs")(socket, (line) => {
    if (known.has(line)) return;
    known.add(line);
    const [added, removed, edges] = JSON.parse(line);
    list.apply([new Map(added), new Set(removed), new Map(edges)]);
  });
}

exports.start = connect;
exports.edit = (item) => {
  const line = `${JSON.stringify(list.push(item).map((part) => [...part]))}\n`;
  known.add(line);
  socket.write(line);
};
exports.read = () => [...list.value()];
exports.state = exports.read;
