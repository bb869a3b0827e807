/** Validates what the functions `faults.episodes` and `faults.timing` of a scenario return. */
import { z } from "zod";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import { LOSSES } from "../../nemesis/draw/last-loss.ts";
import { describeIssue, fieldsAt, formatPath, showValue, valueAt } from "../../nemesis/issue.ts";
import type { Timing } from "../../nemesis/draw/timing.ts";
import { ScenarioError } from "./scenario-error.ts";
import { pointsSchema } from "./faults-schema.ts";

const durationUs = z.int().min(1);
const names = z.array(z.string().min(1));

const perMillion = z.int().min(0).max(1_000_000);

const episodesSchema = z.strictObject({
  recovery: pointsSchema.optional(),
  transfers: names.optional(),
  deposedUs: durationUs.optional(),
  stalledUs: durationUs.optional(),
  fullDisk: z.strictObject({ forUs: durationUs, marks: names }).optional(),
  failoverUs: durationUs.optional(),
  lateCopiesUs: durationUs.optional(),
  damage: z.array(z.enum(["disk-rot", "wipe"])).optional(),
  abandoned: z.strictObject({ transfers: names.min(1), perMillion, hasLateJoiners: z.boolean().optional() }).optional(),
  handovers: names.optional(),
  lastWipePerMillion: perMillion.optional(),
  lastLoss: z.enum(LOSSES).optional(),
  lostLeader: z.array(z.strictObject({ crashAt: names.element, cutAt: names.element.optional() })).optional(),
  longCuts: z
    .strictObject({ boundUs: durationUs, perMillion, states: names.optional(), side: names.element.optional() })
    .optional(),
  perMillion: perMillion.optional(),
});

const timingSchema = z.strictObject({
  timeoutsUs: z.array(durationUs),
  hosts: names.min(1).optional(),
  startUs: durationUs.optional(),
  interruptsWork: z.boolean().optional(),
  hasLongOutages: z.boolean().optional(),
});

export function requireEpisodes(value: FaultChains, part: string): FaultChains {
  return conforming(episodesSchema, value, part);
}

export function requireTiming(value: Timing, part: string): Timing {
  return conforming(timingSchema, value, part);
}

function conforming<T>(schema: z.ZodObject, value: T, part: string): T {
  const issue = schema.safeParse(value).error?.issues[0];
  if (issue === undefined) return value;
  const at = issue.path.length === 0 ? part : `${part}.${formatPath(issue.path)}`;
  if (issue.code !== "unrecognized_keys") throw new ScenarioError(at, describeIssue(issue, valueAt(value, issue.path)));
  const known = fieldsAt(schema, issue.path, value);
  throw new ScenarioError(at, `unknown field ${showValue(issue.keys[0])}; fields are ${known.join(", ")}`);
}
