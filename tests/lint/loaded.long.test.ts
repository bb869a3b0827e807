import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

test("a campaign's code and a run of the key-value store load no server, no service and only the checkers of kv", () => {
  const output = execFileSync(process.execPath, ["--import", "tsx", "tests/lint/loaded.fixture.ts"]);
  const { verdict, files } = JSON.parse(String(output));
  const root = new URL("../../", import.meta.url).href;
  const own = files.filter((file) => file.startsWith(root)).map((file) => file.slice(root.length));
  expect([verdict, own]).toEqual(["held", expect.arrayContaining([expect.stringContaining("run/phases.ts")])]);
  expect(own.filter((file) => /^(?:servers|services)\//.test(file))).toEqual([]);
  const unused = /^checkers\/(?:isolation|jepsen|linearizability\/models\/(?!register))/;
  expect(own.filter((file) => unused.test(file))).toEqual([]);
});
