// A bare proxy from the first port to the second: the peer of the gateway's benchmark.
import * as http from "node:http";

const [listen, port] = process.argv.slice(2).map(Number);
const agent = new http.Agent({ keepAlive: true });
http
  .createServer((request, response) => {
    const { method, url: path, headers } = request;
    const relay = (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    const call = http.request({ host: "127.0.0.1", port, method, path, headers, agent }, relay);
    request.pipe(call.on("error", () => response.writeHead(502).end()));
  })
  .listen(listen, "127.0.0.1");
