import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { EXIT } from "../../runtime/command/errors.ts";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";

function projectOf(release: string): string {
  const cwd = temporaryFolder();
  const fixtures = path.join(import.meta.dirname, "fixtures");
  fs.cpSync(path.join(fixtures, release), cwd, { recursive: true });
  fs.cpSync(path.join(fixtures, "register.scenario.mjs"), path.join(cwd, "register.scenario.mjs"));
  return cwd;
}

const CAMPAIGN = ["campaign", "register.scenario.mjs", "--workers", "1", "--no-shrink", "--base", "b"];

test.each(["e67b4ad", "5faf6ad"])("a campaign runs the corpus of %s and writes versioned files", async (release) => {
  const cwd = projectOf(release);
  expect((await seedbed([...CAMPAIGN, "--seeds", "1", "--out", "new"], { cwd })).code).toBe(EXIT.failed);
  const read = (file: string): string => fs.readFileSync(path.resolve(cwd, file), "utf8");
  const line = JSON.parse(read("new/results.jsonl").split("\n")[0]!.slice(9));
  const { digest } = JSON.parse(read("corpus/register.jsonl"));
  expect(line).toMatchObject({ format: 1, isCorpus: true, verdict: "failed", digest });
  const failure = path.dirname(line.repro);
  const documents = [
    read("new/report.json"),
    read(`${failure}/verdict.json`),
    read(`${failure}/trace.jsonl`).split("\n")[0]!,
  ];
  expect(documents.map((text) => JSON.parse(text).format)).toEqual([1, 1, 1]);
});

test("--base is accepted with exact seeds, also with --resume, and a notice says that it has no effect", async () => {
  const cwd = projectOf("e67b4ad");
  for (const flag of ["--out", "--resume"]) {
    const { code, stderr } = await seedbed([...CAMPAIGN, "--seed", "1", flag, "new"], { cwd });
    expect(code, stderr).toBe(EXIT.unknown);
    expect(stderr).toContain("--base has no effect");
  }
});
