/** What `replay` names when a run differs from its recording. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { seedbed, temporaryFolder } from "./seedbed.ts";

const FILES = {
  "s.mjs": `import { workload } from "seedbed/workloads";
export default workload({
  participants: 1, calls: 10, writes: { put: () => [] }, faults: { participants: ["pause"] },
  participant: { file: "./p.cjs", env: { MODE: process.env.STORE_MODE ?? "" } },
});`,
  "p.cjs": 'exports.put = () => process.env.MODE === "" || require("store").put();',
  "node_modules/store/package.json": '{ "name": "store", "version": "1.0.0" }',
  "node_modules/store/index.js": "exports.put = () => undefined.name;",
};

test("a replay names the variable that the test read, or the package that has changed", async () => {
  const cwd = temporaryFolder();
  const write = (name, text) => fs.writeFileSync(path.join(cwd, name), text);
  fs.mkdirSync(path.join(cwd, "node_modules/store"), { recursive: true });
  for (const [name, text] of Object.entries(FILES)) write(name, text);
  const tool = (line, env = { STORE_MODE: "a-secret" }) => seedbed(line.split(" "), { cwd, env });
  expect((await tool("campaign s.mjs --seed 1 --set hasFaults=false --no-shrink -j 1 --out out")).code).toBe(1);
  const repro = `out/failures/${fs.readdirSync(path.join(cwd, "out/failures"))[0]}/repro.json`;
  expect(fs.readFileSync(path.join(cwd, repro), "utf8")).not.toContain("a-secret");
  expect((await tool(`replay ${repro}`, {})).stderr).toContain("the environment variable STORE_MODE");
  write("node_modules/store/index.js", "exports.put = () => 1;");
  const { stderr } = await tool(`replay ${repro}`);
  expect(stderr).toContain("the package store 1.0.0 has been edited");
  expect(stderr).not.toContain("p.cjs");
});

const SWITCHED = `import { uniqueIds } from "seedbed/workloads";
structuredClone(process.env);
let runs = 0;
export default uniqueIds({
  participants: 1, calls: 4,
  participant: (host) => {
    if (process.env.LEAKS) host.timers.after(++runs, () => {});
    let count = 0;
    return { generate: () => (process.env.BUG === "a-secret" ? 1 : ++count) };
  },
});`;

test("with other variables, a replay is nondeterministic only if a repetition differs", async () => {
  const cwd = temporaryFolder();
  fs.writeFileSync(path.join(cwd, "s.mjs"), SWITCHED);
  const tool = (line, env) => seedbed(line.split(" "), { cwd, env });
  const campaign = "campaign s.mjs --seed 1 --set hasFaults=false --shrink-attempts 3 -j 1 --out out";
  expect((await tool(campaign, { BUG: "a-secret" })).code).toBe(1);
  const file = `out/failures/${fs.readdirSync(path.join(cwd, "out/failures"))[0]}/shrunk.json`;
  const text = fs.readFileSync(path.join(cwd, file), "utf8");
  const { variables, ...older } = JSON.parse(text);
  expect(variables).toEqual({ BUG: true, LEAKS: false });
  expect(text).not.toContain("a-secret");
  const expectReplay = async (name, env, code, message) =>
    expect(await tool(`replay ${name}`, env)).toMatchObject({ code, stderr: expect.stringMatching(message) });
  await expectReplay(file, {}, 0, /BUG was set at the recording, and is not set now.*same digest/s);
  await expectReplay(file, { BUG: "another" }, 0, /may differ: .* variable BUG.*same digest/s);
  await expectReplay(file, { BUG: "a-secret", LEAKS: "1" }, 3, /LEAKS was not set.*is not deterministic/s);
  fs.writeFileSync(path.join(cwd, "older.json"), JSON.stringify(older));
  await expectReplay("older.json", {}, 3, /variables BUG, LEAKS.*is not deterministic/s);
});
