import { expect, test } from "vitest";
import { BUGS } from "../../scenarios/bugs.ts";
import { hunt } from "./hunt.ts";

test("a failure that the correct sources have as well catches no bug", async () => {
  const bug = { ...BUGS[0]!, scenario: "lesson-stale-read", settings: {} };
  const unpatched = { bug, patchHash: "", folder: "", runnerEntry: new URL("../runner.ts", import.meta.url) };
  const said: string[] = [];
  const options = { seedsMax: 100, starts: 1, clientSeedsMax: 1, workers: 1 };
  const { starts } = await hunt(bug, unpatched, { ...options, onProgress: (text) => said.push(text) });
  expect(starts).toMatchObject([{ caught: false, property: "linearizable", client: { caught: false } }]);
  expect(said.join()).toContain("fails without the bug, too");
});
