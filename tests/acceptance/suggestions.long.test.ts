/** The distributed examples, and every kind of command that output suggests, pasted into a shell. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { Project } from "./project.ts";

const project = Project.create();
const seedbed = (words: string, code = 0): Promise<string> => project.expect(`seedbed ${words}`, code);

/** Two scenarios in a file whose name needs quotes. While the file `hangs` exists, a run is killed and leaves no repro. */
const PAIR = `import { existsSync } from "node:fs";
import { register } from "./backup/backup.scenario.js";
const hangs = existsSync("hangs");
export const first = { ...register, name: "first" };
export const second = { ...register, name: "second", node: (name) => { while (hangs); return register.node(name); } };`;

const planOf = (fault: object): string => JSON.stringify({ format: 1, faults: [{ atUs: 1e6, forUs: 3e5, ...fault }] });

beforeAll(async () => {
  await project.addSeedbed();
  await project.expect("cp -r node_modules/seedbed/examples/backup . && cp -r backup fixed");
  project.write({
    "a pair.mjs": PAIR,
    "reorder.json": planOf({ kind: "reorder", perMillion: 500_000, delayUsMax: 100_000 }),
    "n2.json": planOf({ kind: "kill", hosts: ["n2"] }),
    "leader.json": planOf({ kind: "loss", perMillion: 1, hosts: ["leader"] }),
    "late.json": planOf({ kind: "loss", perMillion: 500_000, atUs: 60e6 }),
  });
});
afterAll(() => project.remove());

/** Runs each command with which a line of the output ends, and returns their outputs. */
async function follow(output: string, code: number): Promise<string[]> {
  const commands = new Set(output.match(/(?<=npx seedbed ).*/g));
  expect(commands.size, output).toBeGreaterThan(0);
  const outputs: string[] = [];
  for (const words of commands) outputs.push(await seedbed(words, code));
  return outputs;
}

/** Runs the commands of a section of examples/README.md, and returns the last output. */
async function runSection(name: string, folder: Project): Promise<string> {
  const section = readPage("examples/README.md")
    .split(/^## /m)
    .find((text) => text.startsWith(name))!;
  let output = "";
  for (const line of blocksOf(section)[0]!.text.trim().split("\n"))
    output = await folder.expect(line.replace("npx ", ""), line.endsWith("# exit 1") ? 1 : 0);
  return output;
}

test("every fault of the example plan has an effect", async () => {
  const output = await runSection("plans", project);
  for (const kind of ["partition", "loss", "power-loss"])
    expect(output).toMatch(RegExp(`^faults: .*\\b3 ${kind}`, "m"));
});

test("the specification of examples/backup finds its bug, and the fix holds", async () => {
  const folder = project.at("fixed");
  const output = await runSection("backup", folder);
  expect(output).toMatch(/\(event (\d+)\) the step "copy".*\n\s+event \1 /);
  const module = folder.read("specs/Backup.tla");
  folder.write({
    "specs/Backup.tla": module.replace("self > copied", "self # copied").replace("acknowledged <= copied", "TRUE"),
  });
  expect(await folder.expect("seedbed replay")).toContain("the specification has changed");
  folder.write({
    "specs/Backup.tla": module,
    "register.js": folder.read("register.js").replace("version !== stored", "version > stored"),
  });
  const { stdout } = await project.run("seedbed campaign fixed/backup.scenario.js --seeds 1..3 -j 1 --json");
  expect(JSON.parse(stdout)).toMatchObject({ verdict: "held", scenarios: [{ specification: { runs: 3 } }] });
  await folder.expect("seedbed tla translate specs/Backup");
  folder.write({ "specs/Backup.tla": folder.read("specs/Backup.tla").replace("copied := self", "copied := 0") });
  for (const command of ["campaign", "run", "tla validate"])
    expect(await seedbed(`${command} fixed/backup.scenario.js --seed 1`)).toContain("Backup is out of date");
  await folder.expect("rm -r specs");
  expect(await seedbed("campaign fixed/backup.scenario.js --seeds 50", 64)).toContain("there is no folder");
});

test("list leads to a description, and that to a campaign", async () => {
  expect((await follow(await seedbed("list --verbose"), 0))[0]).toMatch(/targets +leader.*chaosUs.*monitors +raft/s);
  await follow(`${(await seedbed("list 'a pair.mjs#first'")).trimEnd()} --base a --bail --no-shrink -j 1`, 1);
  expect(JSON.parse(await seedbed("list 'a pair.mjs' --json")).scenarios[1]).toMatchObject({
    name: "second",
    hosts: { nodes: { names: ["primary", "backup"] } },
    checks: ["linearizable"],
    specifications: [{ module: "Backup" }],
  });
});

const INPUT = "--seed 1 --set clients=4 --plan reorder.json";

test.each(["campaign -j 1", "run --quiet", "tla validate"])("the commands that %s suggests fail too", async (words) => {
  for (const output of await follow(await seedbed(`${words} 'a pair.mjs#first' ${INPUT}`, 1), 1))
    expect(output.replace(/\s+/g, " ")).toMatch(/(does not allow|is not what Backup allows): Copy/);
});

test("the command for a run without a repro repeats it with its file, settings and plan", async () => {
  const [, digest] = /digest (\w+)/.exec(await seedbed(`run 'a pair.mjs#second' ${INPUT}`, 1))!;
  project.write({ hangs: "" });
  const outputs = [
    await seedbed(`campaign 'a pair.mjs' --grep second ${INPUT} --run-timeout 200ms --shard 0/1 --out shard`, 2),
    await seedbed("merge shard", 2),
    await seedbed(`campaign 'a pair.mjs' lesson-stale-read --grep second ${INPUT} --run-timeout 200ms`, 2),
  ];
  fs.rmSync(path.join(project.folder, "hangs"));
  for (const output of outputs) {
    expect(output).not.toContain("checked:");
    // A campaign prints digests only with this flag.
    const verbose = output.replace(/npx seedbed campaign .*/, "$& --verbose --no-shrink");
    expect((await follow(verbose, 1))[0]).toContain(digest);
  }
});

test("the arguments and flags that errors suggest resolve them", async () => {
  const [, glob] = /Did you mean ('.*')/.exec(await seedbed("campaign kv crdt", 64))!;
  expect(await seedbed(`list ${glob}`)).toContain("crdt-sets");
  const [, one] = /such as ('.*')/.exec(await seedbed("run 'a pair.mjs'", 64))!;
  await seedbed(`run ${one} --no-validate`);
  const error = await seedbed("campaign kv --seeds 1..50 --plan n2.json", 64);
  expect(error).toMatch(/^seedbed: n2\.json: .* in scenario "kv"/);
  await seedbed(`run kv --plan n2.json ${/--set nodes=3/.exec(error)![0]}`);
  expect(await seedbed("campaign kv crdt-sets --plan leader.json", 64)).toContain('in scenario "crdt-sets"');
  const late = `run ${one} --no-validate --plan late.json`;
  await seedbed(`${late} ${/--set chaosUs=\d+/.exec(await seedbed(late, 2))![0]}`);
});

test("--version prints the number on stdout, and the commit on stderr", async () => {
  expect(await seedbed("--version 2>/dev/null")).toBe(`${JSON.parse(readPage("package.json")).version}\n`);
  const isClone = fs.existsSync(new URL("../../.git", import.meta.url));
  expect(await seedbed("--version >/dev/null")).toMatch(isClone ? /^commit [0-9a-f]{40}/ : /^$/);
});
