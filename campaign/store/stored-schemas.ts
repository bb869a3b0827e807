/**
 * The schemas of a store's files, covering the fields that readers rely on. Other fields are allowed, and fields that
 * the first release did not write are optional.
 */
import { z } from "zod";

const count = z.number().nonnegative();
const verdict = z.enum(["held", "failed", "unknown"]);
const propertyVerdict = z.enum(["valid", "invalid", "unknown"]);

/**
 * The schema of campaign.json. Only the flags that `--last-failed` and `merge` use are typed. The others are only
 * compared.
 */
export const configSchema: z.ZodType = z.looseObject({
  base: z.string().min(1).nullable(),
  flags: z.looseObject({
    scenarios: z.array(z.string()).optional(),
    set: z.array(z.string()).optional(),
    grep: z.string().optional(),
    nemesis: z.string().optional(),
    all: z.boolean().optional(),
    seed: z.array(z.string()).optional(),
    seeds: z.string().optional(),
    shard: z.string().optional(),
    strategy: z.string().optional(),
    until: z.string().optional(),
    episodes: z.string().optional(),
    exhaustive: z.boolean().optional(),
  }),
  runMsMax: count.optional(),
  sources: z.record(z.string(), z.string()),
});

const texts = z.array(z.string());
const gapRecords = z.array(z.looseObject({ subject: z.string(), kind: z.string(), reason: z.string() })).optional();
const routeGaps = z.array(z.looseObject({ route: z.string(), reason: z.string() }));

export const episodesSchema: z.ZodType = z.looseObject({
  routes: texts,
  episodes: count,
  schedules: count,
  gaps: texts,
  gapRecords,
  writing: texts.optional(),
  failing: texts.optional(),
  notes: texts,
  effective: texts.optional(),
  ineffective: routeGaps.optional(),
  untested: routeGaps.optional(),
  leftOut: texts.optional(),
  findings: z.array(
    z.looseObject({
      accept: z.string(),
      requests: z.array(z.looseObject({})),
      steps: z.array(z.looseObject({})),
      rows: z.array(z.looseObject({ lines: texts })),
    }),
  ),
});

const counts = z.record(z.string(), z.number());
const calls = { planned: count, invoked: count, succeeded: count, duringFaults: count, threw: count };

const thrown = z.array(z.looseObject({ f: z.string(), error: z.string(), times: count }));
export const testedSchema: z.ZodType = z.looseObject({
  ...{ writes: count, reads: count, runsWithFaults: count, runsWithOverlap: count, thinRuns: count },
  ...{ runsWithData: count.optional(), emptyReads: count.optional(), nodes: counts.optional() },
  ...{ functions: counts.optional(), measuredRuns: count.optional(), searchedRuns: count.optional() },
  ...{ disks: counts, properties: counts, excused: counts, faults: z.looseObject({ nodes: counts, clients: counts }) },
  operations: z.record(z.string(), z.looseObject({ ...calls, error: z.string().optional() })),
  values: counts.optional(),
  outlasted: counts.optional(),
  errors: thrown,
  errorsWithFaults: thrown.optional(),
  errorsWithExcuse: thrown.optional(),
  openCalls: thrown.optional(),
  openCallsWithFaults: thrown.optional(),
});

const remark = {
  kind: z.string(),
  subject: z.string(),
  remedy: z.string(),
  share: z.looseObject({ count, of: count }).optional(),
};
export const remarkSchema: z.ZodType = z.looseObject(remark);

const run = { seed: z.string(), property: z.string(), repro: z.string().nullable() };

