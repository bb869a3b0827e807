import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import type { CampaignReport } from "../../../campaign/summary/campaign-report.ts";
import { makeRepro, Provenance } from "../../../campaign/failures/repro.ts";
import { StoredCampaign } from "../../../campaign/store/stored-campaign.ts";
import { execute } from "../../../run/execute.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { lessonStaleRead } from "../../../scenarios/lessons/stale-read.ts";
import { formatTraceRecord } from "../../../sim/trace.ts";
import type { CampaignPage, RunPage } from "./page-data.ts";
import { writePages } from "./stored-pages.ts";

const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-pages-")));
const dataOf = (file: string): unknown => {
  const [, payload] = /id="data">([^<]+)</.exec(fs.readFileSync(file, "utf8"))!;
  return JSON.parse(gunzipSync(Buffer.from(payload!, "base64")).toString());
};

/** A store with one failure that has a trace, and one that has none. */
async function store(): Promise<CampaignReport> {
  const outcome = await execute(lessonStaleRead, { seed: "13" }, { isTracing: true });
  const { result, history, verdicts, faultWindows, trace } = outcome;
  const failure = path.join(folder, "failures", "stale%2F13");
  fs.mkdirSync(failure, { recursive: true });
  const repro = makeRepro({ name: "lesson-stale-read", file: null }, result, new Provenance());
  const lines = (records: readonly unknown[]): string =>
    records.map((record) => `${JSON.stringify(record)}\n`).join("");
  fs.writeFileSync(path.join(failure, "repro.json"), JSON.stringify(repro));
  const size = { faults: 1, operations: 1, closingCalls: 2, clients: 2, nodes: 3, chaosUs: 1 };
  const signatures = [{ property: "linearizable", anomaly: "two values" }];
  const shrunk = { signatures, attempts: 9, isComplete: true, before: size, after: size, tried: {} };
  fs.writeFileSync(path.join(failure, "shrunk.json"), JSON.stringify({ ...repro, shrunk }));
  fs.writeFileSync(path.join(failure, "history.jsonl"), lines(history));
  fs.writeFileSync(path.join(failure, "trace.jsonl"), trace.map((record) => `${formatTraceRecord(record)}\n`).join(""));
  const { properties } = result;
  fs.writeFileSync(path.join(failure, "verdict.json"), JSON.stringify({ properties, verdicts, faultWindows }));
  const failed = (seed: string, anomaly: string): object => ({
    seed,
    property: "linearizable",
    signature: `linearizable: ${anomaly}`,
    reason: `linearizable: ${anomaly} ${seed}`,
    // Where the campaign ran, which is not where the folder is now.
    repro: `/elsewhere/failures/stale%2F${seed}/repro.json`,
  });
  const scenario = {
    name: "lesson-stale-read",
    runs: 3,
    corpusRuns: 0,
    held: 0,
    failed: 3,
    unknown: 0,
    operations: { ok: 5, fail: 1, info: 1 },
    events: 10,
    floors: { wallMsMedian: 3 },
    faults: { kill: { injected: 2, effective: 0 } },
    allowedKinds: ["kill", "pause"],
    tested: { properties: { linearizable: 3, idle: 0 } },
    failures: [failed("13", "two values"), failed("14", "two values"), failed("15", "no such value")],
    unknowns: [],
    unknownRuns: [],
  };
  const totals = { runs: 3, wallMs: 9, eventsPerSecond: 1 };
  return {
    tool: "seedbed",
    determinism: { checked: 1, differed: 0 },
    verdict: "failed",
    base: null,
    totals,
    sometimesMissed: [],
    unreached: [],
    newPerRun: 1,
    scenarios: [scenario],
  } as never;
}

test("the page of a campaign has each kind of failure once, with the pages of its runs and the smallest one", async () => {
  const report = await store();
  const file = await writePages(folder, report, (repro) => `replay ${repro}`);
  const { findings, scenarios, leftOut } = dataOf(file) as CampaignPage;
  expect(scenarios).toMatchObject([{ checks: { properties: [["linearizable", 3]] }, operations: { ok: 5 } }]);
  expect(leftOut).toEqual([
    "lesson-stale-read: properties that had nothing to check: idle",
    "lesson-stale-read: faults that were never injected: pause",
    "lesson-stale-read: faults that never had an effect: kill",
  ]);
  expect(findings).toMatchObject([
    {
      property: "linearizable",
      runs: 2,
      seeds: [
        { seed: "13", page: "failures/stale%252F13/report.html" },
        { seed: "14", page: null },
      ],
      smallest: { faults: 1, operations: 3, replay: "replay /elsewhere/failures/stale%2F13/shrunk.json" },
    },
    { property: "linearizable", runs: 1, seeds: [{ seed: "15", page: null }], smallest: null },
  ]);
  const run = dataOf(path.join(folder, "failures", "stale%2F13", "report.html")) as RunPage;
  expect(run).toMatchObject({ page: "run", seed: "13", verdict: "failed" });
  expect(run.properties[0]!.proof.length).toBeGreaterThan(2);
  expect(run.records.event.length).toBeGreaterThan(500);
});

test("a folder whose campaign has not ended, or whose report is another's, is refused", () => {
  expect(() => new StoredCampaign(folder).report()).toThrow(UsageError);
  expect(() => new StoredCampaign(folder).report()).toThrow("has no report.json");
  fs.writeFileSync(path.join(folder, "report.json"), '{"tool":"other"}');
  expect(() => new StoredCampaign(folder).report()).toThrow(/report.json: tool: expected "seedbed"/);
});
