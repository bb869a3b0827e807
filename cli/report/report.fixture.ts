/** Reports of campaigns that never were, for tests of what is made of them. */
import { Aggregate } from "../../campaign/summary/aggregate.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { RunLine } from "../../campaign/store/run-line.ts";

export const line = (
  scenario: string,
  seed: string,
  verdict: RunLine["verdict"],
  change: Partial<RunLine> = {},
): RunLine => ({
  scenario,
  seed,
  verdict,
  digest: "d2753817abacd69d",
  events: 10,
  virtualUs: 2_000_000,
  wallMs: 1500,
  operations: { ok: 1, fail: 0, info: 0 },
  faults: { kill: { injected: 1, effective: 1 } },
  counts: {},
  sometimes: {},
  marks: {},
  properties:
    verdict === "held"
      ? []
      : [
          {
            name: "linearizable",
            verdict: verdict === "failed" ? "invalid" : "unknown",
            reason: 'a "<&>" \u0001 b',
            monitor: false,
          },
        ],
  isCorpus: false,
  repro: null,
  ...change,
});

export function reportOf(lines: readonly RunLine[], notRun: { readonly [name: string]: number } = {}): CampaignReport {
  const aggregate = new Aggregate(Object.keys(notRun));
  for (const each of lines) aggregate.add(each);
  const missing = Object.values(notRun).reduce((sum, count) => sum + count, 0);
  return {
    tool: "seedbed",
    version: "0.1.0",
    verdict: "failed",
    base: null,
    seeds: "1..9",
    workers: 1,
    determinism: { checked: 0, differed: 0 },
    sometimesMissed: [],
    unreached: [],
    newPerRun: aggregate.newPerRun(),
    ...(missing === 0 ? {} : { stopped: "time" as const }),
    failureKinds: aggregate.failureKinds(),
    scenarios: aggregate.scenarios(new Map(Object.entries(notRun))),
    totals: aggregate.totals(3000, missing),
    residentMbPeak: 1,
  };
}
