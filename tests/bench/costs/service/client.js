const http = require("node:http");

const agent = new http.Agent({ keepAlive: true });

function call(method, board, body) {
  return new Promise((resolve, reject) => {
    const options = { host: "api", port: 3000, path: `/boards/${board}`, method, agent, timeout: 5000 };
    const request = http.request(options, (response) => {
      let text = "";
      response.on("data", (chunk) => (text += chunk)).on("error", reject);
      response.on("end", () => (response.statusCode < 300 ? resolve(JSON.parse(text)) : reject(new Error(text))));
    });
    request.on("timeout", () => request.destroy(new Error("timed out"))).on("error", reject);
    request.end(body && JSON.stringify(body));
  });
}

exports.post = async (board, ids) =>
  (
    await call(
      "POST",
      board,
      ids.map((id) => ({ id, text: `note ${id}` })),
    )
  ).added;
exports.list = (board) => call("GET", board);
