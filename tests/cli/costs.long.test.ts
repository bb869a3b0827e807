/** The comparison of costs, through `campaign` and `merge`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, test } from "vitest";
import { inProcess } from "./in-process.ts";
import { seedbed, temporaryFolder } from "./seedbed.ts";

/** Each write is synced `syncs` times. The timer changes the learned timing, and so the plans. */
const sourceOf = ({
  syncs = 1,
  timerUs = 300_000,
  calls = 30,
  mark = "stored",
  onPut = "",
  name = "store",
  limits = {},
}) => `
import { rpc, scenario } from "seedbed";
const api = rpc(7000, ["put"]);
export const store = scenario({
  name: "${name}", limits: ${JSON.stringify(limits)}, title: "a log", nodeNames: ["db"],
  node: (_, { settings }) => async (host) => {
    host.timers.after(${timerUs}, () => {});
    const file = await host.disk.open("/log", { create: true });
    api.serve(host, { put: async () => {
      ${onPut}
      await file.append(new Uint8Array(40));
      for (let i = 0; i < ${syncs}; i++) { await file.sync(); host.mark(${JSON.stringify(mark)}); }
    } });
  },
  client: (host) => {
    const client = api.client(host, "db");
    return { invoke: () => client.put().then(() => ({ type: "ok" }), () => ({ type: "info" })) };
  },
  operations: () => Array.from({ length: ${calls} }, () => ({ process: 0, afterUs: 100_000, f: "put", value: null })),
  faults: { kinds: ["pause", "delay"], timing: "auto" },
  checks: [{ name: "any", check: () => ({ checker: "any", operations: 1, kind: "valid" }) }],
});`;

const cwd = temporaryFolder();
const read = (file) => fs.readFileSync(path.join(cwd, file), "utf8");
const command = (line, env) => inProcess(line.split(" "), { cwd, env });
function campaign(edit, flags, env) {
  fs.writeFileSync(path.join(cwd, "store.scenario.mjs"), sourceOf(edit));
  return command(`campaign store.scenario.mjs --seeds 12 ${flags}`, env);
}
const LIMITED = "--workers 1 --baseline main.json --cost-limit 1.25";
const costLines = ({ stdout }) => stdout.split("\n").filter((line) => line.startsWith("costs against "));

beforeAll(async () => {
  const saved = await campaign({}, "--base b --workers 1 --save-baseline main.json --out main");
  expect(saved).toMatchObject({ code: 0, stderr: expect.stringContaining("--save-baseline wrote main.json.") });
});

test("the baseline is the same with two workers and from shards, and merge compares and saves", async () => {
  for (const i of [0, 1]) await campaign({}, `--base b --workers 2 --shard ${i}/2 --out part-${i}`);
  const merged = await command("merge part-0 part-1 --baseline main --cost-limit 1 --save-baseline merged.json");
  expect(costLines(merged)).toEqual([
    expect.stringMatching(/^costs against main: no change in \d+ costs \(12 seeds\)$/),
  ]);
  expect(merged.code).toBe(0);
  expect(read("merged.json")).toBe(read("main.json"));
});

test("a campaign with too few seeds does not replace a baseline, and is no pass", async () => {
  const before = read("main.json");
  const { code, stdout } = await command("campaign store.scenario.mjs --seeds 1..2 -j 1 --save-baseline main.json");
  expect([code, read("main.json")]).toEqual([2, before]);
  expect(stdout).toContain("--save-baseline wrote nothing");
});

test("a rise fails only with a limit, also with other seeds and another learned timing, and every report has it", async () => {
  const edit = { syncs: 3, timerUs: 5_000_000 };
  const unlimited = await campaign(edit, "--base b --workers 1 --baseline main.json --out slow");
  const hashesOf = (file) => JSON.parse(read(file)).scenarios[0].inputHashes;
  expect(hashesOf("slow/baseline.json")).not.toEqual(hashesOf("main.json"));
  expect(unlimited.code).toBe(0);
  expect(costLines(unlimited)[0]).toMatch(/: store has .*3\.0 times the syncs.* \(seed b\/\d+\).* \(12 seeds\)$/);

  const env = { GITHUB_STEP_SUMMARY: path.join(cwd, "summary.md") };
  const limited = await campaign(edit, `--base other ${LIMITED} --out over --reporter progress,github,html`, env);
  expect(limited.code).toBe(1);
  expect(costLines(limited)).toEqual(costLines(unlimited));
  expect(limited.stdout).toMatch(/^failed: \d+ costs rose above the limit of 1\.25; 24 runs, 0 failed/m);
  expect(limited.stdout).toMatch(/^::error title=\d+ costs rose/m);
  const { rows } = JSON.parse(read("over/report.json")).costs;
  expect(rows.find(({ cost }) => cost === "syncs")).toMatchObject({ change: "more", ratio: expect.closeTo(3, 1) });
  expect(read("summary.md")).toMatch(/^\| store \| syncs per operation \|.* above the limit: seed/m);
  expect(read("over/junit.xml")).toContain('<testsuite name="costs" tests="1" failures="1"');
});

