import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const project = projects();

test("a guest reaches every host of the run by its name, and no other name resolves", async () => {
  const server = guest(
    project({
      "server.js": 'require("net").createServer((socket) => socket.end(require("os").hostname())).listen(7);',
    }),
  );
  const caller = project({
    "caller.js": `for (const name of ["db", "Redis-1", "cache"])
      require("net").connect(7, name).on("data", (text) => console.log(name + " " + text)).on("error", (error) => console.log(name + " " + error.code));
    setInterval(() => {}, 60000);`,
  });
  const { lines } = await simulate({ db: server, "redis-1": server, api: guest(caller) }, (control) =>
    control.run(1_000_000),
  );
  expect(lines.toSorted()).toEqual(["Redis-1 redis-1", "cache ENOTFOUND", "db db"]);
});
