/**
 * Checks the imports of all files. Biome could too, but noImportCycles indexes the whole project first, and the layers
 * would need hundreds of overrides. Each of the two takes as long as all other rules together.
 */
import * as path from "node:path";
import { expect, test } from "vitest";
import { IMPORTS, importsIn, reachedFrom } from "./imports.ts";
import { importProblem } from "./rules.ts";
import { SOURCES } from "./sources.ts";

/** Mutually recursive cases of a grammar, and indexes that load their scenarios lazily. */
const MAY_CYCLE = /^tla\/(eval|syntax)\/|^scenarios\/[^/]+\/[^/]+\.ts$/;

const files = [...IMPORTS.keys()];

test("every form of import is read", () => {
  const text = `import "./a.ts";\nimport {\n  b,\n} from "./b.ts";\nexport * as c from "node:c";
import type { D } from "./d.ts";\nawait import(\n  "./e.ts"\n);\ntype F = typeof import("./f.ts");`;
  expect(importsIn(text).map(({ specifier, isType }) => `${isType ? "type " : ""}${specifier}`)).toEqual([
    "./a.ts",
    "./b.ts",
    "node:c",
    "type ./d.ts",
    "./e.ts",
    "type ./f.ts",
  ]);
});

test("campaign/ has no import cycle of more than ten files, types included", () => {
  const reach = reachedFrom(true);
  const own = new Map(files.filter((file) => file.startsWith("campaign/")).map((file) => [file, reach(file)]));
  expect(own.get("campaign/conduct.ts")).toContain("campaign/workers/protocol.ts");
  const cycles = [...own].map(([file, reached]) => [...reached].filter((other) => own.get(other)?.has(file)));
  expect(cycles.find(({ length }) => length > 10)).toBeUndefined();
});

test("only the executor makes pools of workers", () => {
  const loadsPool = ([file, imports]) =>
    imports.some(
      ({ specifier, isType }) => !isType && path.posix.join(file, "..", specifier) === "campaign/workers/pool.ts",
    );
  const loading = [...IMPORTS].filter(loadsPool).map(([file]) => file);
  expect(loading.filter((file) => !file.endsWith(".test.ts"))).toEqual(["campaign/workers/executor.ts"]);
});

test("a run of kv loads no code of workloads or services", () => {
  const loaded = ["cli/commands/run.ts", "scenarios/kv/kv.ts"].flatMap((file) => [...reachedFrom(false)(file)]);
  expect(loaded).toEqual(expect.arrayContaining(["run/extensions.ts", "nemesis/draw/patterns.ts"]));
  expect(loaded.filter((file) => /^(workloads|services)\//.test(file))).toEqual([]);
});

test("no file imports itself, directly or through others", () => {
  const reach = reachedFrom(false);
  const cyclic = files.filter((file) => !file.includes(".test.") && reach(file).has(file));
  expect(cyclic).toContain("scenarios/kv/index.ts");
  expect(cyclic.filter((file) => !MAY_CYCLE.test(file))).toEqual([]);
});

test("every file imports only what its layer allows", () => {
  expect(IMPORTS.get("run/run.ts").map(({ specifier }) => specifier)).toContain("../sim/control.ts");
  const problems = [...IMPORTS].flatMap(([file, imports]) =>
    imports.flatMap(({ specifier }) => {
      const problem = importProblem(file, specifier);
      return problem === null ? [] : `${file} imports ${specifier}, but ${problem}`;
    }),
  );
  expect(problems).toEqual([]);
});

test.each([
  ["sim", "../runtime/command/errors.ts", "sim/ imports no other layer"],
  ["sim", "node:fs", "sim/ imports no Node module"],
  ["sim/a/b/c/d/e", "../../../../../../index.ts", "sim/ imports no other layer"],
  ["systems", "../checkers/raft/monitor.ts", "systems/ imports only sim/host.ts"],
  ["scenarios/raft/replica", "../../kv/settings.ts", "scenarios/kv/ builds on scenarios/raft/"],
  ["systems/sql", "./node/start.ts", "systems/ imports only"],
  ["checkers/kv", "../../systems/kv/store.ts", "checkers/ imports only sim/plain-data.ts"],
  [
    "checkers/lsm",
    "../../systems/lsm/bytes.ts",
    "checkers/lsm/ imports only sim/plain-data.ts, sim/unknown-options.ts, checkers, systems",
  ],
  ["systems/sql/node", "../../../runtime/engine/engine.ts", "systems/sql/node/ imports only"],
  ["cli", "../systems/sql/node/start.ts", "cli/ imports only"],
  ["systems/kit", "../raft/core.ts", "systems/kit/ imports only sim/host.ts"],
  ["runtime/guards", "../guests/guest.ts", "runtime/ imports only sim"],
  ["run", "../runtime/guests/guest.ts", "run/ imports only"],
  ["run", "../workloads/calls/call-log.ts", "run/ imports only"],
  ["run/verdict", "../guests/extension.ts", "run/ reaches run/guests/ only through the hooks"],
  ["run", "../tests/sweep.ts", "run/ imports only"],
  ["runtime/guests/files", "../../../run/execute.ts", "runtime/guests/ imports only"],
  ["cli/report/html", "../../terminal.ts", "cli/report/ imports only"],
])("a file in %s may not import %s", (folder, specifier, message) => {
  expect(importProblem(`${folder}/file.ts`, specifier)).toContain(message);
  expect(importProblem(`${folder}/file.test.ts`, specifier)).toBeNull();
});

test("systems import only types from checkers", () => {
  const fromCheckers = [...IMPORTS]
    .filter(([file]) => /^systems\/.*(?<!\.test|\.fixture)\.ts$/.test(file))
    .flatMap(([, imports]) => imports.filter(({ specifier }) => /^[./]+checkers\//.test(specifier)));
  expect(fromCheckers.length).toBeGreaterThan(4);
  expect(fromCheckers.filter(({ isType }) => !isType)).toEqual([]);
});

/** Matches a weak collection whose keys have the type of a run's context, or which is asked for a `context`. */
function isKeyedByContext(text: string): boolean {
  const names = [...text.matchAll(/(\w+)(?:: Weak(?:Map|Set)<| = new Weak(?:Map|Set)\b)/g)].map(([, name]) => name);
  const isAsked = (name: string): boolean => new RegExp(`\\b${name}\\.(get|has)\\(context\\)`).test(text);
  return /Weak(Map|Set)<\w*Context\b/.test(text) || (text.includes("/scenario.ts") && names.some(isAsked));
}

test("no map is keyed by a run's context: the state of a run belongs to an extension (run/scenario-extension.ts)", () => {
  expect(isKeyedByContext("const drills = new WeakMap<KvContext, Drill>();")).toBe(true);
  expect(isKeyedByContext('from "../run/scenario.ts"; const all: WeakSet<object>; all.has(context)')).toBe(true);
  expect([...SOURCES].filter(([, text]) => isKeyedByContext(text)).map(([file]) => file)).toEqual([]);
});
