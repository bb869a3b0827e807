/** Kinds of failure, known failures and the corpus, in the cases that the guide leaves out. */
import { execSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeEach, expect, test } from "vitest";
import { lockFolder } from "../../campaign/store/lock.ts";
import { importCompiled, inProcess } from "./in-process.ts";
import { seedbed, temporaryFolder } from "./seedbed.ts";

/** A run writes one value below 20. BUGS says for which of them it fails: "often" for 0 to 5, "rare" for 5 and 6. */
const SOURCE = `const bugs = (process.env.BUGS ?? "often,rare").split(",");
const WRONG = { often: (value) => value < 6, rare: (value) => value === 5 || value === 6, always: () => true };
export const two = {
  name: "two", title: "two independent bugs", aimsFaults: true,
  settings: { nodes: { kind: "choice", of: [1], about: "nodes" }, chaosUs: { kind: "choice", of: [100000], about: "length" } },
  faults: { kinds: (process.env.FAULTS ?? "pause,kill").split(","), intensityPerMille: 20000 },
  node: () => () => {},
  client: () => ({ invoke: async ({ value }) => ({ type: "ok", value }) }),
  acceptedGaps: ["overlap", "reads"],
  operations: (random) => [{ process: 0, afterUs: 1000, f: "write", value: random.below(20) }],
  checks: [{
    name: "sound",
    check: ({ history }) => {
      const kinds = bugs.filter((bug) => history.some(({ value }) => WRONG[bug]?.(value)));
      const evidence = { property: "sound", lines: ["it is " + kinds[0]], kinds, proof: [] };
      return { checker: "sound", operations: 1, ...(kinds.length > 0 ? { kind: "invalid", evidence } : { kind: "valid" }) };
    },
  }],
};
`;

let cwd = "";
beforeEach(() => {
  cwd = temporaryFolder();
  fs.writeFileSync(path.join(cwd, "two.mjs"), SOURCE);
});

const tool = (line, env = {}) => inProcess(line.split(" "), { cwd, env });
const started = (line, env = {}) => seedbed(line.split(" "), { cwd, env });
const campaign = (flags, env) => tool(`campaign two.mjs -j 1 --no-shrink ${flags}`, env);
async function report(flags, env) {
  const { code, stdout } = await campaign(`${flags} --json`, env);
  return { code, ...JSON.parse(stdout) };
}

/** Copies of the corpora that `keep` has made, by what they depend on. Most tests start from the same one. */
const corpora = new Map<string, string>();

async function keep(kind, flags = "", env = {}) {
  const key = JSON.stringify([kind, flags, env, fs.readFileSync(path.join(cwd, "two.mjs"), "utf8")]);
  const corpus = path.join(cwd, "corpus");
  if (corpora.has(key)) return fs.cpSync(corpora.get(key), corpus, { recursive: true });
  const { failureKinds } = await report("--seeds 1..60", env);
  const { repro } = failureKinds.find((each) => each.kind === `sound: ${kind}`);
  expect((await tool(`keep ${path.dirname(repro)}${flags}`, env)).code).toBe(0);
  corpora.set(key, temporaryFolder());
  fs.cpSync(corpus, corpora.get(key), { recursive: true });
}

test("a kind is printed again only without faults, and the summary says what a range of seeds left out", async () => {
  await keep("rare");
  const { stdout, stderr } = await campaign("--seeds 1..60");
  expect(stderr.match(/^found in .*/gm).sort()).toEqual(["found in two: sound: often", "found in two: sound: rare"]);
  expect(stdout.match(/^ {4}it is \w+/gm)).toEqual(["    it is often", "    it is rare", "    it is often"]);
  expect(stdout).toMatch(/kind: sound: often, in \d+ of 60 runs.*kind: sound: rare, in \d+ of 60 runs/s);
  expect(stdout).toContain("two fails without any fault");
  expect(stdout).toContain("corpus: 1 entry skipped because of --seeds 1..60\n");
  expect(stdout).toContain("a range of seeds has no aimed runs (two)");
});

