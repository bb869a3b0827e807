/** Which reply of a server explains the error of a guest's call. */
import { expect, test } from "vitest";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { echo, never, outcomeOf } from "./calls.fixture.ts";

const project = projects();
const SERVER = `require("node:http").createServer((request, response) => {
  response.statusCode = Number(request.url.slice(1));
  response.end();
}).listen(80);`;

/** Every third call asks for these statuses in turn, each on a connection of its own, and then throws. */
const participantOf = (statuses) => `const http = require("node:http");
const ask = (status) =>
  new Promise((resolve, reject) => http.get("http://n1/" + status, { agent: false }, resolve).on("error", reject));
let calls = 0;
setInterval(() => {}, 1000);
exports.call = async () => {
  if (++calls % 3 !== 0) return void (await ask(200));
  for (const status of ${JSON.stringify(statuses)}) (await ask(status)).resume();
  throw new Error("no luck");
};`;

test.each([
  [[200, 409], "held"],
  [[409, 200], "failed"],
])("an error after the statuses %j: %s", async (statuses, verdict) => {
  const [server, participant] = [SERVER, participantOf(statuses)].map((code) => project({ "main.js": code }));
  const outcome = await outcomeOf(echo(never, { server, participant }));
  expect(outcome.verdict).toBe(verdict);
  // The server has confirmed the excuse, so the summary has no note.
  expect(outcome.tested.errorsWithExcuse).toBeUndefined();
});

test("a back-off after the last reply is no timeout of a call that may wait", async () => {
  const code = `const ask = (status) => fetch("http://n1/" + status).then((response) => response.text());
    let calls = 0;
    exports.call = async () => {
      if (++calls % 3 !== 0) return void (await ask(200));
      await ask(500);
      void ask(200);
      await new Promise((resolve) => setTimeout(resolve, 200));
      throw new Error("server error");
    };`;
  const [server, participant] = [SERVER, code].map((text) => project({ "main.js": text }));
  const scenario = echo(never, { server, participant, mayWait: ["call"] });
  expect((await outcomeOf(scenario, [], { latencyUs: 1_000 })).kinds[0]).toMatch(/^calls-succeed/);
});
