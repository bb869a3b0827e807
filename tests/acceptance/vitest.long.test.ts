/** `simulate` in a fresh project: the tarball and each major of vitest, installed by npm. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { nodeOf } from "../majors/nodes.ts";
import { plainEnv } from "../package/pack.ts";
import { certificatesFor } from "../setup/certificates.ts";
import { Project } from "./project.ts";
import { sweep } from "../sweep.ts";

const POOLS = ["forks", "threads", "vmThreads"];
const VITEST = "node_modules/vitest/vitest.mjs";
const PATIENTLY = { timeout: 60_000, interval: 200 };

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

const HANGS = "node: () => () => { for (;;); }";
const FILES = {
  ...Object.assign({}, ...POOLS.map((pool) => variant(`${pool}/plain`, { head: 'import "zod";' }))),
  "pools.config.mjs": `export default ${JSON.stringify({ test: { projects: POOLS.map((pool) => ({ test: { name: pool, root: pool, pool } })) } })}`,
  ...variant("odd/alias", { head: 'import "@nowhere";' }),
  ...variant("odd/swapped", { head: 'import "./real.ts";' }),
  ...variant("odd/mocked", { head: 'import "./fake.ts";', before: 'vi.mock("./fake.ts", () => ({}));' }),
  ...variant("odd/plugin", { fields: "operations: (...all) => base.operations(...all).slice(0, 399)" }),
  ...variant("odd/timers", { before: "vi.useFakeTimers();" }),
  ...variant("odd/hangs", { fields: HANGS, options: 'seeds: ["stuck"], runTimeoutMs: 1000' }),
  "odd/real.ts": "export const isReal = true;",
  "odd/fake.ts": "export const isReal = false;",
  "odd.config.mjs": `export default {
    resolve: { alias: { "@nowhere": "./fake.ts", "./real.ts": "./fake.ts" } },
    plugins: [{ name: "fewer", transform: (code, id) => (id.endsWith("plugin.ts") ? code.replace("399", "50") : null) }],
  };`,
  ...variant("long/long", { options: "seeds: 1000000" }),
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
  const project = Project.create();
  afterAll(() => project.remove(), 120_000);
  const cwd = project.folder;
  const { execPath } = nodeOf(major);
  const env = { ...plainEnv(), PATH: `${path.dirname(execPath)}${path.delimiter}${process.env["PATH"]}` };
  const write = (name: string, text: string): void => {
    fs.mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
    fs.writeFileSync(path.join(cwd, name), text);
  };
  const shell = async (command: string): Promise<string> => {
    const child = spawn("sh", ["-c", `exec 2>&1; ${command}; echo "exit $?"`], {
      cwd,
      env: { ...env, ...certificatesFor(command) },
    });
    return (await child.stdout.setEncoding("utf8").toArray()).join("");
  };
  const vitest = (words: string): Promise<string> => shell(`node ${VITEST} run --maxWorkers 1 ${words}`);

  beforeAll(async () => {
    for (const [name, text] of Object.entries(FILES)) write(name, text);
    await project.addSeedbed();
    const packages = `vitest@${version} @vitest/coverage-${provider}@${version}`;
    expect(await shell(`npm install --prefer-offline --no-audit --no-fund ${packages} && npx seedbed init`)).toContain(
      "exit 0",
    );
  }, 300_000);

  // In the short version, the two majors share the tests. package.long.test.ts has a failure under vitest 4.
  test.runIf(sweep(major > 20, true))(
    "the guide's example fails in one screen, shrunk, once it must survive kills",
    async () => {
      for (const { info, text } of blocksOf(readPage("docs/guide/your-own-system.md")))
        if (info.startsWith("ts example.")) write(info.slice(3), text.replace('"pause"]', '"pause", "kill"]'));
      const said = await vitest("example");
      expect(said).toMatch(
        /SimulationFailure: \d+ of 50 runs fail.*Needs the kill on .*example\.test\.ts:4:1.*exit 1/s,
      );
      expect(
        said.slice(said.indexOf("SimulationFailure"), said.indexOf("report: npx")).split("\n").length,
      ).toBeLessThan(24);
      expect(await shell(/replay: (.*shrunk\.json)/.exec(said)![1]!)).toMatch(/= recorded.*exit 1/s);
    },
  );

  test.runIf(sweep(major > 20, true))(
    "it holds in projects of each pool, with coverage, and keeps results with the project",
    async () => {
      // Each test compares the digest of counted code with that of a runner.
      expect(await vitest(`-c pools.config.mjs --coverage --coverage.provider ${provider}`)).toMatch(
        /3 passed.*plain\.ts.*exit 0/s,
      );
      for (const pool of POOLS) expect(fs.readdirSync(path.join(cwd, pool, ".seedbed/tests"))).toHaveLength(1);
    },
  );

  test.runIf(sweep(major === 20, true))(
    "what vitest does differently is refused by name, and a run that hangs is named by its seed",
    async () => {
      const said = await vitest("-c odd.config.mjs odd/");
      expect(said).toMatch(/odd\/alias.ts needs an alias or a plugin of vitest: .*@nowhere/);
      expect(said).toContain("odd/swapped.ts uses odd/fake.ts only by an alias");
      expect(said).toContain("odd/mocked.ts uses odd/fake.ts, which vi.mock replaces");
      expect(said).toContain('seed "1" runs differently under vitest');
      expect(said).toContain("the timers are fake");
      expect(said).toContain('seed "stuck" is unknown: killed: time');
    },
  );

  test.runIf(process.platform === "linux" && sweep(major === 20, true)).each([
    ["forks", "SIGINT"],
    ["forks", "SIGKILL"],
    ["threads", "SIGKILL"],
  ] as const)("under %s no process outlives a vitest that gets %s", async (pool, signal) => {
    const child = spawn(execPath, [VITEST, "run", "--maxWorkers=1", "--pool", pool, "long/"], {
      cwd,
      env,
      stdio: "ignore",
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    await expect.poll(() => processesIn(cwd).join(), PATIENTLY).toContain("runner.js");
    child.kill(signal);
    await once(child, "exit");
    // Well before the time limit of the campaign.
    await expect.poll(() => processesIn(cwd), { ...PATIENTLY, timeout: 20_000 }).toEqual([]);
  });
});
