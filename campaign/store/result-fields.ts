/** The fields of a run's result that a campaign stores. The store and the queue both validate them with this list. */
import { z } from "zod";
import { aimedCoverageSchema } from "../../nemesis/execute/aiming.ts";
import { episodesSchema, remarkSchema, testedSchema } from "./stored-schemas.ts";

const count = z.number().nonnegative();
const counts = z.record(z.string(), z.number());

/** The schema of the fields that a line of results.jsonl copies from a run's result, in their stored order. */
export const RESULT_FIELDS: z.ZodRawShape = {
  scenario: z.string(),
  seed: z.string().min(1),
  verdict: z.enum(["held", "failed", "unknown"]),
  digest: z.string().nullable(),
  events: count,
  virtualUs: count,
  operations: z.strictObject({ ok: count, fail: count, info: count }),
  faults: z.record(z.string(), z.looseObject({ injected: count, effective: count })),
  planned: count.optional(),
  counts,
  costs: counts.optional(),
  inputHash: count.optional(),
  sometimes: z.record(z.string(), z.boolean()),
  distances: counts.optional(),
  restarts: counts.optional(),
  untested: z
    .looseObject({
      reasons: z.array(z.string()),
      isStrict: z.boolean(),
      errors: z.record(z.string(), z.string()).optional(),
    })
    .optional(),
  failedWrites: count.optional(),
  happened: z
    .looseObject({
      monitors: z.record(z.string(), z.boolean()).optional(),
      channels: z.record(z.string(), z.boolean()).optional(),
      notes: z.array(z.string()).optional(),
      wasRefused: z.literal(true).optional(),
      connectionBroke: z.boolean().optional(),
      clientWasHit: z.boolean().optional(),
      leftOut: z.array(z.string()).optional(),
      limits: z.array(z.string()).optional(),
      inapplicable: z.array(z.string()).optional(),
    })
    .optional(),
  tested: testedSchema.optional(),
  notes: z.array(z.string()).optional(),
  warnings: z.array(z.string()).optional(),
  remarks: z.array(remarkSchema).optional(),
  episodes: episodesSchema.optional(),
  marks: counts,
  states: z.array(z.tuple([count, count, count])).optional(),
  aimed: aimedCoverageSchema.optional(),
  specification: z
    .looseObject({
      module: z.string(),
      verdict: z.enum(["valid", "invalid", "unknown"]),
      steps: count,
      matched: counts,
      warnings: z.array(z.string()).optional(),
    })
    .optional(),
  programs: z.record(z.string(), z.string()).optional(),
  properties: z.array(
    z.looseObject({
      name: z.string(),
      verdict: z.enum(["valid", "invalid", "unknown"]),
      reason: z.string(),
      monitor: z.boolean(),
    }),
  ),
};
