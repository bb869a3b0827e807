import { expect, test } from "vitest";
import { uncalledLine } from "../../cli/report/uncalled.ts";
import { run } from "../../run/execute.ts";
import { ownModules } from "../../runtime/guest-bridge/guest-scripts.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { uniqueIds } from "../../workloads/index.ts";
import { measureCalls } from "./calls.ts";

const project = projects();
const participant = project({
  "main.mjs": `import make from "factory"; import { Ids } from "classes";
    const [a, b] = [make(), new Ids()]; export const generate = () => a.next() + b.take();`,
  "node_modules/factory/package.json": '{ "name": "factory" }',
  "node_modules/factory/README.md": "Call `ids.next()` or `ids.pause()`.",
  "node_modules/factory/index.js": "module.exports = () => ({ next() { return 0; }, pause() {}, internal() {} });",
  "node_modules/classes/package.json": '{ "name": "classes", "type": "module" }',
  "node_modules/classes/index.d.ts": "export class Ids { private grow; }",
  "node_modules/classes/index.js": `class Base { close() {} }; export function parse() {}
    export class Ids extends Base { n = 0; take() { return ++this.n; } async skip() {} grow() {} _own() {} }`,
});

test("names the public functions that were not called, and changes no digest", async () => {
  const ids = uniqueIds({ participant, participants: 1, faults: { participants: [] } });
  const { digest, input } = await run(ids, { seed: "1" });
  expect(measureCalls("ids")).toEqual({});
  await run({ ...ids, livenessOperations: () => [], finalOperations: () => [] }, { ...input, workload: [] });
  expect(measureCalls("ids").functions["classes Ids.take"]).toBe(0);
  expect((await run(ids, { seed: "1" })).digest).toBe(digest);
  expect(uncalledLine([{ tested: measureCalls("ids") }])).toEqual([
    "not called in 1 sampled run (add actions): pause of factory; Ids.skip, Ids.close, parse of classes",
  ]);
});

const OTHERS = {
  "node_modules/made/package.json": '{ "name": "made" }',
  "node_modules/made/index.js": `let total = 0; require("classes");
    for (const name of ["up", "down", "reset"]) exports[name] = () => ++total;`,
  "node_modules/builders/package.json": '{ "name": "builders" }',
  "node_modules/builders/index.js": Array.from({ length: 50 }, (_, i) => `exports.b${i} = () => ${i};`).join(""),
  "node_modules/twice/package.json": '{ "name": "twice" }',
  "node_modules/twice/README.md": "Call `it.get()`, `it.json()` or `it.stop()`.",
  "node_modules/twice/index.js": `const make = (name) => ({ get() {}, [name]: () => 0, stop() {} });
    make.other = { json() {} }; module.exports = () => make("json");`,
  "node_modules/classes/package.json": '{ "name": "classes" }',
  "node_modules/classes/index.js": "exports.up = () => 0; exports.left = () => 1; exports.up();",
};

test("tells functions of one source text apart, and leaves out builders and the imports of other scenarios", async () => {
  const main = `const [{ up }, { b1 }, it] = [require("made"), require("builders"), require("twice")()];
    exports.generate = () => (it.get(), it.json(), b1(), up());`;
  const participant = project({ "main.cjs": main, ...OTHERS });
  const ids = uniqueIds({ participant, participants: 1, faults: { participants: [] } });
  const reports = [];
  for (const seed of ["1", "2"]) {
    ownModules.clear();
    await run(ids, { seed });
    reports.push({ tested: measureCalls("made") });
  }
  expect(uncalledLine(reports)).toEqual([expect.stringMatching(/\): down, reset of made; stop of twice$/)]);
});
