/** What a campaign makes of saved files, of hangs, and of one kind with two causes. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { seedbed, temporaryFolder } from "./seedbed.ts";

function project(head: string, fields: string, files = {}) {
  const cwd = temporaryFolder();
  const source = `${head}
export default {
  name: "s", title: "s", nodeNames: ["n1"], faults: { kinds: [] }, acceptedGaps: ["overlap", "reads"],
  client: () => ({ invoke: async ({ value }) => ({ type: "ok", value }) }),
  operations: () => [{ process: 0, afterUs: 1000, f: "write", value: 1 }],
  checks: [{ name: "any", check: () => ({ kind: "valid", checker: "any", operations: 1 }) }],
  ${fields}
};`;
  const write = (name, text) => fs.writeFileSync(path.join(cwd, name), text);
  for (const [name, text] of Object.entries({ "s.mjs": source, ...files })) write(name, text);
  const env = { SEEDBED_TEST_HANG_MS: "2000" };
  return { tool: (line: string) => seedbed(line.split(" "), { cwd, env }) };
}

/** The first worker saves the file, after it has loaded it, and before it reports its first run. */
const saving = (file: string, text: string) => `import { writeFileSync } from "node:fs";
const send = process.send?.bind(process);
if (send) process.send = (message) => {
  if (message.type === "done") writeFileSync("${file}", "${text}");
  return send(message);
};`;
const TWICE = "campaign s.mjs --seed 1 -j 1 --verify-determinism";

test("later workers run an imported file as it was when the campaign began", async () => {
  const head = `import { us } from "./us.ts"; ${saving("us.ts", "export const us = ")}`;
  const files = { "us.ts": "export const us: number = 5;" };
  const { tool } = project(head, "node: () => (host) => host.timers.sleep(us)", files);
  const { code, stdout, stderr } = await tool(TWICE);
  expect(stdout, stderr).toContain("determinism in 1 run");
  expect([code, stderr]).toEqual([0, expect.stringContaining("Saved during the campaign: us.ts.")]);
});

test("a data file that was saved is named, and is no nondeterminism", async () => {
  const head = `import * as fs from "node:fs"; const us = +fs.readFileSync("us.txt"); ${saving("us.txt", "900")}`;
  const { tool } = project(head, "node: () => (host) => host.timers.sleep(us)", { "us.txt": "100" });
  const { code, stderr } = await tool(TWICE);
  expect([code, stderr]).toEqual([0, expect.stringContaining("us.txt changed during the campaign")]);
});

test("a guest that was saved is named, and its runs are not compared", async () => {
  const head = `import { guest } from "seedbed/guests"; ${saving("g.cjs", "setInterval(() => {}, 700);")}`;
  const { tool } = project(head, 'node: () => guest("./g.cjs")', { "g.cjs": "setInterval(() => {}, 500);" });
  const { code, stdout, stderr } = await tool(TWICE);
  expect([code, stderr]).toEqual([0, expect.stringMatching(/g.cjs changed during the campaign/)]);
  expect(stdout).not.toContain("determinism");
});

const SPIN = "function spin() { for (;;); }";

test("a hang stops --bail at its first run, shrinks, and replays", async () => {
  const { tool } = project(SPIN, "node: () => spin");
  const { code, stdout, stderr } = await tool(
    "campaign s.mjs --seeds 1..99 -j 1 -x --run-timeout 400ms --shrink-attempts 1",
  );
  expect(stderr.match(/.*killed.*/g)).toEqual([
    expect.stringMatching(
      /^s, seed "1": killed: time \(over [\d.]+ s, which --run-timeout raises\); it is repeated alone now$/,
    ),
  ]);
  expect([code, stdout]).toEqual([1, expect.stringMatching(/endless-loop.*spin.* \(s.mjs:1\).*1 run, 1 failed/s)]);
  expect(await tool("replay 1")).toMatchObject({ code: 1, stdout: expect.stringContaining("used 2 s of processor") });
});

test("a kind that also occurs without faults gets that run as a second example", async () => {
  const fields = `faults: { kinds: ["kill"], intensityPerMille: 5000 },
    node: () => async (host) => { await host.timers.sleep(host.boot.incarnation > 1 ? 1 : 2_900_000); host.always(false, "sound"); }`;
  const { tool } = project("", fields);
  const { stdout } = await tool("campaign s.mjs --seeds 2..30 -j 1 --no-shrink");
  expect(stdout).toMatch(/1\) FAIL.*faults: [^\n]*kill.*2\) FAIL.*faults: none\n.*without any fault\n.*explain 2/s);
  expect((await tool("replay 2")).stdout).toContain("faults: none");
});
