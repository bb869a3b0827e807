import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { sweep } from "../sweep.ts";
import { inProcess } from "./in-process.ts";
import { seedbed, temporaryFolder } from "./seedbed.ts";
import { failuresIn, linesIn, reportIn } from "./stored.ts";

const SEEDS = sweep(32, 60);
const CAMPAIGN = [
  "campaign",
  "lesson-stale-read",
  "--base",
  "shards",
  "--seeds",
  `${SEEDS}`,
  "-j",
  "1",
  "--no-shrink",
  "--quiet",
];

test("four shards that are merged equal the campaign in one piece; incomplete or foreign ones are refused", async () => {
  const cwd = fs.realpathSync(temporaryFolder());
  const at = (name: string): string => path.join(cwd, name);
  expect((await inProcess([...CAMPAIGN, "--out", "one"], { cwd })).code).toBe(1);
  // What once failed is divided, too.
  const [repro] = fs.readdirSync(path.join(at("one"), "failures"));
  await inProcess(["corpus", "add", path.join("one", "failures", repro!, "repro.json")], { cwd });
  const corpus = [...CAMPAIGN, "--validate=sampled"];
  expect((await inProcess([...corpus, "--out", "whole"], { cwd })).code).toBe(1);
  const parts = ["0", "1", "2", "3"].map((index) => `part-${index}`);
  for (const [index, part] of parts.entries())
    await inProcess([...corpus, "--shard", `${index}/4`, "--out", part], { cwd });

  const merged = await seedbed(["merge", ...parts.toReversed(), "--out", "merged", "--json"], { cwd });
  expect(merged.code).toBe(1);
  expect(linesIn(at("merged"))).toEqual(linesIn(at("whole")));
  expect(linesIn(at("merged"))).toHaveLength(SEEDS + 1);
  expect(failuresIn(at("merged"))).toEqual(failuresIn(at("whole")));
  expect(reportIn(at("merged"))).toEqual(reportIn(at("whole")));

  const refused = async (words: readonly string[]): Promise<string> => {
    const { code, stderr } = await inProcess(["merge", ...words, "--out", "refused"], { cwd });
    expect([code, fs.existsSync(at("refused"))]).toEqual([64, false]);
    return stderr;
  };
  expect(await refused(parts.slice(1))).toContain("shard 0/4 is missing");
  expect(await refused([...parts, parts[2]!])).toContain("are both shard 2/4");
  // Counted from 1, the last shard takes the place of shard 0.
  await inProcess([...corpus, "--shard", "4/4", "--out", "part-4"], { cwd });
  expect((await inProcess(["merge", ...parts.slice(1), "part-4", "--out", "from-one"], { cwd })).code).toBe(1);
  expect(linesIn(at("from-one"))).toEqual(linesIn(at("whole")));
  expect(await refused([...parts, "part-4"])).toContain("part-0 and part-4 are both shard 0/4");
  expect(await refused(["one"])).toContain("is not a shard");
  await inProcess([...corpus, "--set", "nodes=3", "--shard", "0/4", "--out", "other"], { cwd });
  expect(await refused(["other", ...parts.slice(1)])).toContain('"set"');
  // The id of the corpus entry decides which shard has one run more.
  const notRun = linesIn(at(parts[3]!)).length - 5;
  // A signal during the determinism check leaves all results, and a report without a stop reason.
  const report = path.join(at(parts[3]!), "report.json");
  fs.writeFileSync(report, JSON.stringify({ ...JSON.parse(fs.readFileSync(report, "utf8")), interrupted: true }));
  expect(await refused(parts)).toContain("shard 3/4 was interrupted");
  // As a SIGKILL leaves it.
  fs.rmSync(report);
  const results = path.join(at(parts[3]!), "results.jsonl");
  fs.writeFileSync(results, fs.readFileSync(results, "utf8").split("\n").slice(0, 5).join("\n").concat("\n"));
  expect(await refused(parts)).toContain("shard 3/4 was interrupted");
  const partial = await inProcess(["merge", ...parts, "--partial", "--out", "partial", "--json"], { cwd });
  expect(JSON.parse(partial.stdout)).toMatchObject({ stopped: "interrupted", totals: { notRun } });
  expect(partial.code).toBe(130);
});

test("a shard that no run fell to is merged like any other; one without its report or its repros is refused", async () => {
  const cwd = fs.realpathSync(temporaryFolder());
  const campaign = ["campaign", "lesson-stale-read", "--seeds", "5..6", "-j", "1", "--no-shrink", "--quiet"];
  const parts = ["0", "1", "2", "3"].map((index) => `part-${index}`);
  const codes: (number | null)[] = [];
  for (const [index, part] of parts.entries())
    codes.push((await inProcess([...campaign, "--shard", `${index}/4`, "--out", part], { cwd })).code);
  expect(codes).toContain(4);
  expect((await inProcess(["merge", ...parts, "--out", "whole"], { cwd })).code).toBe(1);
  expect(linesIn(path.join(cwd, "whole"))).toHaveLength(2);

  const failed = path.join(cwd, parts[codes.indexOf(1)]!);
  const refused = async (missing: string): Promise<string> => {
    const aside = path.join(cwd, "aside");
    fs.renameSync(path.join(failed, missing), aside);
    const { code, stderr } = await inProcess(["merge", ...parts, "--out", "refused"], { cwd });
    fs.renameSync(aside, path.join(failed, missing));
    expect(code).toBe(64);
    return stderr;
  };
  expect(await refused("failures")).toContain("repro.json is missing");
  expect(await refused("report.json")).toContain("was interrupted");
});
