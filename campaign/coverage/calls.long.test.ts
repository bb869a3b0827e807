import { expect, test } from "vitest";
import { uncalledLine } from "../../cli/report/uncalled.ts";
import { run } from "../../run/execute.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { uniqueIds } from "../../workloads/index.ts";
import { measureCalls } from "./calls.ts";

const participant = projects()({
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
