/** A campaign with counted seeds does not pass unless a fault had an effect. */
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeEach, expect, test } from "vitest";
import { inProcess } from "./in-process.ts";
import { temporaryFolder } from "./seedbed.ts";

/** Nothing is sent, so a kill has an effect and a delay has none. */
const SOURCE = `const only = (value) => ({ kind: "choice", of: [value], about: "fixed" });
const define = (name, faults, { hasFaults = { kind: "boolean", truePerMillion: 950000, about: "faults" }, ...more } = {}) => ({
  name, title: name, faults: { intensityPerMille: 20000, ...faults },
  settings: { nodes: only(1), chaosUs: only(2000000), hasFaults },
  node: () => () => {},
  client: () => ({ invoke: async ({ value }) => ({ type: "ok", value }) }),
  acceptedGaps: ["overlap"],
  operations: () => [{ process: 0, afterUs: 1000, f: "write", value: 1 }],
  checks: [{ name: "sound", check: () => ({ checker: "sound", operations: 1, kind: "valid" }) }],
  ...more,
});
const plan = (faults) => ({ plan: () => ({ format: 1, faults }) });
export const seldom = define("seldom", { kinds: ["kill"] }, { hasFaults: { kind: "boolean", truePerMillion: 250000, about: "faults" } });
export const idle = define("idle", { kinds: ["delay"] });
export const scripted = define("scripted", { kinds: ["kill"] }, plan([{ kind: "kill", hosts: ["n1"], forUs: 1000, when: { on: "disk", name: "sync", count: 1 } }]));
export const calmKinds = define("calm-kinds", { kinds: [] });
export const calmSetting = define("calm-setting", { kinds: ["kill"] }, { hasFaults: only(false) });
export const calmIntensity = define("calm-intensity", { kinds: ["kill"], intensityPerMille: 0 });
export const calmPlan = define("calm-plan", { kinds: ["kill"] }, plan([]));
export const sought = define("sought", { kinds: [] }, {
  settings: { isRare: { kind: "boolean", truePerMillion: 1, about: "rare" } },
  goals: [{ what: "a drill that ends", settings: { isRare: [true] }, reachedBy: "no such mark" }],
});
export const typed = define("typed", { kinds: [] }, { settings: {
  type: { kind: "choice", of: ["a", "a", "b", "c", "d"], isCovered: true, about: "type" },
  isRare: { kind: "boolean", truePerMillion: 20000, isCovered: true, about: "rare" },
} });
`;

let cwd = "";
beforeEach(() => {
  cwd = temporaryFolder();
  fs.writeFileSync(path.join(cwd, "s.mjs"), SOURCE);
});

