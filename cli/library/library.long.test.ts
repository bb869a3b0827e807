import * as fs from "node:fs";
import * as path from "node:path";
import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { inPairProject, PAIR_FILE, PAIR_SOURCE } from "../../campaign/pair-scenario.fixture.ts";
import {
  explainRepro,
  mergeShards,
  type Notice,
  readRepro,
  shrinkRepro,
  UsageError,
  writeReport,
} from "../../index.ts";
import { main } from "../program.ts";

inPairProject();

const REPRO = path.join("merged", "failures", "pair-1", "repro.json");
const workers = 1;
let printed: string[] = [];

beforeAll(async () => {
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, "write").mockImplementation((text) => printed.push(String(text)) > 0);
  for (const shard of [1, 2])
    await main(
      `campaign ${PAIR_FILE} --seeds 1..2 --shard ${shard}/2 --no-shrink -j 1 --out shard-${shard}`.split(" "),
    );
  printed = [];
  return () => vi.restoreAllMocks();
});

afterEach(() => expect(printed.splice(0)).toEqual([]));

test("mergeShards writes one store, and accepts a missing shard only on request", async () => {
  await expect(mergeShards(["shard-1"], { out: "part" })).rejects.toThrow(/is missing/);
  expect((await mergeShards(["shard-1"], { out: "part", isPartial: true })).report.totals.notRun).toBe(1);
  expect(await mergeShards(["shard-1", "shard-2"], { out: "merged" })).toMatchObject({
    folder: path.resolve("merged"),
    exitCode: 1,
    report: { totals: { runs: 2, failed: 2 } },
    scenarios: [{ name: "pair" }],
  });
  expect(fs.readdirSync("merged")).toEqual(expect.arrayContaining(["junit.xml", "report.json"]));
});

test("a failure is shrunk, explained and reported", async () => {
  const shrunk = await shrinkRepro(REPRO, { workers });
  if (shrunk.kind !== "shrunk") throw new Error(shrunk.reason);
  expect(shrunk.file).toBe(REPRO.replace("repro.json", "shrunk.json"));
  expect(shrunk.repro.input.workload?.map(({ value }) => value)).toEqual([1, 4]);
  expect(readRepro(shrunk.file)).toEqual(shrunk.repro);
  expect(await explainRepro(shrunk.file, { workers })).toMatchObject({
    explanation: { whole: { failed: 20, of: 20 } },
    lines: expect.arrayContaining([expect.stringContaining("both were written")]),
  });
  const file = REPRO.replace("repro.json", "shrunk.html");
  const page = await writeReport(shrunk.file, { hasExplanation: false });
  expect(page).toEqual({ scenario: "pair", seed: "1", verdict: "failed", file });
  expect(await writeReport("merged")).toEqual({ verdict: "failed", file: path.join("merged", "report.html") });
  expect(fs.readFileSync(file, "utf8")).toMatch(/^<!doctype html>/);
});

test("after a fix the functions report that the run passes, and what has changed", async () => {
  fs.writeFileSync("fixed.mjs", PAIR_SOURCE.replace("wrote(run, 4)", "false"));
  const notices: Notice[] = [];
  const options = { workers, scenarioFile: "fixed.mjs", onNotice: (notice: Notice) => void notices.push(notice) };
  expect(await shrinkRepro(REPRO, { ...options, out: "none.json" })).toMatchObject({ kind: "held" });
  expect(fs.existsSync("none.json")).toBe(false);
  expect(notices).toContainEqual({ kind: "differs", message: expect.stringContaining("fixed.mjs") });
  expect(await explainRepro(REPRO, options)).toMatchObject({ kind: "unexplained", verdict: "held" });
});

test("an abort rejects with its reason", async () => {
  for (const call of [explainRepro, writeReport]) {
    const controller = new AbortController();
    const pending = call(REPRO, { signal: controller.signal });
    setImmediate(() => controller.abort(new Error("enough")));
    await expect(pending).rejects.toThrow("enough");
  }
});

test.each<[string, () => Promise<unknown>]>([
  ["expected a path", () => shrinkRepro(undefined as never)],
  ["absent.json", () => explainRepro("absent.json")],
  ["give the path of a repro.json", () => writeReport(PAIR_FILE)],
  ["options: workers", () => shrinkRepro(REPRO, { workers: 0 })],
  ["options: timeLimitMs", () => shrinkRepro(REPRO, { timeLimitMs: Number.NaN })],
  ["options: signal", () => explainRepro(REPRO, { signal: new AbortController() as never })],
  ['unknown field "partial"', () => mergeShards(["shard-1"], { partial: true } as never)],
  ["cannot be written: ENOENT", () => shrinkRepro(REPRO, { out: "absent/shrunk.json" })],
  ["it is a folder", () => shrinkRepro(REPRO, { out: "merged" })],
  ["at least one folder", () => mergeShards([])],
  ["at least one folder", () => mergeShards("shard-1" as never)],
  ["out applies to a repro", () => writeReport("merged", { out: "page.html" })],
])("invalid input is a UsageError: %s", async (message, call) => {
  const pending = call();
  await expect(pending).rejects.toThrow(UsageError);
  await expect(pending).rejects.toThrow(message);
});
