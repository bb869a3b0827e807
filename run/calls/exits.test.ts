/** What becomes of a guest's file calls at its exit, and when its thread pool gets its size. */
import { expect, test } from "vitest";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { echo, never, outcomeOf } from "./calls.fixture.ts";

const project = projects();
const verdictOf = async (code) => {
  const participant = project({ "main.js": `const fs = require("node:fs");\n${code}` });
  return (await outcomeOf(echo(never, { participant }))).verdict;
};

test.each([
  [
    "a started write takes effect at an exit",
    `if (fs.existsSync("/tmp/log")) seedbed.always(fs.readFileSync("/tmp/log", "utf8") === "bye", "written");
    else fs.write(fs.openSync("/tmp/log", "a"), "bye", () => {}), process.nextTick(process.exit, 0);
    exports.call = () => 1;`,
  ],
  [
    "a pool size that the first line sets applies",
    `process.env.UV_THREADPOOL_SIZE = "1";
    exports.call = async (id) => {
      const file = await fs.promises.open("/tmp/" + id, "w");
      await Promise.all([file.write("a"), file.write("b")]);
      seedbed.always(fs.readFileSync("/tmp/" + id, "utf8") === "ab", "in order");
    };`,
  ],
])("%s", async (_, code) => {
  expect(await verdictOf(code)).toBe("held");
});

test("a process that has exited answers no other call of the same tick", async () => {
  const code = `const fs = require("node:fs");
    let hasExited = false;
    exports.call = () => {
      if (hasExited) return "ghost";
      if (fs.existsSync("/tmp/once")) return;
      fs.writeFileSync("/tmp/once", "");
      hasExited = true;
      process.exit(0);
    };`;
  const scenario = echo(never, { stress: true, participant: project({ "main.js": code }) });
  const burst = [1, 2].map((id) => ({ process: 0, afterUs: 0, f: "call", value: [id], isConcurrent: true }));
  const { history } = await outcomeOf(scenario, [], {}, burst);
  expect(history.map(({ f }) => f)).toContain("call");
  expect(JSON.stringify(history)).not.toContain("ghost");
});
