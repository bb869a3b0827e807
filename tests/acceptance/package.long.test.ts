/** The tarball in a project that has none of the optional packages. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { collectParts } from "../../cli/report/collect-parts.ts";
import { blocksOf, pageNames, readPage } from "../docs/pages.ts";
import { plainEnv, repository } from "../package/pack.ts";
import { FEATURES } from "./features.ts";
import { lazyProject, Project, tarball } from "./project.ts";
import { seeded } from "./seeded.ts";
import { stablePort } from "../ports.ts";

const project = Project.create();
const withVitest = lazyProject("vitest-4");
let files: readonly string[];

beforeAll(async () => {
  await project.addSeedbed();
  for (const name of ["node_modules/@types/node", "node_modules/undici-types"])
    fs.cpSync(path.join(repository, name), path.join(project.folder, name), { recursive: true });
  files = (await project.run(`tar -tzf ${tarball()}`)).stdout
    .trim()
    .replace(/^package\//gm, "")
    .split("\n");
});

afterAll(() => project.remove());

function run(command: string, ...args: string[]): { exitCode: number | null; stdout: string; stderr: string } {
  const { status, stdout, stderr } = spawnSync(command, args, {
    cwd: project.folder,
    encoding: "utf8",
    env: plainEnv(),
    // The JSON of `list` has every setting of every scenario.
    maxBuffer: 16 << 20,
  });
  return { exitCode: status, stdout, stderr };
}

const SETTINGS = {
  compilerOptions: {
    strict: true,
    noUncheckedIndexedAccess: true,
    exactOptionalPropertyTypes: true,
    module: "nodenext",
    target: "es2023",
    types: ["node"],
    noEmit: true,
    allowImportingTsExtensions: true,
  },
};

function seedbed(...args: string[]): { exitCode: number | null; said: string } {
  const { exitCode, stdout, stderr } = run(path.join("node_modules", ".bin", "seedbed"), ...args);
  return { exitCode, said: `${stdout}\n${stderr}` };
}

/** Compiles files of the user against the types in the package, its own types included. */
function compile(...files: string[]): string {
  const settings = path.join(project.folder, "strict.tsconfig.json");
  fs.writeFileSync(settings, JSON.stringify({ ...SETTINGS, files }));
  return run(path.join(repository, "node_modules", ".bin", "tsc"), "-p", settings).stdout;
}

function example(): string {
  const block = blocksOf(readPage("docs/guide/your-own-system.md")).find(({ info }) => info === "ts example.ts");
  if (block === undefined) throw new Error("your-own-system.md has no block `ts example.ts`");
  return block.text;
}

function world(): string {
  return blocksOf(readPage("docs/simulation/simulation.md")).find(({ info }) => info === "ts world.ts")!.text;
}

