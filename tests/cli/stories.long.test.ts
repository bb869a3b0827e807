/** A file of scripts as a regression suite. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { seedbed, temporaryFolder } from "./seedbed.ts";

const SOURCE = `import assert from "node:assert/strict";
import { cluster, scripted } from "seedbed";
export const nodes = cluster(1, () => (key: string) => key !== process.env.WRONG);
export const spare = cluster(2, () => {});
async function expectKey(t, key: string) {
  assert.ok(await t.on("n1", (has) => has(key)));
}
export const story = scripted("story", nodes, async (t) => {
  await expectKey(t, "a");
  await expectKey(t, "b");
});
scripted("forgotten", nodes, (t) => expectKey(t, "c"));
`;

const cwd = temporaryFolder();
afterAll(() => fs.rmSync(cwd, { recursive: true }));

const tool = (line, WRONG) => seedbed(line.split(" "), { cwd, env: { WRONG } });
function campaign(source, wrong) {
  fs.writeFileSync(path.join(cwd, "story.ts"), source);
  return tool("campaign story.ts --seeds 3 --base b -j 1 --no-shrink", wrong);
}

test("a story that always fails can be known, survives a formatter, and excuses no other step", async () => {
  expect(await campaign(SOURCE, "b")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('exported: "forgotten".'),
  });
  expect(await tool("explain 1 -q --workers 1", "b")).toMatchObject({ code: 1, stderr: "" });
  expect(await tool("keep 1 --known old", "b")).toMatchObject({ code: 0 });
  const formatted = SOURCE.replaceAll('"', "'").replaceAll(";", "").replaceAll(", ", ",\n");
  expect(await campaign(formatted, "b")).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("rest of the script"),
  });
  expect(await campaign(SOURCE, "a")).toMatchObject({ code: 1 });
});
