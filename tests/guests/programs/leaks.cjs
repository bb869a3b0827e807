// Two routes that leak, and some that look as if they did.
const fs = require("node:fs");
const http = require("node:http");

const kept = [];
const recent = [];
const expiring = new Set();
let inSecond = 0;
setInterval(() => (inSecond = 0), 1000);

const routes = {
  "/buffers": () => kept.push(Buffer.alloc(1000)),
  "/objects": ({ url }) => kept.push({ url, at: Date.now() }),
  "/cache": ({ headers }) => recent.push(headers) > 1000 && recent.shift(),
  "/expiry": ({ headers }) => expiring.add(headers) && setTimeout(() => expiring.delete(headers), 120_000),
  "/log": ({ headers }) => console.log(JSON.stringify(headers)),
  "/append": ({ headers }) => fs.appendFile("access.log", JSON.stringify(headers), () => {}),
  "/limited": (_, response) => (response.statusCode = ++inSecond > 50 ? 429 : 200),
};

http
  .createServer((request, response) => {
    if (request.method === "GET" && request.url in routes) routes[request.url](request, response);
    else response.statusCode = 404;
    response.end();
  })
  .listen(80);
