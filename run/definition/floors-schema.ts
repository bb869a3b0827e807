/** The shapes of a scenario's `floors`, `acceptedGaps`, `limits` and `checksLeaks`. */
import { z } from "zod";
import { RESOURCES } from "../leaks.ts";
import { US_MAX } from "./setting-rules.ts";

const count = z.int().min(1);

export const resourceBoundsSchema: z.ZodObject = z.strictObject(
  Object.fromEntries(RESOURCES.map((name) => [name, z.int().min(0).optional()])),
);

export const floorsSchema: z.ZodObject = z.strictObject({
  operationsMin: count.optional(),
  catchUpUsMax: count.max(US_MAX).optional(),
  mustTest: z.boolean().optional(),
  allowsUndecided: z.boolean().optional(),
  writes: z.array(z.string()).optional(),
  gap: z.custom((value) => typeof value === "function").optional(),
  byPrefix: z.record(z.string().min(1), count).optional(),
});

const GAP = /^(workload|writes|reads|overlap|clients|(operations|errors|crashes|faults|monitors)(: .+)?)$/;
const GAPS =
  'workload, writes, reads, overlap, clients, operations, errors, crashes, faults or monitors, as in "crashes: db"';
export const gapsSchema: z.ZodType = z.array(z.string().regex(GAP, `is not one of ${GAPS}`));

export const limitsSchema: z.ZodObject = z.strictObject({
  eventsMax: count.optional(),
  isEventsMaxUnknown: z.boolean().optional(),
  livenessUsMax: count.max(US_MAX).optional(),
  checkerStepsMax: count.optional(),
  overtimeUs: z.int().min(0).max(US_MAX).optional(),
  loopStepsMax: count.optional(),
  runMsMax: count.optional(),
  exemptMarks: z.array(z.string()).optional(),
  hasBriefFollowUp: z.boolean().optional(),
  finalUsMax: count.max(US_MAX).optional(),
});
