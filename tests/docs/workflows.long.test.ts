/** Runs the workflows of the guide line by line, as GitHub would. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { plainEnv } from "../package/pack.ts";
import { blocksOf, readPage } from "./pages.ts";

/** A project that depends on the compiled tool. */
const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-workflows-"));

beforeAll(() => {
  const main = inject("compiledMain")!; // the project "long" provides it
  const modules = path.join(folder, "node_modules");
  fs.mkdirSync(path.join(modules, ".bin"), { recursive: true });
  fs.symlinkSync(path.resolve(main, "../../.."), path.join(modules, "seedbed"));
  fs.writeFileSync(path.join(modules, ".bin", "seedbed"), `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`);
  fs.chmodSync(path.join(modules, ".bin", "seedbed"), 0o755);
  seedbed("init");
});
afterAll(() => fs.rmSync(folder, { recursive: true, force: true }));

function seedbed(...words: string[]): { readonly code: number | null; readonly stdout: string } {
  const { status, stdout } = spawnSync("npx", ["seedbed", ...words], {
    cwd: folder,
    encoding: "utf8",
    env: plainEnv(),
  });
  return { code: status, stdout };
}

/** The commands of a workflow in their order. */
function linesOf(workflow: string): string[] {
  return [...workflow.matchAll(/^ +- run: (.*)$/gm)].map(([, line]) => line!);
}

/** What the runner puts into a line and its environment. A night is cut down to a few runs. */
function job(
  line: string,
  shard = 0,
): { readonly code: number | null; readonly log: string; readonly summary: string } {
  const command = line
    .replace(/\$\{\{ matrix\.shard \}\}/g, String(shard))
    .replace(/--seeds (\d+|unlimited)/, "--seeds 12 --workers 1");
  const summary = path.join(folder, "summary.md");
  fs.rmSync(summary, { force: true });
  const env = {
    ...plainEnv(),
    CI: "true",
    GITHUB_ACTIONS: "true",
    GITHUB_WORKSPACE: folder,
    GITHUB_STEP_SUMMARY: summary,
    GITHUB_SHA: "6f2c19a0d2753817abacd69d6f2c19a0d2753817",
    GITHUB_RUN_ID: "1658821493",
  };
  // As the runner does: a command that fails ends the step.
  const { status, stdout, stderr } = spawnSync("bash", ["-e", "-c", command], {
    cwd: folder,
    encoding: "utf8",
    env,
  });
  return {
    code: status,
    log: `${command}\n${stdout}${stderr}`,
    summary: fs.existsSync(summary) ? fs.readFileSync(summary, "utf8") : "",
  };
}

test("the workflow for pull requests holds, and fails with an annotation once the snapshots are empty", () => {
  const workflow = blocksOf(readPage("docs/guide/ci.md")).find(({ info }) => info.startsWith("yaml "))!.text;
  const [campaign, verification, ...more] = linesOf(workflow);
  expect(more).toEqual([]);
  expect(job(verification!).code).toBe(0);
  const held = job(campaign!);
  expect(held.code, held.log).toBe(0);
  expect(held.summary).toContain("## Seedbed: held");

  const register = path.join(folder, "register.ts");
  const sound = fs.readFileSync(register, "utf8");
  fs.writeFileSync(register, sound.replace("values.entries()", "[]"));
  fs.rmSync(path.join(folder, "seedbed-results"), { recursive: true });
  const failed = job(campaign!.replace("--out", "--shrink-attempts 200 --out"));
  fs.writeFileSync(register, sound);
  expect(failed.code, failed.log).toBe(1);
  expect(failed.log).toMatch(/^::error file=register\.scenario\.ts,line=6,title=register%3A linearizable/m);
  const replay = /replay: npx seedbed (replay (seedbed-results\S+))$/m.exec(failed.summary);
  expect(replay, failed.summary).not.toBeNull();

  // Mended, the failure holds; kept, it runs in the next job.
  expect(seedbed("replay", replay![2]!).code).toBe(0);
  expect(seedbed("keep", replay![2]!).stdout).toContain("added to corpus/register.jsonl");
  expect(seedbed("keep", replay![2]!)).toMatchObject({
    code: 0,
    stdout: "already in corpus/register.jsonl\n",
  });
  fs.rmSync(path.join(folder, "seedbed-results"), { recursive: true });
  expect(job(campaign!).summary).toContain("| register | 13 | 0 | 0 |");
});

test("the workflow of the night runs four shards and merges them", () => {
  fs.rmSync(path.join(folder, "seedbed-results"), { recursive: true, force: true });
  const [install, campaign, again, rotate, merge, save, verification, ...more] = linesOf(
    readPage("examples/nightly.yml"),
  );
  expect([install, again, more]).toEqual(["npm ci", "npm ci", []]);
  for (const shard of [0, 1, 2, 3]) {
    const { code, log } = job(campaign!, shard);
    expect(code, log).toBe(0);
  }
  expect(job(rotate!).code).toBe(0);
  const whole = job(merge!);
  expect(whole.code, whole.log).toBe(0);
  expect(whole.summary).toMatch(/^\| register \| 1[23] \| 0 \| 0 \|/m);
  expect([job(save!).code, job(verification!).code]).toEqual([0, 0]);
  fs.rmSync(path.join(folder, "seedbed-results"), { recursive: true });
  const hasBaseline = (night: number): boolean => {
    expect(job(`GITHUB_RUN_ID=${night}; ${rotate}`).code).toBe(0);
    return fs.existsSync(path.join(folder, "nights/previous/report.json"));
  };
  // A repeated job is not its own baseline.
  expect([hasBaseline(1658821493), hasBaseline(2), hasBaseline(2)]).toEqual([false, true, true]);
  expect(job(merge!).summary).toContain("kinds of failure against nights/previous: 0 new");
  // That night saved no result, as if `merge` had refused the baseline, which must not come back.
  expect(hasBaseline(3)).toBe(false);
});