const scenario = z.looseObject({
  name: z.string(),
  description: z.string().optional(),
  allowedKinds: texts.optional(),
  tested: z.looseObject({ properties: counts.optional() }).optional(),
  specification: z.looseObject({ runs: count, steps: count, mismatches: count, neverMatched: texts }).optional(),
  runs: count,
  corpusRuns: count,
  held: count,
  failed: count,
  unknown: count,
  events: count,
  operations: z.looseObject({ ok: count, fail: count, info: count }),
  faults: z.record(z.string(), z.looseObject({ injected: count, effective: count })),
  marks: z.record(z.string(), z.number()),
  floors: z.looseObject({
    wallMsMedian: count,
    completedMedian: count,
    invokedInFaultWindowPerCent: count,
    infoPerCent: count,
    effectiveFaultsMedian: count,
  }),
  gaps: z.array(z.looseObject({ text: z.string(), isUnknown: z.boolean() })).optional(),
  remarks: z.array(z.looseObject({ ...remark, seed: z.string(), runs: count, events: count })).optional(),
  untested: z.looseObject({ reasons: counts }).optional(),
  never: z.looseObject({ monitors: texts.optional(), channels: texts.optional(), notes: texts.optional() }).optional(),
  episodes: episodesSchema.optional(),
  account: z
    .looseObject({
      routes: z.array(z.looseObject({})),
      gaps: texts,
      gapRecords,
      leftOut: texts,
      warnings: texts,
      limits: texts.optional(),
      objections: texts.optional(),
    })
    .optional(),
  failures: z.array(
    z.looseObject({ ...run, reason: z.string().optional(), signature: z.string().optional(), kinds: texts.optional() }),
  ),
  unknowns: z.array(z.looseObject({ ...run, reason: z.string(), runs: count })).optional(),
});

const kind = { scenario: z.string(), kind: z.string(), count };
const entries = z.array(z.looseObject({ scenario: z.string(), id: z.string() }));

const means = { before: count, after: count };
const costRows = z.array(
  z.looseObject({ cost: z.string(), ...means, ratio: count, geometric: z.object(means).optional() }),
);

export const reportSchema: z.ZodType = z.looseObject({
  tool: z.literal("seedbed"),
  verdict,
  base: z.string().nullable(),
  workers: count,
  determinism: z.looseObject({ checked: count, differed: count }),
  vacuous: texts.optional(),
  sometimesMissed: z.array(z.string()),
  unreached: z
    .array(z.looseObject({ name: z.string(), scenario: z.string(), runs: count, seed: z.string() }))
    .optional(),
  stopped: z.enum(["time", "failures", "novelty", "interrupted", "shards"]).optional(),
  failureKinds: z
    .array(
      z.looseObject({
        ...run,
        ...kind,
        reason: z.string(),
        withoutFaults: z.looseObject({ seed: z.string(), reason: z.string(), repro: z.string() }).optional(),
        corpusCount: count,
        share: count,
        known: z.string().optional(),
      }),
    )
    .optional(),
  controlFindings: z.array(z.looseObject({ scenario: z.string(), seed: z.string(), properties: texts })).optional(),
  corpus: z
    .looseObject({ entries: count, failed: entries, gone: entries, refused: entries, moved: texts.optional() })
    .optional(),
  aimedSkipped: texts.optional(),
  missingShards: texts.optional(),
  baseline: z
    .looseObject({
      folder: z.string(),
      otherFlags: texts,
      absentKinds: z.array(z.looseObject(kind)),
      lostMarks: z.array(z.looseObject({ scenario: z.string(), mark: z.string(), count })),
    })
    .optional(),
  costs: z
    .looseObject({
      baseline: z.string(),
      scenarios: z.array(z.looseObject({ name: z.string(), seeds: count })),
      rows: costRows,
      outliers: costRows.optional(),
      notes: texts.optional(),
    })
    .optional(),
  scenarios: z.array(scenario),
  totals: z.looseObject({ runs: count, wallMs: count, eventsPerSecond: count }),
  residentMbPeak: count,
});

const evidence = z.looseObject({ proof: z.array(z.looseObject({ process: z.number(), call: z.number() })) });

export const verdictSchema: z.ZodType = z.looseObject({
  properties: z.array(z.looseObject({ name: z.string(), verdict: propertyVerdict, reason: z.string() })),
  verdicts: z.array(
    z.looseObject({
      name: z.string(),
      verdict: z.discriminatedUnion("kind", [
        z.looseObject({ kind: z.literal("invalid"), evidence }),
        z.looseObject({ kind: z.enum(["valid", "unknown"]) }),
      ]),
    }),
  ),
});

export const traceRecordSchema: z.ZodType = z.looseObject({
  event: z.int().nonnegative(),
  timeUs: z.number(),
  host: z.string().nullable().optional(),
  action: z.string(),
  data: z.looseObject({}).optional(),
  cause: z.int().nonnegative().optional(),
});
