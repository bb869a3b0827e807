/** `simulate` in a fresh project: the tarball and each major of vitest, installed by npm. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { nodeOf } from "../majors/nodes.ts";
import { plainEnv } from "../package/pack.ts";
import { oneFileExample } from "./features.ts";
import { Project } from "./project.ts";
import { seeded } from "./seeded.ts";

const POOLS = ["forks", "threads", "vmThreads"];
const VITEST = "node_modules/vitest/vitest.mjs";
const PATIENTLY = { timeout: 120_000, interval: 200 };

/** `<name>.ts`, the starter's scenario with other fields, and its test. */
function variant(
  name: string,
  { head = "", fields = "", before = "", options = 'seeds: "1..2"' },
): Record<string, string> {
  return {
    [`${name}.ts`]: `import { scenario } from "seedbed";
      import { registerScenario as base } from "../register.scenario.ts";
      ${head}
      export const own = scenario({ ...base, ${fields} });`,
    [`${name}.test.ts`]: `import { vi } from "vitest";
      import { simulate } from "seedbed/vitest";
      import { own } from "./${path.basename(name)}.ts";
      ${before}
      simulate("${name}", own, { ${options} });`,
  };
}

/** In the scenario itself. The loop of a program would take a minute to fail. */
const HANGS = "node: () => { for (;;); }";
const FILES = {
  ...Object.assign(
    {},
    ...POOLS.map((pool) => variant(`${pool}/plain`, { head: 'import "zod";', options: 'seeds: ["1"]' })),
  ),
  "pools.config.mjs": `export default ${JSON.stringify({ test: { projects: POOLS.map((pool) => ({ test: { name: pool, root: pool, pool } })) } })}`,
  ...variant("odd/alias", { head: 'import "@nowhere";' }),
  ...variant("odd/swapped", { head: 'import "./real.ts";' }),
  ...variant("odd/mocked", { head: 'import "./fake.ts";', before: 'vi.mock("./fake.ts", () => ({}));' }),
  ...variant("odd/plugin", { fields: "operations: (...all) => base.operations(...all).slice(0, 399)" }),
  ...variant("odd/timers", { before: "vi.useFakeTimers();" }),
  ...variant("odd/option", { options: "seed: 1" }),
  ...variant("odd/hangs", { fields: HANGS, options: 'seeds: ["stuck"], runTimeoutMs: 1000' }),
  "odd/real.ts": "export const isReal = true;",
  "odd/fake.ts": "export const isReal = false;",
  "odd.config.mjs": `export default {
    resolve: { alias: { "@nowhere": "./fake.ts", "./real.ts": "./fake.ts" } },
    plugins: [{ name: "fewer", transform: (code, id) => (id.endsWith("plugin.ts") ? code.replace("399", "50") : null) }],
  };`,
  ...variant("long/long", { options: "seeds: 1000000, timeLimitMs: 600_000" }),
} as Record<string, string>;

/** The command lines of the processes that work in a folder. */
function processesIn(folder: string): string[] {
  return fs.readdirSync("/proc").flatMap((pid) => {
    try {
      return fs.readlinkSync(`/proc/${pid}/cwd`) === folder ? [fs.readFileSync(`/proc/${pid}/cmdline`, "utf8")] : [];
    } catch {
      // Not a process, or no longer.
      return [];
    }
  });
}

