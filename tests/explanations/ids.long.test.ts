/** Four bugs of a database whose messages carry its own transaction ids in place of the clients' values. */
import * as fs from "node:fs";
import { expect, test } from "vitest";
import { formatFailure } from "../../cli/report/failure.ts";
import { Chalk } from "chalk";
import { execute } from "../../run/execute.ts";
import { planted } from "./fixtures/calvin/system.mjs";
import { calvin } from "./fixtures/calvin/test.scenario.mjs";
import { explainedInput } from "./small.fixture.ts";

async function explained(bug: string) {
  planted.bug = bug;
  const input = JSON.parse(fs.readFileSync(new URL(`fixtures/calvin/${bug}.json`, import.meta.url), "utf8"));
  const outcome = await execute(calvin, input);
  const summary = formatFailure({ ...outcome, replay: "" }, new Chalk({ level: 0 })).join("\n");
  return { ...(await explainedInput(calvin, input)), summary };
}

test("an aborted transaction is listed as failed, and its value is suggested", async () => {
  const { summary, follow } = await explained("k4");
  expect(summary).toMatch(/\(failed\) 380\.0 - 413\.5 ms/);
  expect(follow).toBe("85");
});

test("a late value is not called lost, and its next steps are shown", async () => {
  const { text, summary } = await explained("k1");
  expect(summary).not.toContain("lost");
  expect(text).toMatch(/p1 sends {"type":"vote","id":"s1.1.2".*<- afterwards/);
  expect(text).toMatch(/p1 sends {"type":"result","id":"s1.1.2".*<- afterwards/);
});

test("no note speaks of a value that is not missing", async () => {
  const { story, follow } = await explained("k2");
  expect(story.filter(({ part, text }) => part === "note" && text.includes("89"))).toEqual([]);
  expect(follow).toBe("95");
});

test("the summary has the fault and the final read, and the steps lack another client's read", async () => {
  const { text, summary } = await explained("k3");
  expect(summary).toMatch(/"r","k2".* ms {2}<- violation\n {2}faults: .*power-loss \(s2, p1, p2, p3\)/);
  expect(text).not.toContain("s2.2.1");
});
