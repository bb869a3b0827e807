import { execSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { markedGaps, PROJECT } from "../../campaign/coverage/project.fixture.ts";
import { PAIR_SOURCE } from "../../campaign/pair-scenario.fixture.ts";
import { readLines } from "../../campaign/store/store.ts";
import { type Options, seedbed, temporaryFolder } from "./seedbed.ts";

type Files = { readonly [name: string]: string };

/** A project in a subfolder of its repository, with these committed files and then these edits. */
function project(committed: Files, edited: Files) {
  const top = fs.realpathSync(temporaryFolder());
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  const cwd = path.join(top, "my app é");
  const write = (files: Files): void => {
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
      fs.writeFileSync(path.join(cwd, name), text);
    }
  };
  write(committed);
  execSync("git init -q && git add -A && git -c user.name=t -c user.email=t@example.com commit -qm base", { cwd: top });
  write(edited);
  return {
    top,
    run: (words: string, options: Options = {}) => seedbed(words.split(" "), { cwd, ...options }),
    linesOf: (out: string) =>
      readLines(path.join(cwd, out, "results.jsonl"), () => {}).lines.sort((x, y) => (x.seed < y.seed ? -1 : 1)),
  };
}

test("Host programs and guests: the unexecuted lines are listed and annotated, and digests and hashes stay", async () => {
  // The stack of an error enters the digest, with the columns of a changed line.
  const stack =
    'if (Date.now() > 0) process.stdout.write(new Error().stack); require("fs").writeFileSync("/s", new Error().stack);\n';
  const computed = 'require("./com" + "puted.cjs");\n';
  const files = {
    ...PROJECT,
    "src/worker.cjs": PROJECT["src/worker.cjs"] + stack + computed,
    "src/computed.cjs": "// No statement runs when this file loads.\nfunction unused() {\n  return Reflect;\n}\n",
  };
  const { "measured.scenario.mjs": scenario, ...sources } = files;
  const { top, run, linesOf } = project({ "measured.scenario.mjs": scenario! }, sources);
  const campaign = "campaign measured.scenario.mjs --seeds 1..3 --workers 1";
  const env = { GITHUB_ACTIONS: "true", GITHUB_WORKSPACE: top };
  const { code, stdout, stderr } = await run(`${campaign} --out on --changed --reporter json`, { env });
  expect(code, stderr).toBe(0);
  const { changed } = JSON.parse(stdout);
  const gapsIn = (name: string) => changed.files.find(({ file }: { file: string }) => file === name);
  for (const name of ["src/shared.ts", "src/service.ts", "src/late.mjs", "src/legacy.cjs", "src/plain.mjs"]) {
    expect(gapsIn(name).uncoveredLines, name).toEqual(markedGaps(name).never.map((line) => [line, line]));
    expect(gapsIn(name).partialLines, name).toEqual(markedGaps(name).partly);
  }
  expect(gapsIn("src/computed.cjs").uncoveredLines).toEqual([[3, 3]]);
  expect(changed.unloaded).toEqual(["src/orphan.ts"]);
  expect(stderr).toContain("::notice file=my app é/src/host.ts,line=16,");
  await run(`${campaign} --out off`);
  const identities = (out: string) => linesOf(out).map(({ seed, digest, programs }) => [seed, digest, programs]);
  expect(identities("on")).toEqual(identities("off"));
});

test("a failure has the same kind as without the flag, replays alone, and its scenario has run first", async () => {
  const named = (name: string, node: string): string =>
    PAIR_SOURCE.replaceAll('"pair"', `"${name}"`).replace("node: () => () => {},", node);
  const files = {
    "first.mjs": named("first", "node: () => () => {},"),
    "second.mjs": named("second", "node: () => () => {},"),
  };
  const broken = named("second", "node: () => (host) => { if (host.name) throw new Error('broken'); },");
  const { run, linesOf } = project(files, { "second.mjs": broken });
  const campaign = "campaign first.mjs second.mjs --seeds 8 --base b --workers 1 --bail --no-shrink";
  expect((await run(`${campaign} --out on --changed`)).code).toBe(1);
  expect(linesOf("on").filter(({ scenario }) => scenario === "first")).toEqual([]);
  await run(`${campaign.replace("first.mjs ", "")} --out off`);
  const [on, off] = ["on", "off"].map((out) => linesOf(out).find(({ verdict }) => verdict === "failed")!);
  expect([on!.kinds, on!.digest]).toEqual([off!.kinds, off!.digest]);
  const replayed = await run(`replay on/failures/${path.basename(path.dirname(on!.repro!))}/repro.json`);
  expect([replayed.code, replayed.stdout + replayed.stderr]).toEqual([1, expect.stringContaining("= recorded")]);
});