describe.each([
  { version: "4.1.11", major: 20, provider: "v8" },
  { version: "5.1.2", major: 22, provider: "istanbul" },
])("vitest $version on Node $major", ({ version, major, provider }) => {
  let project: Project;
  let execPath: string;
  const shell = (command: string): Promise<string> => project.expect(`exec 2>&1; ${command}; echo "exit $?"`);
  const vitest = (words: string): Promise<string> => shell(`node ${VITEST} run --maxWorkers 1 ${words}`);

  beforeAll(async () => {
    execPath = nodeOf(major).execPath;
    project = Project.create({}, execPath);
    project.write(FILES);
    await project.addSeedbed(`vitest-${Number.parseInt(version, 10)}`);
    expect(JSON.parse(project.read("node_modules/vitest/package.json")).version).toBe(version);
    await project.expect("seedbed init");
  });
  afterAll(() => project.remove());

  // package.long.test.ts has such a failure under vitest 4.
  if (major === 22)
    test("the guide's example fails in one screen, shrunk, once it must survive kills", async () => {
      for (const { info, text } of blocksOf(readPage("docs/guide/your-own-system.md")))
        if (info.startsWith("ts example."))
          project.write({
            [info.slice(3)]: seeded(text).replace("keyValue({", 'keyValue({ faults: { servers: ["kill"] },'),
          });
      const said = await vitest("example");
      expect(said).toMatch(
        /SimulationFailure: \d+ of 5\d runs fail.*This run needs the kill on .*example\.test\.ts:4:1.*exit 1/s,
      );
      expect(
        said.slice(said.indexOf("SimulationFailure"), said.indexOf("report: npx")).split("\n").length,
      ).toBeLessThan(24);
      expect(await shell(/replay: (.*shrunk\.json)/.exec(said)![1]!)).toMatch(/= recorded.*exit 1/s);
    });

  // layouts.long.test.ts has this test under vitest 3 and 5.
  if (major === 20) test("a test file can export its scenarios", () => oneFileExample(project));

  if (major === 20)
    test("it accepts every ready workload", async () => {
      await project.expect("cp -r node_modules/seedbed/examples/workloads node_modules/seedbed/examples/maelstrom .");
      const source = `import { simulate } from "seedbed/vitest";
      for (const file of Object.values(import.meta.glob("./{workloads,maelstrom}/*.scenario.mjs", { eager: true })))
        for (const each of Object.values(file)) if (each !== file.model) simulate(each.name, each, { seeds: ["1"] });`;
      project.write({ "ready.test.mjs": source });
      expect(await vitest("ready.test")).toMatch(/14 passed.*exit 0/s);
    });

  test("it holds in projects of each pool, with coverage, and keeps results with the project", async () => {
    // Each test compares the digest of counted code with that of a runner.
    expect(await vitest(`-c pools.config.mjs --coverage --coverage.provider ${provider}`)).toMatch(
      /3 passed.*plain\.ts.*exit 0/s,
    );
    for (const pool of POOLS) expect(fs.readdirSync(path.join(project.folder, pool, ".seedbed/tests"))).toHaveLength(1);
  });

  test("what vitest does differently is refused by name, and a run that hangs is named by its seed", async () => {
    const said = await vitest("-c odd.config.mjs odd/");
    expect(said).toMatch(/odd\/alias.ts needs an alias, a global or a plugin of vitest: .*@nowhere/);
    expect(said).toContain('simulate has no option "seed". Did you mean "seeds"?');
    expect(said).toContain("odd/swapped.ts uses odd/fake.ts only by an alias");
    expect(said).toContain("odd/mocked.ts uses odd/fake.ts, which vi.mock replaces");
    // A run that the campaign adds to the range may come first.
    expect(said).toMatch(/seed "1(\/cover\/\d+)?" runs differently under vitest/);
    expect(said).toContain("the timers are fake");
    expect(said).toContain('seed "stuck" is unknown: killed: time');
  });

  test.runIf(process.platform === "linux").each([
    ["forks", "SIGINT"],
    ["forks", "SIGKILL"],
    ["threads", "SIGKILL"],
  ] as const)("under %s no process outlives a vitest that gets %s", async (pool, signal) => {
    const cwd = project.folder;
    const child = spawn(execPath, [VITEST, "run", "--maxWorkers=1", "--pool", pool, "long/"], {
      cwd,
      env: plainEnv(),
      stdio: "ignore",
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    await expect.poll(() => processesIn(cwd).join(), PATIENTLY).toContain("runner.js");
    child.kill(signal);
    await once(child, "exit");
    // Well before the time limit of the campaign.
    await expect.poll(() => processesIn(cwd), PATIENTLY).toEqual([]);
  });
});