async function tool(line) {
  const { code, stdout, stderr } = await inProcess([...line.split(" "), "--json"], { cwd });
  expect(stdout, stderr).toMatch(/^\{/);
  const { scenarios, vacuous, totals } = JSON.parse(stdout);
  const added = Object.fromEntries(scenarios.map(({ name, addedRuns = 0 }) => [name, addedRuns]));
  return { code, added, vacuous, runs: totals.runs, notRun: totals.notRun };
}
const campaign = (flags) => tool(`campaign s.mjs ${flags}${flags.includes("-j") ? "" : " -j 1"}`);
const linesOf = (folder) => fs.readFileSync(path.join(cwd, folder, "results.jsonl"), "utf8").split(/(?<=\n)/);
const resultsOf = (folder) => linesOf(folder).map((line) => JSON.parse(line.slice(9)));
const hasEffect = ({ faults }) => Object.values(faults).some(({ effective }) => effective > 0);

test("seeds are added until a fault has an effect, the same with more workers and after an interruption", async () => {
  const flags = "-g seldom|calm --seeds 1 --base b";
  const whole = await campaign(`${flags} --out one`);
  const calm = { "calm-kinds": 0, "calm-setting": 0, "calm-intensity": 0, "calm-plan": 0 };
  expect(whole).toMatchObject({ code: 0, added: calm, notRun: 0 });
  const results = resultsOf("one").filter(({ scenario }) => scenario === "seldom");
  expect(results.slice(0, 3).map(({ seed }) => seed)).toEqual(["b/0", "b/added/0", "b/added/1"]);
  expect([results.findIndex(hasEffect), results.length - 1]).toEqual([whole.added.seldom, whole.added.seldom]);
  expect(await campaign(`${flags} -j 2`)).toEqual(whole);
  fs.writeFileSync(path.join(cwd, "one/results.jsonl"), linesOf("one").slice(0, 6).join(""));
  expect(await campaign(`${flags} --resume one`)).toEqual(whole);
  expect(await campaign(`${flags} --resume one`)).toEqual(whole);
});

test("after 20 added seeds without effect, even a guided campaign is unknown", async () => {
  const { code, added, vacuous } = await campaign("-g idle|scripted --seeds 2 --base b --strategy coverage");
  expect([code, added]).toEqual([2, { idle: 20, scripted: 20 }]);
  expect(vacuous).toEqual([
    expect.stringContaining("no fault had an effect in any of the 22 runs of idle"),
    expect.stringContaining("(kill) of the plan was injected in no run of scripted"),
    expect.stringContaining("no fault had an effect in any of the 22 runs of scripted"),
  ]);
});

test.each(["--seeds 1..2", "--seeds 2 --set hasFaults=false"])("%s needs no fault", async (flags) => {
  expect(await campaign(`-g idle ${flags}`)).toMatchObject({ code: 0, runs: 2 });
});

test("each shard adds seeds of its own, and merge counts them without hiding a missing shard", async () => {
  const shard = (index) => campaign(`-g seldom --seeds 2 --base c --shard ${index}/2 --out part-${index}`);
  const parts = [await shard(0), await shard(1)];
  expect(parts.map(({ code, added }) => [code, added.seldom > 0])).toEqual([
    [0, true],
    [0, true],
  ]);
  expect(await tool("merge part-0 part-1")).toMatchObject({ code: 0, runs: parts[0].runs + parts[1].runs, notRun: 0 });
  expect(await tool("merge part-0 --partial")).toMatchObject({ added: parts[0].added, notRun: 1 });
});

test("seeds that `run` repeats cover every value of a setting, also over shards", async () => {
  const whole = await campaign("-g typed --seeds 1 --base b --out all");
  const results = resultsOf("all");
  const values = new Set(results.flatMap(({ tested }) => Object.keys(tested.values)));
  expect([...values].sort().join(" ")).toBe("isRare=false isRare=true type=a type=b type=c type=d");
  expect(whole.runs).toBeLessThanOrEqual(5);
  const [{ seed, digest }] = results;
  expect(seed).toMatch(/^b\/cover\/\d+$/);
  const { stdout } = await inProcess(["run", "s.mjs#typed", "--seed", seed, "--json"], { cwd });
  expect(JSON.parse(stdout).digest).toBe(digest);
  for (const index of [0, 1]) await campaign(`-g typed --seeds 1 --base b --shard ${index}/2 --out part-${index}`);
  expect(await tool("merge part-0 part-1")).toEqual(whole);
});

test("a range gets no seeds, and names the values that it lacks, unless they are fixed", async () => {
  const { stdout } = await inProcess("campaign s.mjs -g typed -j 1 --seeds 1..2 --set type=a".split(" "), { cwd });
  expect(stdout).toContain("tested typed: 2 runs,");
  expect(stdout.match(/typed had the setting \w+=\w+/g)).toEqual(["typed had the setting isRare=true"]);
});

test("a missed goal is retried, the same with more workers, after an interruption and in merged shards", async () => {
  const flags = "-g sought --seeds 14 --base b";
  const digestsOf = (folder) =>
    resultsOf(folder)
      .map(({ seed, digest }) => `${seed} ${digest}`)
      .sort();
  await campaign(`${flags} --out one`);
  const digests = digestsOf("one");
  expect(digests.join().match(/b\/follow\/\d+/g)).toEqual(["b/follow/10", "b/follow/11"]);
  await campaign(`${flags} -j 2 --out two`);
  expect(digestsOf("two")).toEqual(digests);
  for (const kept of [7, 11]) {
    fs.writeFileSync(path.join(cwd, "one/results.jsonl"), linesOf("one").slice(0, kept).join(""));
    await campaign(`${flags} --resume one`);
    expect(digestsOf("one")).toEqual(digests);
  }
  for (const index of [0, 1]) await campaign(`${flags} --shard ${index}/2 --out part-${index}`);
  expect([...digestsOf("part-0"), ...digestsOf("part-1")].join()).toContain("b/follow/");
  expect(await tool("merge part-0 part-1 --out merged")).toMatchObject({ code: 0, runs: 14, notRun: 0 });
  const { scenarios } = JSON.parse(fs.readFileSync(path.join(cwd, "merged/report.json"), "utf8"));
  expect(scenarios[0].never.leftOut).toEqual(["a drill that ends", "final reads (finalOperations)"]);
});
