/** A project's own specification: where its modules are found, and that it is never skipped. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { UsageError } from "../../runtime/command/errors.ts";
import { toolRoot } from "../../runtime/sources/version.ts";
import { linearizable } from "../named-checks.ts";
import { run } from "../execute.ts";
import { type Scenario, scenario } from "../scenario.ts";
import { specificationFolder, withAbsoluteFolders } from "./specification-files.ts";
import { isValidated } from "./validation.ts";

const project = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-specification-"));
afterAll(() => fs.rmSync(project, { recursive: true }));

const COUNTER = [
  "\uFEFF---- MODULE Counter ----",
  "EXTENDS Naturals",
  "VARIABLE x",
  "Init == x = 0",
  "Next == x' = x + 1",
  "Grows == <>(x > 0)",
  "====",
].join("\r\n");
for (const [file, text] of Object.entries({
  "package.json": "{}",
  "test/specs/Counter.tla": COUNTER,
  "tla/specs/mine/Counter.tla": COUNTER,
  "tla/specs/lease/Counter.tla": COUNTER,
  "broken/Counter.tla": COUNTER.replace("x + 1", "+"),
})) {
  fs.mkdirSync(path.dirname(path.join(project, file)), { recursive: true });
  fs.writeFileSync(path.join(project, file), text);
}

const SPECS = path.join(project, "test/specs");

const counting = (...values: unknown[]) => ({
  observe: (_control, _context, report) => {
    for (const value of values) report({ event: "step", changes: [{ variable: "x", value }] });
  },
});

const SOUND = {
  folder: path.relative(import.meta.dirname, SPECS),
  module: "Counter",
  config: () => "INIT Init NEXT Next",
  mapping: { unobserved: "unchanged", events: { step: { kind: "action", action: "Next" } } },
  ...counting(0, 1, 2),
};

function counter(changes: object = {}): Scenario {
  return scenario({
    name: "counter",
    title: "a counter",
    node: () => () => {},
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
    faults: { kinds: [] },
    checks: [linearizable("register")],
    specification: { ...SOUND, ...changes },
  });
}

test.each([
  ["./specs", "test/specs"],
  ["specs", "test/specs"],
  ["../tla/specs/mine", "tla/specs/mine"],
  ["mine", "tla/specs/mine"],
  ["lease", "tla/specs/lease"],
  [SPECS, "test/specs"],
  [path.relative(path.join(toolRoot(), "tla/specs"), SPECS), "test/specs"],
])("the folder %s is %s", (folder, expected) => {
  const given = { specification: { folder, module: "Counter" } };
  const { specification } = withAbsoluteFolders(given, () => path.join(project, "test/counter.ts"));
  expect(specificationFolder(specification)).toBe(path.join(project, expected));
});

test.each([
  [[0, 1, 2], "held"],
  [[0, 2], "failed"],
  [[0], "unknown"],
  [[], "unknown"],
])("a run without options that counts %j is %s", async (values, verdict) => {
  expect((await run(counter(counting(...values)), { seed: "1" })).verdict).toBe(verdict);
});

test.each([
  [{ folder: "./gone" }, /there is no folder .*gone/],
  [{ module: "Gone" }, /there is no file .*Gone\.tla/],
  [{ also: [{ ...SOUND, module: "Gone" }] }, /there is no file .*Gone\.tla/],
  [{ folder: path.join(project, "broken") }, /line \d+, column \d+ of module Counter/],
  [{ config: () => undefined }, /config\(\): is missing/],
  [{ config: () => "INIT Init NEXT Next PROPERTY Grows" }, /has a PROPERTY/],
  [{ mapping: {} }, /mapping: events: is missing/],
  [{ mapping: { ...SOUND.mapping, events: { step: { kind: "action", action: "Nxt" } } } }, /names Nxt/],
  [counting(0, undefined), /changes\[0\]\.value/],
  [counting(0.5), /0\.5/],
])("a specification that cannot be used is a usage error: %#", async (changes, message) => {
  const error = await run(counter(changes), { seed: "1" }).catch((thrown) => thrown);
  expect(error).toBeInstanceOf(UsageError);
  expect(error.message).toMatch(message);
});

test("a missing module is an error also in a run that is not validated", async () => {
  await expect(run(counter({ module: "Gone" }), { seed: "1" }, { isValidating: false })).rejects.toThrow(/Gone/);
});

test("a few runs are all validated, and many are sampled", () => {
  const validated = (runCount: number) =>
    [..."123456"].filter((seed) => isValidated("sampled", counter(), seed, runCount));
  expect(validated(6)).toHaveLength(6);
  expect(validated(100).length).toBeLessThan(6);
});
