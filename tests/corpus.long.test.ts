import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { seedbed, temporaryFolder } from "./cli/seedbed.ts";
import { repository } from "./docs/pages.ts";

// `seedbed campaign` runs that of the default scenarios only.
test("every line of the corpus holds", async () => {
  const folder = path.join(repository, "corpus");
  const files = fs.readdirSync(folder).filter((file) => file.endsWith(".jsonl"));
  const kept = files.flatMap((file) => fs.readFileSync(path.join(folder, file), "utf8").trim().split("\n"));
  const out = path.join(temporaryFolder(), "out");
  const flags = ["--seeds", "1", "--base", "seedbed", "--corpus-runs", "0", "--no-shrink", "--quiet", "--out", out];
  const names = files.map((file) => path.basename(file, ".jsonl"));
  const { code, stderr } = await seedbed(["campaign", ...names, ...flags], { cwd: repository });
  expect(code, stderr).toBe(0);
  expect(fs.readFileSync(path.join(out, "results.jsonl"), "utf8").match(/"isCorpus":true/g)).toHaveLength(kept.length);
}, 600_000);