/** A condition that holds only in the run of this seed, and in its variants. */
async function onlyIn(seed) {
  fs.writeFileSync(path.join(cwd, "store.scenario.mjs"), sourceOf({}));
  const { input } = JSON.parse((await command(`run store.scenario.mjs --seed ${seed} --json`)).stdout);
  return `(settings.latencyUs === ${input.settings.latencyUs})`;
}
const linesIn = (folder) =>
  read(`${folder}/results.jsonl`)
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line.slice(9)));

test("a seed of the baseline that fails has a result and a repro, also after --resume and merge", async () => {
  const edit = { onPut: `host.always(!${await onlyIn("b/5")}, "it fits");` };
  const flags = `--base other ${LIMITED} --no-shrink`;
  const { code, stdout } = await campaign(edit, `${flags} --out lost`);
  expect(stdout).toContain('baseline run "b/5"  (not shrunk: --no-shrink)');
  expect(code).toBe(1);
  expect((await campaign(edit, `${flags} --resume lost`)).code).toBe(1);
  for (const i of [0, 1]) await campaign(edit, `--base other -j 1 --shard ${i}/2 --out lost-${i}`);
  expect((await command("merge lost-0 lost-1 --baseline main.json --out lost-all")).code).toBe(1);
  for (const folder of ["lost", "lost-all"]) {
    expect(linesIn(folder)).toHaveLength(24);
    const failed = linesIn(folder).filter(({ verdict }) => verdict === "failed");
    expect(failed).toMatchObject([{ seed: "b/5", origin: "baseline" }]);
    expect(await command(`replay ${failed[0].repro}`)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("= recorded"),
    });
  }
});

test("--last-failed counts the failed seed of a baseline", async () => {
  await campaign({ onPut: `host.always(!${await onlyIn("b/5")}, "it fits");` }, `--base other ${LIMITED} --no-shrink`);
  const { stdout } = await command("campaign store.scenario.mjs --last-failed --no-shrink -j 1 --json");
  expect(JSON.parse(stdout).totals).toMatchObject({ runs: 1, failed: 1 });
  expect(JSON.parse(stdout).scenarios[0].failures).toMatchObject([{ origin: "last-failed" }]);
});

test("a slowdown of one seed fails the limit, and its campaign does not replace the baseline", async () => {
  const before = read("main.json");
  const result = await campaign(
    { syncs: `(${await onlyIn("b/5")} ? 6 : 1)` },
    `--base b ${LIMITED} --save-baseline main.json`,
  );
  expect(costLines(result)).toEqual([expect.stringMatching(/seed b\/5 of store has [\d.]+ times the .* confirm it/)]);
  expect(result.stderr).toContain("--save-baseline wrote nothing");
  expect([result.code, read("main.json")]).toEqual([1, before]);
});

test("a mark fails the limit unless it is exempt", async () => {
  const onPut = 'host.mark("stored"); host.mark("stored");';
  const misspelt = await campaign({ onPut, limits: { exemptMarks: ["store"] } }, `--base b ${LIMITED}`);
  expect([misspelt.code, misspelt.stdout]).toEqual([1, expect.stringContaining('lists "store", which no compared')]);
  const exempt = await campaign({ onPut, limits: { exemptMarks: ["stored"] } }, `--base b ${LIMITED}`);
  expect([exempt.code, costLines(exempt)]).toEqual([0, [expect.stringContaining("3.0 times the stored marks")]]);
});

test("saving keeps the other scenarios of the file, or a copy of a damaged one", async () => {
  fs.writeFileSync(path.join(cwd, "both.json"), "<<<<<<< ours");
  await campaign({}, "--base b -j 1 --save-baseline both.json");
  expect(read("both.json.bak")).toBe("<<<<<<< ours");
  await campaign({ name: "second" }, "--base b -j 1 --save-baseline both.json");
  expect(JSON.parse(read("both.json")).scenarios).toMatchObject([
    JSON.parse(read("main.json")).scenarios[0],
    { name: "second" },
  ]);
});

