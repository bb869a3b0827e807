import * as fs from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { EXIT, UsageError } from "../runtime/command/errors.ts";
import { type CampaignRequest, conductCampaign } from "./conduct.ts";
import { inPairProject, PAIR_FILE } from "./pair-scenario.fixture.ts";
import { Repeats } from "./repeats.ts";
import { formatLine } from "./store/run-line.ts";
import { listedSeeds } from "./runs/run-plan.ts";
import { StoredCampaign } from "./store/stored-campaign.ts";

inPairProject();

function request(scenario: string, seeds: readonly string[]): CampaignRequest {
  const exact = { kind: "exact", seeds: listedSeeds(seeds), text: seeds.join() } as const;
  return {
    choice: { scenarios: [scenario], isAll: false, seeds: exact, settings: {}, kinds: null },
    flags: { seed: seeds },
    running: { workers: 1 },
    onNotice: () => {},
  };
}

const linesIn = (folder: string) => [...new StoredCampaign(folder).results()].map(({ line }) => line);

test("the steps come in order, and the report is stored before failures are shrunk", async () => {
  const seen: string[] = [];
  const { exitCode, shrunk } = await conductCampaign({
    ...request(PAIR_FILE, ["1", "2"]),
    out: "steps",
    shrinking: { budgetMs: 600_000 },
    reportFiles: { "verdict.txt": ({ verdict }) => verdict },
    onEvent: ({ type }) => void (type === "run" && seen.push(type)),
    onStep: ({ type }) => void seen.push(new StoredCampaign("steps").has("report") ? `${type}, stored` : type),
  });
  expect(seen).toEqual(["started", "run", "run", "reported, stored", "shrinking, stored"]);
  expect({ exitCode, shrunk }).toMatchObject({
    exitCode: 1,
    shrunk: [{ runs: 2, record: { after: { operations: 2 } } }],
  });
  expect(fs.readFileSync("steps/verdict.txt", "utf8")).toBe("failed");
  expect(linesIn("steps").map(({ node }) => node)).toEqual([undefined, undefined]);
});

test("a signal that has already fired stops the campaign before its first run, and it can be resumed", async () => {
  const asked = request(PAIR_FILE, ["1"]);
  const { exitCode, stored } = await conductCampaign({ ...asked, out: "aborted", signal: AbortSignal.abort() });
  expect([exitCode, stored?.report.totals.notRun]).toEqual([EXIT.interrupted, 1]);
  expect((await conductCampaign({ ...asked, resume: "aborted" })).stored?.report.totals.failed).toBe(1);
});

test("a time limit that expires during the determinism check does not cut it short", async () => {
  const timeLimitMs = 987_654;
  const timers = vi.spyOn(globalThis, "setTimeout");
  onTestFinished(() => void vi.restoreAllMocks());
  const expire = (): void => timers.mock.calls.find(([, ms]) => ms === timeLimitMs)![0]();
  const { verify } = Repeats.prototype;
  vi.spyOn(Repeats.prototype, "verify").mockImplementationOnce(function (this: Repeats) {
    setImmediate(expire);
    return verify.call(this);
  });
  const { stored } = await conductCampaign({
    ...request(PAIR_FILE, ["1", "2", "3", "4"]),
    out: "late",
    running: { workers: 1, timeLimitMs, isVerifyingAll: true },
  });
  expect(stored?.report.determinism).toEqual({ checked: 4, differed: 0 });
});

test("results of guests are not resumed under another version of Node", async () => {
  const asked = request("guest-http", ["1"]);
  await conductCampaign({ ...asked, out: "guests" });
  const [line] = linesIn("guests");
  expect(line!.node).toBe(process.versions.node);
  expect((await conductCampaign({ ...asked, resume: "guests" })).stored?.report.totals.runs).toBe(1);
  const results = formatLine({ ...line!, node: "20.0.1" });
  fs.writeFileSync("guests/results.jsonl", results);
  const resumed = conductCampaign({ ...asked, resume: "guests" });
  await expect(resumed).rejects.toThrow(UsageError);
  await expect(resumed).rejects.toThrow(/results from Node "20\.0\.1".*has guests/);
  expect(fs.readFileSync("guests/results.jsonl", "utf8")).toBe(results);
});
