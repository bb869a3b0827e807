// An HTTP server, or with the argument "client" two requests to it, one after the other.
import * as http from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

const call = (path) =>
  new Promise((resolve) => {
    const request = http.get({ host: "n1", path, timeout: 2_000 }, (reply) => resolve(reply.resume().statusCode));
    request.on("error", (error) => resolve(`${error.code} ${error.syscall}`)).on("timeout", () => resolve("timeout"));
  });

if (process.argv[2] === "client") {
  await sleep(500);
  for (const path of ["/first", "/second"]) console.log(`${path}: ${await call(path)}`);
} else {
  http.createServer((request, reply) => reply.end(console.log(`served ${request.url}`))).listen(80);
}
