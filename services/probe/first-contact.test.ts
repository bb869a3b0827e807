import { expect, test } from "vitest";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { probeApplication } from "./probe-application.ts";

const project = projects();

function lookAt(code: string) {
  const api = { entry: project({ "server.js": code }) };
  return probeApplication({ programs: { api }, setup: [], client: null, engine: "seedbed", flows: [] });
}

test("a program that ends at its start without output is explained by the last lines of its log", async () => {
  const { printed } = await lookAt(`const fs = require("fs");
    fs.writeFileSync("data.bin", Buffer.alloc(9));
    fs.writeFileSync("error.log", "starting\\n".repeat(20) + "the port is not a number\\n");
    process.exit(1);`);
  expect(printed.at(-1)).toMatch(/error\.log: the port is not a number$/);
  expect(printed.join()).not.toContain("data.bin");
});

test("a route that refuses the account's own address as taken is tried again with a new one", async () => {
  const { replayed } = await lookAt(`const users = new Set();
    require("http").createServer(async (request, response) => {
      const send = (status, body) => response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
      const isSignUp = request.method === "POST" && request.url === "/register";
      if (!isSignUp && !(request.method === "PUT" && request.url === "/user")) return send(404, {});
      let text = "";
      for await (const chunk of request) text += chunk;
      const { email } = text.startsWith("{") ? JSON.parse(text) : {};
      if (typeof email !== "string") return send(400, { message: "email is required" });
      if (users.has(email)) return send(400, { message: "User already exists" });
      send(201, { id: users.add(email).size });
    }).listen(3000);`);
  expect(replayed.flatMap(({ flow }) => flow.steps.map(({ request }) => request))).toContain("PUT /user");
});