test("the package holds what runs, and no tests or sources", () => {
  expect(files).toEqual(
    expect.arrayContaining([
      "LICENSE",
      "README.md",
      "docs/samples/register-ok.edn",
      "dist/cli/main.js",
      "dist/campaign/runner.js",
      "dist/bundle/LICENSES.txt",
      "dist/runtime/loader/self.mjs",
      "go/go.mod",
      "skills/seedbed/SKILL.md",
      "tla/specs/raft/RaftTrace.tla",
    ]),
  );
  expect(files.filter((file) => /\.test\.|\.fixture\.|fixtures\//.test(file) || /(?<!\.d)\.ts$/.test(file))).toEqual(
    [],
  );
});

test("the installation has exactly the runtime dependencies of the repository's lock file", () => {
  const [locked, installed] = [readPage("package-lock.json"), project.read("package-lock.json")].map((text) =>
    Object.entries(JSON.parse(text).packages).filter(([name]) => name !== "" && name !== "node_modules/seedbed"),
  );
  const versions = (entries) => new Set(entries.map(([name, { version }]) => `${name} ${version}`));
  expect(versions(installed)).toEqual(versions(locked.filter(([, { dev }]) => !dev)));
});

test("the package validates runs against the specifications that it brings", () => {
  const { exitCode, said } = seedbed("campaign", "kv-calm", "--seeds", "1..1", "--validate=all", "--quiet", "--json");
  const { scenarios } = JSON.parse(said) as { scenarios: { specification: { runs: number; mismatches: number } }[] };
  expect(exitCode).toBe(0);
  expect(scenarios[0]!.specification).toMatchObject({ runs: 1, mismatches: 0 });
});

test("every entry point has its types", () => {
  const { exports } = JSON.parse(fs.readFileSync(path.join(repository, "package.json"), "utf8")) as {
    exports: { [name: string]: string | { types: string; default: string } };
  };
  const faces = Object.entries(exports).filter(([, target]) => typeof target !== "string");
  for (const [, target] of faces) expect(files).toContain((target as { types: string }).types.replace("./", ""));
});

test("a user's file gets one copy of the bundled tool, whose stack traces name the compiled files", () => {
  project.write({
    "probe.mjs": `import { createRequire } from "node:module";
      import { scenario } from "seedbed";
      console.log("same:", createRequire(import.meta.url)("seedbed").scenario === scenario);
      try { scenario({}); } catch (error) { console.log(error.stack); }`,
  });
  const { said } = seedbed("run", "probe.mjs");
  expect(said).toContain("same: true");
  const [, file, line] = /at scenario \((.*\/dist\/run\/scenario\.js):(\d+):\d+\)/.exec(said)!;
  expect(fs.readFileSync(file!, "utf8").split("\n")[Number(line) - 1]).toContain("requireScenario(");
});

test("a cluster without clients reaches its hosts by name, and is unknown if its monitor hears nothing", async () => {
  project.write({
    "member.cjs": `require("dns").lookup(process.argv[2], (error) => error || require("diagnostics_channel").channel("found").publish(1));
      setInterval(() => {}, 1000);`,
    "members.mjs": `import { scenario, watchMonitors } from "seedbed";
      import { guest } from "seedbed/guests";
      export default ["db", "cache"].map((name) => scenario({
        name, title: name, nodeNames: ["db"], faults: { kinds: [] },
        node: () => guest("./member.cjs", { argv: [name], channels: ["found"] }),
        watch: (control, { nodes }, options) => ({
          monitors: watchMonitors(control, nodes, options, [{ name: "finds", violations: [], listens: { found() {} } }]).monitors,
        }),
      }));`,
  });
  await project.expect("seedbed run members.mjs#db");
  expect(await project.expect("seedbed run members.mjs#cache", 2)).toContain('note: "cache" did not resolve');
});

test("a plan can target the busiest host", () => FEATURES.busiest(project));

test("lesson ends with a small failure, its reason and its page", async () => {
  const output = await project.expect("seedbed lesson");
  for (const line of [
    "shrunk from 2 faults, 200 operations, 2 clients, 3 nodes, chaos phase 1.58 s",
    "This run needs 1 lost message. It fails in 20 of 20 reruns with this fault, and in 0 without it.",
    "659.075 ms  #6   n1 loses its copy message to n2 (message fault)  <- fault",
    "1721.398 ms  #13  c1 completes read -> null  <- violation",
  ])
    expect(output).toContain(line);
  for (const name of ["repro.json", "shrunk.json"]) expect(project.has(`.seedbed/lesson/${name}`)).toBe(true);
  expect(project.read(".seedbed/lesson/shrunk.html")).toContain("<script");
});

// One compilation for all, because each one checks the package's own types again.
test("the guide's example, the starter, the little world and the stories compile", async () => {
  const folder = project.at("typed");
  folder.write({ "example.ts": example(), "module/package.json": '{ "type": "module" }', "module/world.ts": world() });
  await folder.expect("seedbed init starter && cp -r ../node_modules/seedbed/examples/scripts stories");
  const starter = ["starter/register.ts", "starter/register.scenario.ts"];
  const names = ["example.ts", ...starter, "module/world.ts", "stories/stories.scenario.mts"];
  expect(compile(...names.map((name) => `typed/${name}`))).toBe("");
});

test("the examples of the library page pass against the package", () => {
  const examples = ["docs/campaigns/library.md", "docs/simulation/checkers.md"]
    .flatMap((page) => blocksOf(readPage(page)))
    .filter(({ info }) => info.startsWith("js "));
  for (const { info, text } of examples) fs.writeFileSync(path.join(project.folder, info.slice("js ".length)), text);
  const names = examples.map(({ info }) => info.slice("js ".length));
  const { exitCode, stdout, stderr } = run(process.execPath, "--test", "--test-reporter=tap", ...names);
  expect(exitCode, `${stdout}\n${stderr}`).toBe(0);
  expect(stdout).toContain("# pass 5");
});

test("seedbed/etcd runs the example of etcd.md, and serve etcd names the package that it lacks", async () => {
  const { text } = blocksOf(readPage("systems/etcd/docs/etcd.md")).find(({ info }) => info === "js etcd.mjs")!;
  const [peer, client] = [`${await stablePort()}`, `${await stablePort()}`];
  project.write({ "etcd.mjs": text.replaceAll("23800", peer).replaceAll("23790", client) });
  expect(await project.run("node etcd.mjs")).toMatchObject({ code: 0, stdout: "hello\n" });
  expect(await project.expect("seedbed serve etcd", 64)).toContain("npm install --save-dev @grpc/grpc-js@1");
  expect(project.has("default.etcd")).toBe(false);
});

test("serve gateway names the packages that it lacks", async () => {
  expect(await project.expect("seedbed serve gateway", 64)).toContain("cloudevents@10 etcd3@1.1.2");
});

test("a document erases an item, and undoes a register's first write", () => FEATURES.erasing(project));

test("the README's store holds on an unreliable network", () => FEATURES.unreliableNetwork(project));

test("the short tests of the core systems hold, and check their invariants", async () => {
  const output = await project.expect("seedbed campaign kv-basic crdt-basic membership-basic --seeds 2 --base demo");
  expect(output).toMatch(/checked: .*agree/);
});

test("examples/settings fails with a race between processes, and its fix holds", () => FEATURES.machines(project));

test("a pool that forgets the task of a killed child fails, and the kill is explained", () =>
  FEATURES.children(project));

test("the library merges, shrinks, explains and reports", () => FEATURES.library(project));

test("the example of transactions.md runs, and finds its data again", () => FEATURES.transactions(project));

test("the target of live.md runs", () => FEATURES.live(project));

test("the example of serve.md runs", () => FEATURES.serve(project));

test("the example of sql.md runs, and finds its data again", () => FEATURES.sql(project));

test("the example of ranges.md runs, and finds its data again", () => FEATURES.ranges(project));

test("the example of serve-ranges.md runs", () => FEATURES.serveRanges(project));

test("the example of serve-sql.md runs", () => FEATURES.serveSql(project));

test("the examples of membership.md and balancer.md run in a scenario", () => FEATURES.membershipAndBalancer(project));

test("the example of replacing nodes prints what membership.md shows", () => FEATURES.replacingNodes(project));

test("the pages are in the package, so that links and messages lead somewhere", () => {
  const pages = [...readPage("README.md").matchAll(/\]\((?!https?:)([^)#\s]+\.md)/g)].map(([, page]) => page!);
  expect(pages.length).toBeGreaterThan(10);
  expect([...pages, ...pageNames()].filter((page) => !files.includes(page))).toEqual([]);
});

test("an example in plain JavaScript runs too, and the one in TypeScript after it in the same processes", async () => {
  const plain = example()
    .replace(/rpc<.*>\(/, "rpc(")
    .replace("<string, string>", "")
    .replace(/keyValue\(\{/, '$& name: "plain",');
  const folder = project.at("plain");
  folder.write({ "plain.mjs": plain, "example.ts": example() });
  await folder.expect("seedbed campaign plain.mjs example.ts --seeds 4 --base a --workers 1");
});

test("init writes a starter that compiles with its own settings", async () => {
  const compiler = path.join(repository, "node_modules", ".bin", "tsc");
  await project.at("starter").expect(`seedbed init && "${compiler}" -p tsconfig.json`);
});

test("the starter compiles with the settings of tsc --init, as a module", () => {
  const starter = path.join(project.folder, "module");
  fs.mkdirSync(starter);
  expect(seedbed("init", "written").exitCode).toBe(0);
  for (const name of ["register.ts", "register.scenario.ts"])
    fs.copyFileSync(path.join(project.folder, "written", name), path.join(starter, name));
  fs.writeFileSync(path.join(starter, "package.json"), '{ "type": "module" }');
  const compiler = path.join(repository, "node_modules", ".bin", "tsc");
  expect(run("sh", "-c", `cd module && ${compiler} --init > made && ${compiler} --noEmit`).stdout).toBe("");
});

test("a file that is no TypeScript is the user's error", () => {
  fs.writeFileSync(path.join(project.folder, "broken.ts"), "export const = ;\n");
  const { exitCode, said } = seedbed("campaign", "broken.ts", "--seeds", "2");
  expect(exitCode, said).toBe(64);
  expect(said).toContain("broken.ts cannot be loaded");
  expect(said).not.toMatch(/^\s+at /m);
});

test("list shows the faults, checkers and formats that the sources have", () => {
  const { stdout } = run(path.join("node_modules", ".bin", "seedbed"), "list", "--json");
  const { scenarios: _scenarios, ...parts } = JSON.parse(stdout) as { scenarios: unknown; [part: string]: unknown };
  expect(parts).toEqual(JSON.parse(JSON.stringify(collectParts())));
});

test("bugs are listed, and only the repository can build them", () => {
  expect(seedbed("bugs").exitCode).toBe(0);
  const { exitCode, said } = seedbed("bugs", "run", "PUB-07", "--seeds", "1", "--starts", "1");
  expect(exitCode, said).toBe(64);
  expect(said).toContain("clone its repository");
});

test("a little world can be driven from the package alone, and is the same each time", () => {
  project.write({ "world/package.json": '{ "type": "module" }', "world/world.ts": world() });
  const [first, second] = [1, 2].map(() => run(process.execPath, "--import", "tsx", "world/world.ts"));
  expect(first!.exitCode, first!.stderr).toBe(0);
  const { answers, digest } = JSON.parse(first!.stdout) as { answers: number[]; digest: string };
  expect(answers.length).toBeGreaterThan(5);
  expect(digest).toMatch(/^[0-9a-f]{16}$/);
  expect(second!.stdout).toBe(first!.stdout);
});

test("the starter's scenario is a test of vitest, which fails with a small failure once its snapshots are empty", async () => {
  const root = await withVitest();
  await root.expect("npm pkg set type=module && seedbed init tested");
  const folder = root.at("tested");
  for (const { info, text } of blocksOf(readPage("docs/campaigns/testing.md")))
    if (info.startsWith("ts ")) folder.write({ [info.slice("ts ".length)]: seeded(text) });
  expect(await folder.expect("vitest run")).toContain("3 passed");
  folder.write({ "register.ts": folder.read("register.ts").replace("values.entries()", "[]") });
  const said = await folder.expect("vitest run register.test.ts", 1);
  // The campaign adds runs to this range, such as one without faults.
  expect(said).toMatch(/SimulationFailure: \d+ of 5\d runs fail\n/);
  expect(said).toMatch(/This run needs .*the (kill|power-loss) on n\d/);
  const [, file] = /replay: npx seedbed replay (\S+)/.exec(said)!;
  expect(said).toContain("register.test.ts:4:1");
  await root.expect(`seedbed replay ${path.join("tested", file!)}`, 1);
  // However many steps an explanation has, it shares 13 lines with the other kinds, and keeps its violation.
  const lines = said.split("\n");
  const explanation = /^linearizable fails.*?(?=\n\n)/ms.exec(said)![0].split("\n");
  const failure = [...explanation, ...lines.filter((line) => line.startsWith("other kinds: "))];
  expect(failure.length).toBeLessThanOrEqual(13);
  expect(explanation.join("\n")).toContain("<- violation");
  // Vitest puts a heading above a warning, and an empty line below it. The rest is always the same.
  const warnings = lines.filter((line) => line.startsWith("untested: "));
  expect(warnings.length).toBeLessThanOrEqual(1);
  expect(lines.length - failure.length - 3 * warnings.length).toBeLessThanOrEqual(30);
});

test("the stories hold, and every command is truthful about the one that fails", async () => {
  await project.expect("cp -r node_modules/seedbed/examples/scripts stories");
  const folder = project.at("stories");
  const output = await folder.expect("seedbed campaign stories.scenario.mts --seeds 3 --base demo --workers 1", 1);
  expect(output.match(/FAIL {2}\S+|untested|\d+ unknown/g)).toEqual(["FAIL  unsynced", "0 unknown"]);
  expect(output).toMatch(
    /stories.scenario.mts:40: expected \[ 'f' \], found \[\]\n.*steps: .*\n.*undid the creation of "\/f".*\n.*faults: power-loss/,
  );
  expect(await folder.expect("seedbed explain 1 --workers 1", 1)).toMatch(
    /This run needs the power-loss.*script: call on n1/s,
  );
  expect(await folder.expect("seedbed replay 1", 1)).toContain("= recorded");
  await folder.expect("seedbed keep 1");
});

test("no sentence denies a fault that watch injects", async () => {
  const folder = project.at("watch");
  folder.write({
    "own.mjs": `import { scenario } from "seedbed";
      export default scenario({ name: "own", title: "own", faults: { kinds: [] },
        node: () => (host) => host.always(host.boot.incarnation === 1, "boots-once"),
        watch: (control) => (control.after(1e6, () => control.restart("n1")), {}) });`,
  });
  const command = "seedbed campaign own.mjs --seed 1 --workers 1; seedbed explain 1 --workers 1";
  // On a slow machine, stderr has a line of progress that counts the faults of the plan.
  const { code, stdout, output } = await folder.run(command);
  expect(code, output).toBe(1);
  expect(stdout).toMatch(/faults: kill \(n1\).*The scenario itself injects kill/s);
  expect(stdout).not.toMatch(/without any|no fault|0 faults/);
});
