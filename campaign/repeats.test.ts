/** An error that a guest does not handle names the call that it came from. */
import { expect, test } from "vitest";
import { validVerdict } from "../run/checks.ts";
import { execute } from "../run/execute.ts";
import { scenario } from "../run/scenario.ts";
import { guest } from "../runtime/guests/guest.ts";
import { projects } from "../runtime/guests/project.fixture.ts";
import { Repeats } from "./repeats.ts";
import { describeKinds } from "./failures/signature.ts";

const project = projects();
const LIBRARY = `const send = (reason) => new Promise((_, reject) => setTimeout(() => reject(reason()), 10));
exports.sweep = function sweep(reason) { send(reason).then(() => {}); };
exports.Link = class Link extends require("node:events") { close(error) { this.emit("error", error); } };`;

function scenarioOf(code: string) {
  const main = `const jobs = require("jobs");\nsetInterval(function tick() { ${code} }, 50);`;
  const program = guest(project({ "main.js": main, "node_modules/jobs/index.js": LIBRARY }));
  return scenario({
    name: "jobs",
    title: "a library that lets an error escape",
    nodeNames: ["n1"],
    node: () => program,
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 500_000, f: "read", value: null }],
    faults: { kinds: [] },
    checks: [{ name: "any", check: () => validVerdict("any", 1) }],
  });
}

test.each([
  ['new Error("gone")', "Error: gone"],
  ['"gone"', "gone"],
])("the rerun of a rejection with %s names its call, once, and keeps digest and kind", async (reason, text) => {
  const jobs = scenarioOf(`jobs.sweep(() => ${reason});`);
  const first = await execute(jobs, { seed: "1" });
  const executor = {
    runRounds: async (_runners, [tasks], take) => {
      for (const task of tasks) {
        const details = await execute(jobs, task.job.input, task.job);
        expect(describeKinds(details)).toEqual(describeKinds(first));
        take(task, { type: "done", summary: details.result, details });
      }
    },
  };
  const events = [];
  const repeats = new Repeats({ onEvent: (event) => events.push(event) }, executor, { checked: 0, differed: 0 });
  const run = { entry: { scenario: jobs }, input: { seed: "1" } };
  for (const index of [0, 1]) repeats.traces.add({ index, run, job: {} }, first.result.input, first.result);
  await repeats.writeTraces({ writeTrace: () => {} }, false);
  const message = `jobs, seed "1": ${text}
  No handler took the rejection of a promise that these calls created:
      in Object.sweep (/app/node_modules/jobs/index.js:2)
      in Timeout.tick [as _onTimeout] (/app/main.js:2)`;
  expect(events).toEqual([{ type: "notice", message }]);
});

test("an 'error' event without a listener names its emitter, in any run", async () => {
  const { result } = await execute(scenarioOf('new jobs.Link().close(new Error("gone"));'), { seed: "1" });
  expect(result.properties.find(({ name }) => name === "no-uncaught-error")!.reason).toContain(
    "No listener took this 'error' event of Link.\n    in Link.close (/app/node_modules/jobs/index.js:3)",
  );
});
