/** The story of a whole run, and the steps that an explanation promises. */
import { expect, test } from "vitest";
import { openJournal } from "../../index.ts";
import { execute } from "../../run/execute.ts";
import { api, call, explained, list } from "../../tests/explanations/small.fixture.ts";
import { workload } from "../../workloads/index.ts";
import { recordWhole } from "../explain-run.ts";
import { wholeStory } from "./whole.ts";

/** It acknowledges an item before the journal has it. */
async function hasty(host): Promise<void> {
  const items: string[] = [];
  const journal = await openJournal(host, { apply: (item: string) => void items.push(item), snapshot: () => items });
  api.serve(host, { add: (item) => void journal.append(item), list: () => items, ping: () => {} });
}

async function pinger(host): Promise<void> {
  const { ping } = api.client(host, "n1");
  for (;;) await Promise.all([host.timers.sleep(30_000), ping().catch(() => {})]);
}

const subject = workload({
  ...list,
  servers: { n1: hasty, n2: pinger },
  faults: { servers: ["power-loss"] },
  assert(_, [{ result }]) {
    if (!result.includes("i71")) throw new Error("i71 is lost");
  },
});

async function recorded(calls, faults = []) {
  const settings = { chaosUs: 1_000_000, latencyUs: 1000, isSteady: true, healing: "all" };
  const input = { seed: "1", settings, workload: calls, plan: { format: 1, faults } };
  const outcome = await execute(subject, input, { isTracing: true });
  return recordWhole({ outcome, scenario: subject, execute, as: { scenario: { name: subject.name, file: null } } });
}

const CALLS = [call("add", "i70", 200_000), call("add", "i71", 200_000)];

test("each step has its contents, its parent and its operation, and periodic traffic is folded", async () => {
  const lines = wholeStory(await recorded(CALLS));
  const [, request] = /#(\d+) +- +op2 +c1 to n1: add\("i71"\)/.exec(lines.join("\n"))!;
  expect(lines).toContainEqual(expect.stringMatching(`<#${request} +op2 +n1 appends "i71" to /journal`));
  expect(lines.findLast((line) => line.includes("ping("))).toMatch(/and \d\d more like it/);
  // The two given calls, a closing write, the final read, the last write and the repeated final read.
  expect(lines.filter((line) => / op\d /.test(line))).toHaveLength(22);
  expect(lines.filter((line) => !/ op\d /.test(line))).toHaveLength(3);
});

test("following takes a whole word or an operation", async () => {
  const recording = await recorded(CALLS);
  const ofValue = wholeStory(recording, ["i70"]).join("\n");
  expect(ofValue).toMatch(/invokes add "i70".*appends "i70".*list\(\).*"i70"/s);
  expect(ofValue).not.toMatch(/ping|appends "i71"/);
  expect(wholeStory(recording, ["i7"])).toEqual([]);
  expect(wholeStory(recording, ["op2"]).map((line) => / op(\d) /.exec(line)?.[1])).toEqual(["2", "2", "2", "2"]);
});

test("an explanation shows the append that a crash interrupted, and what the host then loaded", async () => {
  const { journal } = await recorded(CALLS);
  const { timeUs } = journal!.find(({ fields }) => fields["json"] === '"i71"')!;
  const { text } = await explained(subject, CALLS, [
    { kind: "power-loss", hosts: ["n1"], atUs: timeUs + 1, forUs: 1000 },
  ]);
  expect(text).toMatch(/appends "i71" to \/journal \(not confirmed\)\n(.*\n)*n1 loads \["i70"\]/);
});

test("a disagreement shows both observations", async () => {
  const server = (host) =>
    api.serve(host, { add: (item) => host.agree("first", item), list: () => [], ping: () => {} });
  const { text } = await explained(workload({ ...list, servers: { n1: server } }), CALLS);
  expect(text).toMatch(/n1 is the first to call agree\("first", "i70"\).*"i71".* <- violation/s);
});