test("saving keeps a scenario whose limit could not be checked", async () => {
  const before = read("main.json");
  const { code, stderr } = await campaign({ calls: 31, syncs: 3 }, `--base b ${LIMITED} --save-baseline main.json`);
  expect([code, read("main.json")]).toEqual([2, before]);
  expect(stderr).toContain("remove --cost-limit");
});

test("an improvement and a renamed mark pass", async () => {
  const [less, renamed] = [{ syncs: 0 }, { mark: "kept", timerUs: 5_000_000 }];
  const results = [await campaign(less, `--base b ${LIMITED}`), await campaign(renamed, `--base b ${LIMITED}`)];
  expect(results.map(({ code }) => code)).toEqual([0, 0]);
  expect(costLines(results[0])[0]).toMatch(/0\.0\d+ times the syncs/);
  expect(costLines(results[1])[0]).toContain("store has new kept marks");
});

test("with a limit, a comparison that cannot be made is unknown, and has its reason", async () => {
  const main = JSON.parse(read("main.json"));
  fs.writeFileSync(path.join(cwd, "older.json"), JSON.stringify({ ...main, version: "0.0.1" }));
  fs.cpSync(path.join(cwd, "main"), path.join(cwd, "old"), { recursive: true });
  fs.rmSync(path.join(cwd, "old/baseline.json"));
  for (const [edit, flags, reason] of [
    [{ calls: 31 }, "main.json", "the test's definition has changed"],
    [{ calls: 31 }, "older.json", "the baseline is from Seedbed 0.0.1"],
    [{}, "main.json --set latencyUs=777", "the baseline had another --set"],
    [{}, "old", "the baseline has no baseline.json"],
  ]) {
    const result = await campaign(edit, `--base b --workers 1 --cost-limit 1.25 --baseline ${flags}`);
    expect(costLines(result)).toEqual([expect.stringContaining(reason)]);
    expect(result.code).toBe(2);
  }
  // Another version alone does not prevent a comparison.
  expect((await campaign({}, "--base b --workers 1 --cost-limit 1.25 --baseline older.json")).code).toBe(0);
});

test("an interrupted campaign says that it has compared and saved no costs, and is unknown with a limit", async () => {
  fs.writeFileSync(path.join(cwd, "store.scenario.mjs"), sourceOf({ syncs: 3 }));
  const interrupted = (flags) => {
    let isSent = false;
    const onErr = (text, kill) => {
      if (isSent || !text.includes("held")) return;
      isSent = true;
      kill("SIGINT");
    };
    return seedbed(`campaign store.scenario.mjs --seeds unlimited --bail --verbose ${flags}`.split(" "), {
      cwd,
      onErr,
    });
  };
  const limited = await interrupted(`${LIMITED} --out cut`);
  expect(limited.stdout).toMatch(/^interrupted: unknown: --cost-limit could not be checked/m);
  expect([limited.code, JSON.parse(read("cut/report.json")).verdict]).toEqual([130, "unknown"]);
  const { stderr } = await interrupted("--workers 1 --baseline main.json --save-baseline unsaved.json");
  expect(stderr).toMatch(/--save-baseline wrote nothing.*--baseline compared no costs/s);
});

test("wrong flags and a damaged baseline are refused before any run", async () => {
  fs.writeFileSync(path.join(cwd, "cut.json"), read("main.json").replace('"b/0",', ""));
  for (const [flags, message] of [
    ["--cost-limit 1.25", "--cost-limit needs --baseline"],
    ["--baseline main.json --cost-limit 0.25", "at least 1"],
    ["--baseline main.json --cost-limit 25%", "at least 1"],
    ["--save-baseline none/main.json", "in a folder that exists"],
    ["--baseline none.json", "none.json"],
    ["--baseline cut.json", "one value for each seed"],
  ])
    expect(await campaign({}, flags)).toMatchObject({ code: 64, stdout: "", stderr: expect.stringContaining(message) });
});

test("run --verbose prints the costs", async () => {
  expect((await command("run store.scenario.mjs --verbose")).stdout).toMatch(/^costs:\n.*^ {2}syncs on db +\d+$/ms);
});