test("aimed runs and those of the corpus are not called seeds, and --seed names the repro", async () => {
  const env = { BUGS: "always" };
  await campaign("--seeds 3 --base b", env);
  const junit = fs.readFileSync(path.join(cwd, ".seedbed/runs/latest/junit.xml"), "utf8");
  expect(junit.match(/[\w ]+ b\/[\w/]+(?=" time)/g)).toEqual(["seed b/0", "seed b/1", "aimed run b/aimed/0"]);
  const [command, repro] = /replay (\S+)$/m.exec((await tool("replay two.mjs --seed b/aimed/0")).stderr);
  expect((await tool(command, env)).stdout).toMatch(/repro of "b\/aimed\/0".*= recorded/s);
  await tool(`keep ${repro}`, env);
  const { stdout } = await campaign("--seeds 1 --base c", env);
  expect(stdout).toMatch(/corpus run "b\/aimed\/0".*replay: .* replay 1\n/s);
});

test("explain takes a seed and a plan", async () => {
  fs.writeFileSync(path.join(cwd, "plan.json"), '{ "format": 1, "faults": [] }');
  const { code, stdout } = await tool("explain two.mjs --seed 1 --plan plan.json -j 1 --no-shrink", { BUGS: "always" });
  expect([code, stdout]).toEqual([1, expect.stringMatching(/it is always.*replay two.mjs --seed 1 --plan plan.json/s)]);
  expect((await tool("explain two.mjs --plan plan.json")).code).toBe(64);
});

test("a rare kind keeps its repro behind more failures than the store has room for", async () => {
  const { failureKinds } = await report("--seeds 1..260", { BUGS: "always,rare" });
  const late = await report("--seeds 1..260", { BUGS: "always" });
  expect(late.scenarios[0].failures.at(-1).repro).toBeNull();
  expect(failureKinds.map(({ repro }) => fs.existsSync(repro))).toEqual([true, true]);
});

test("a known kind neither stops --bail nor sets the exit code, in shards, ranges and the library too", async () => {
  await keep("often", " --known open");
  const bailed = await report("--seeds 1..60 --bail");
  expect(bailed).toMatchObject({ code: 1, corpus: { known: 1 } });
  expect(bailed.scenarios[0].failures.every(({ kinds }) => kinds.includes("sound: rare"))).toBe(true);

  const only = { BUGS: "often" };
  for (const shard of [0, 1])
    expect((await campaign(`--seeds 60 --base b --shard ${shard}/2 --out part-${shard}`, only)).code).toBe(0);
  const merged = await tool("merge part-0 part-1 --out whole --json", only);
  expect([merged.code, JSON.parse(merged.stdout).failureKinds]).toMatchObject([0, [{ known: "open", corpusCount: 1 }]]);
  expect((await tool("merge part-1 --partial --out part", only)).stdout).toContain("merged without 1 shard: 0/2");
  expect(fs.readFileSync(path.join(cwd, "whole/junit.xml"), "utf8")).toMatch(
    /<skipped message="open"\/>.*sound: often/s,
  );

  const { runCampaign, selectScenarios } = await importCompiled("index.js");
  const before = process.cwd();
  process.chdir(cwd);
  try {
    const scenarios = await selectScenarios({ arguments: ["two.mjs"] });
    const runs = Array.from({ length: 60 }, (_, i) => ({
      entry: scenarios[0],
      input: { seed: `${i + 1}` },
      isCorpus: false,
    }));
    const options = { scenarios, runs, store: null, base: null, seedsText: "", workers: 1 };
    const [{ known, failures }] = (await runCampaign(options)).report.scenarios;
    expect(known).toBeGreaterThan(5);
    expect(failures.every(({ kinds }) => kinds.includes("sound: rare"))).toBe(true);
  } finally {
    process.chdir(before);
  }
});

test("a known entry with other faults than those of --nemesis still runs", async () => {
  await keep("often", " --known open");
  const file = path.join(cwd, "corpus/two.jsonl");
  const entry = JSON.parse(fs.readFileSync(file, "utf8"));
  entry.input.plan.faults = [{ kind: "pause", hosts: ["n1"], atUs: 260_000, forUs: 10_000 }];
  fs.writeFileSync(file, `${JSON.stringify(entry)}\n`);
  const { corpus } = await report("--seeds 1..20 --nemesis kill", { BUGS: "often" });
  expect(corpus).toMatchObject({ known: 1, refused: [], gone: [] });
});

test("a campaign whose runs nearly all end in a known failure is unknown", async () => {
  await keep("always", " --known open", { BUGS: "always" });
  const { code, vacuous } = await report("--seeds 10 --base b", { BUGS: "always" });
  expect([code, vacuous]).toEqual([2, [expect.stringContaining("10 of 10 runs of two ended in a known failure")]]);
});

test("a failure that needs a name to be lost after a sync names the disk option, with which the scenario holds", async () => {
  const source = (disk, bytes = 0) => `export default {
    name: "names", title: "syncs a file, but not its directory", ${disk}
    settings: { nodes: { kind: "choice", of: [1], about: "nodes" } },
    faults: { kinds: ["power-loss"] },
    node: () => async (host) => {
      const isThere = (await host.disk.list("/")).length > 0;
      const file = await host.disk.open("/file", { create: true });
      host.always((isThere && (await file.size()) === ${bytes}) || host.boot.incarnation === 1, "file-survives");
      await file.sync();
      if (${bytes} > 0) await file.write(0, new Uint8Array(${bytes}));
    },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    acceptedGaps: ["overlap", "reads"],
    operations: () => [{ process: 0, afterUs: 1000, f: "write", value: 1 }],
    checks: [{ name: "none", check: () => ({ kind: "valid", checker: "none", operations: 1 }) }],
  };`;
  fs.writeFileSync(path.join(cwd, "two.mjs"), source(""));
  const { stdout } = await campaign("--seeds 1..10");
  expect(stdout).toMatch(
    /needs the strict disk model.*file-survives\.\n.*\n.*disk: \(\) => \(\{ syncCommitsNames: true /,
  );
  fs.writeFileSync(path.join(cwd, "two.mjs"), source("disk: { syncCommitsNames: true },"));
  expect((await campaign("--seeds 1..10")).code).toBe(0);
  // With this seed, the lenient disk keeps an unsynced write by luck.
  fs.writeFileSync(path.join(cwd, "two.mjs"), source("", 1));
  expect(await campaign("--seeds 9..9")).toMatchObject({ code: 1, stdout: expect.not.stringContaining("strict disk") });
});

test("an entry that cannot run gives exit code 64 and the command that removes it, and the rest runs", async () => {
  await keep("often");
  const env = { BUGS: "none", FAULTS: "power-loss" };
  const { code, stdout } = await campaign("--seeds 5 --base b --time-limit 10m", env);
  expect([code, stdout]).toEqual([64, expect.stringMatching(/^tested two: 6 runs, 1 unknown/m)]);
  expect((await tool(/corpus remove \w+/.exec(stdout)[0])).code).toBe(0);
  const after = await campaign("--base b --time-limit 10m", env);
  expect([after.code, after.stdout]).toEqual([
    0,
    expect.stringContaining("the default of 60 seeds ended the campaign"),
  ]);
});

function edit(file, from, to, target = file) {
  const text = fs.readFileSync(path.join(cwd, file), "utf8");
  fs.mkdirSync(path.dirname(path.join(cwd, target)), { recursive: true });
  fs.writeFileSync(path.join(cwd, target), text.replaceAll(from, to));
}
const shell = (line) => execSync(line, { cwd, stdio: "pipe" });

test("entries follow a scenario that moves, and one that is renamed passes only once they are moved too", async () => {
  await keep("often");
  edit("two.mjs", '"two"', '"other"', "other.mjs");
  shell("touch package.json; mkdir sim; mv two.mjs sim/moved.mjs");
  const other = () =>
    inProcess(["campaign", "other.mjs", "--seeds", "2", "--base", "b", "-j", "1", "--json"], {
      cwd,
      env: { BUGS: "" },
    });
  expect((await other()).code).toBe(0);
  const moved = ["campaign", "moved.mjs", "--seeds", "1", "--base", "b", "-j", "1", "--no-shrink", "--json"];
  const corpus = async () => JSON.parse((await inProcess(moved, { cwd: path.join(cwd, "sim") })).stdout).corpus;
  expect((await corpus()).failed).toHaveLength(1);

  edit("sim/moved.mjs", '"two"', '"three"');
  fs.rmSync(path.join(cwd, "other.mjs"));
  const { code, stdout } = await tool("campaign sim/moved.mjs --seeds 2 --base b -j 1 --json", { BUGS: "" });
  const [, command] = /: (mv corpus.two.jsonl corpus.three.jsonl)$/.exec(JSON.parse(stdout).vacuous[0]);
  expect(code).toBe(2);
  shell(`${command}; mv corpus sim`);
  const [{ id }] = (await corpus()).failed;
  expect((await tool(`corpus remove ${id}`)).stdout).toContain("from sim/corpus/three.jsonl");
});

test("a corpus that a scenario left behind still counts, unless another scenario of that name is next to it", async () => {
  await keep("often");
  shell("touch package.json; mkdir old new; cp two.mjs new; mv corpus two.mjs old");
  const run = async () =>
    JSON.parse((await tool("campaign new/two.mjs --seeds 1 --base b -j 1 --no-shrink --json")).stdout);
  expect((await run()).corpus.entries).toBe(0);
  shell("rm old/two.mjs");
  expect((await run()).corpus.failed).toHaveLength(1);
  shell("mkdir .git; touch new/package.json; mv old/corpus .");
  const inPackage = await inProcess("campaign two.mjs --seeds 1 --base b -j 1 --no-shrink --json".split(" "), {
    cwd: `${cwd}/new`,
  });
  expect(JSON.parse(inPackage.stdout).corpus.failed).toHaveLength(1);
  const [{ id }] = JSON.parse(inPackage.stdout).corpus.failed;
  expect((await inProcess(["corpus", "list"], { cwd: `${cwd}/new` })).stdout).toContain(id);
  shell("mv corpus old");
  edit("new/two.mjs", '"two"', '"three"');
  expect((await run()).vacuous.join()).toMatch(/mv old.corpus.two.jsonl old.corpus.three.jsonl/);
});

test("an entry whose check was renamed is not excused by a known failure of its kind", async () => {
  await keep("often");
  edit("two.mjs", '"sound"', '"sane"');
  const { scenarios } = await report("--seeds 61..120");
  expect(
    (await tool(`keep ${scenarios[0].failures.find(({ kinds }) => `${kinds}` === "sane: often").repro} --known bug`))
      .code,
  ).toBe(0);
  expect(await report("--seeds 1 --base b", { BUGS: "often" })).toMatchObject({
    code: 1,
    corpus: { failed: [{ isNear: false }] },
  });
});

test("a known entry whose check was replaced is not called fixed, even if an earlier release kept it", async () => {
  await keep("often", " --known bug");
  edit("corpus/two.jsonl", '"isDeclared":true,', "");
  edit("two.mjs", '"sound"', '"sane"');
  const { code, stdout } = await campaign("--seeds 1 --base b", { BUGS: "" });
  expect([code, stdout]).toEqual([2, expect.stringContaining("was kept for sound, which two no longer checks")]);
  expect(stdout).not.toContain("corpus fixed");
});

test.each([
  ["was renamed, although it still succeeds", 'f: "put", value: 9', "ok", /"write", and now has "put"/],
  ["has gained a key", 'f: "write", key: "k", value: 9', "ok", /"write", and now has "write" with a key/],
  ["fails with its old type of value", 'f: "write", value: {}', "fail", /another type of value/],
  ["is gone, and fails", 'f: "put", value: 9', "fail", /no "write" succeeds/],
])("an entry is refused if its operation %s", async (_, operation, type, reason) => {
  await keep("often");
  edit("two.mjs", 'f: "write", value: random.below(20)', operation);
  edit("two.mjs", "checks:", 'livenessOperations: (process) => [{ process, afterUs: 1, f: "put", value: 9 }], checks:');
  edit("two.mjs", '({ value }) => ({ type: "ok", value })', `({ f }) => ({ type: f === "put" ? "ok" : "${type}" })`);
  expect(await report("--seeds 1 --base b --corpus-runs 0", { BUGS: "" })).toMatchObject({
    code: 64,
    corpus: { refused: [{ reason: expect.stringMatching(reason) }] },
  });
});

test("keep waits for another that writes, and the entries of two branches merge", async () => {
  const [a, b, c] = (await report("--seeds 1..20")).scenarios[0].failures.map(({ repro }) => repro);
  const git = "git -c user.name=a -c user.email=a@example.com";
  shell(`git init -qb one; ${git} commit --allow-empty -m 0; git branch two; mkdir corpus`);
  const release = lockFolder(path.join(cwd, "corpus"));
  const both = Promise.all([a, b].map((repro) => started(`keep ${repro}`)));
  await started("corpus list");
  expect(fs.existsSync(path.join(cwd, "corpus/two.jsonl"))).toBe(false);
  release();
  await both;
  shell(`git add corpus; ${git} commit -m 1; git checkout two`);
  await tool(`keep ${c}`);
  shell(`git add corpus; ${git} commit -m 2; ${git} merge one -m 3`);
  expect(JSON.parse((await tool("corpus list --json")).stdout)).toHaveLength(3);
});

test("a known entry that needs faults excuses no failure that needs none, and must be updated once it is fixed", async () => {
  edit("two.mjs", "WRONG[bug]?.(value)", 'bug === "rare" && (value < 3 ? restarted : bugs[1] && WRONG.rare(value))');
  edit(
    "two.mjs",
    "node: () => () => {},",
    "watch: () => { restarted = false; return {}; }, node: () => (host) => { restarted ||= host.boot.incarnation > 1; },",
  );
  edit("two.mjs", "const WRONG", "let restarted;\nconst WRONG");
  await keep("rare", " --known open", { BUGS: "rare" });
  const flags = "--seeds 1..60 --json --no-shrink";
  const both = async (workers) =>
    JSON.parse((await tool(`campaign two.mjs ${flags} -j ${workers}`, { BUGS: "rare,plain" })).stdout);
  const [one, three] = [await both(1), await both(3)];
  const digests = ({ scenarios }) => scenarios[0].failures.map(({ digest }) => digest);
  expect(one.failureKinds).toMatchObject([{ knownWithFaults: "open" }, { known: "open" }]);
  expect([digests(one).length > 1, digests(three)]).toEqual([true, digests(one)]);
  const { code, vacuous } = await report("--seeds 2 --base b", { BUGS: "" });
  expect([code, vacuous]).toEqual([2, [expect.stringMatching(/corpus fixed \w{8}$/)]]);
});

test("a time limit cuts the search without changing the exit code, and leaves time to shrink", async () => {
  await keep("often");
  const clock = { NODE_OPTIONS: `--import=${new URL("counted-clock.mjs", import.meta.url)}` };
  const night = "campaign two.mjs -j 1 --seeds unlimited --base night";
  const cut = await started(`${night} --time-limit 6s --corpus-runs 1000000 --no-shrink --json`, {
    ...clock,
    BUGS: "none",
  });
  expect([cut.code, JSON.parse(cut.stdout)]).toMatchObject([0, { stopped: "time", corpus: { entries: 1, cut: 1 } }]);
  expect((await started(`${night} --time-limit 4s --out night`, clock)).code).toBe(1);
  expect(fs.readdirSync(path.join(cwd, "night"), { recursive: true }).join()).toContain("shrunk.json");
  expect((await campaign("--seeds unlimited")).code).toBe(64);
  expect((await started(`${night} --bail --no-shrink`, clock)).code).toBe(1);
});

test.each(["ci/coverage/7", "x/aimed", "episodes"])("the runs of the base %s are ordinary seeds", async (base) => {
  expect((await campaign(`--seeds 12 --base ${base} --save-baseline costs.json`, { BUGS: "" })).code).toBe(0);
  expect(await tool(`run two.mjs --seed ${base}/1`, { BUGS: "" })).toMatchObject({
    code: 0,
    stderr: expect.not.stringContaining("--seed"),
  });
});

test.each(["b/directed-kill", "b/coverage/1/2"])("without a campaign as evidence, --seed %s warns", async (seed) => {
  const { code, stderr } = await tool(`run two.mjs --seed ${seed}`, { BUGS: "" });
  expect(stderr).toMatch(/this run has other faults.*--base b,/);
  expect(code).toBe(0);
});
