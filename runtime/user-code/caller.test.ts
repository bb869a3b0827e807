import { expect, test } from "vitest";
import { frameAt, callerIn, loadedIn } from "./caller.ts";

const isOwn = (file: string): boolean => file.endsWith("/scenario.js");

const LOADERS = {
  vitest: "    at VitestModuleEvaluator.run (file:///app/node_modules/vitest/dist/module-evaluator.js:219:10)",
  node: "    at ModuleJob.run (node:internal/modules/esm/module_job:325:25)",
  "an import that waits": "    at async /app/some.test.ts:5:1",
};

test.each(Object.entries(LOADERS))(
  "a scenario that a function of another file makes belongs to the file that %s loads",
  (_, loader) => {
    const stack = [
      "Error: where",
      "    at scenario (file:///app/node_modules/seedbed/dist/run/scenario.js:4:5)",
      "    at assemble (file:///app/node_modules/seedbed/dist/workloads/assemble.js:4:5)",
      "    at lock (file:///app/node_modules/seedbed/dist/workloads/lock.js:4:5)",
      "    at build (/app/build.ts:3:40)",
      "    at Array.map (<anonymous>)",
      "    at file:///app/two%20words.ts:4:23",
      loader,
      "    at /app/main.ts:1:1",
    ].join("\n");
    expect(loadedIn(stack, isOwn)).toBe("/app/two words.ts");
    expect(callerIn(stack, (file) => file.includes("/seedbed/"))).toBe("/app/build.ts");
  },
);

test("a stack without files has none", () => {
  expect(loadedIn("Error: where\n    at new Promise (<anonymous>)", isOwn)).toBeNull();
});

test.each([
  ["    at make (/app (copy)/s.ts:3:7)", "/app (copy)/s.ts"],
  ["    at /app (copy)/s.ts:3:7", "/app (copy)/s.ts"],
  ["    at async file:///a%20(1)/s.mjs?v=2:3:7", "/a (1)/s.mjs"],
  ["    at Object.<anonymous> (C:\\Program Files (x86)\\s.js:3:7)", "C:\\Program Files (x86)\\s.js"],
  ["    at run (node:internal/modules/run_main:3:7)", undefined],
  ["    at eval (eval at make (/app/s.js:1:1), <anonymous>:3:7)", undefined],
])("the frame %j names the file %j", (text, file) => {
  expect(frameAt(text)).toEqual(file === undefined ? null : { file, line: "3", column: "7" });
});
