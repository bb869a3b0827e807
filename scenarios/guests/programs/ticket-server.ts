/**
 * An ordinary node:http service that returns a unique ticket for each request. It contains no simulation-specific code.
 */
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";

const desk = randomUUID();
let count = 0;

createServer((request, response) => {
  if (request.method !== "POST" || request.url !== "/tickets") {
    response.writeHead(404).end();
    return;
  }
  count++;
  response.writeHead(201, { "content-type": "application/json" }).end(JSON.stringify({ ticket: `${desk}/${count}` }));
}).listen(8080);
