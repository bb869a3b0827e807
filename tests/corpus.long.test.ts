import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { importCompiled } from "./cli/in-process.ts";
import { repository } from "./docs/pages.ts";
import { conclude } from "../campaign/summary/conclude.ts";

/** The results of the entries that the campaign of `.ci/run` has just replayed. Another shard may have that step. */
async function replayedBefore() {
  const { readLines } = await importCompiled("campaign/store/run-line.js");
  const folder = process.env["SEEDBED_TEST_CAMPAIGN"];
  if (!folder || !fs.existsSync(folder)) return [];
  return readLines(path.join(folder, "results.jsonl"), expect.fail, ({ isCorpus }) => isCorpus).lines;
}

// `seedbed campaign` runs that of the default scenarios only, and always adds fresh seeds, which take much longer.
test("every line of the corpus holds", async () => {
  const { selectScenarios } = await importCompiled("campaign/catalog.js");
  const { corpusRuns } = await importCompiled("campaign/corpus/corpus.js");
  const { Campaign } = await importCompiled("campaign/campaign.js");
  const folder = path.join(repository, "corpus");
  const files = fs.readdirSync(folder).filter((file) => file.endsWith(".jsonl"));
  const kept = files.flatMap((file) => fs.readFileSync(path.join(folder, file), "utf8").trim().split("\n"));
  const scenarios = await selectScenarios({ arguments: files.map((file) => path.basename(file, ".jsonl")) });
  const lines = await replayedBefore();
  const corpus = corpusRuns(scenarios).filter(({ corpusId }) => !lines.some((line) => line.corpusId === corpusId));
  const onEvent = (event) => event.type === "run" && lines.push(event.line);
  const choice = {
    scenarios: [...new Set(corpus.map(({ entry }) => entry))],
    runs: corpus,
    corpus,
    corpusRunsMax: 0,
    base: null,
    seedsText: "",
  };
  const { report, exitCode } = conclude(await new Campaign({ ...choice, workers: 1, store: null, onEvent }).execute());
  expect(lines.filter(({ verdict }) => verdict !== "held")).toEqual([]);
  expect(exitCode, JSON.stringify(report.vacuous)).toBe(0);
  expect(lines.filter(({ isCorpus }) => isCorpus)).toHaveLength(kept.length);
});
