/** Validates what a scenario's `faults.episodes` returns. */
import { z } from "zod";
import type { Episodes } from "../nemesis/episodes.ts";
import { describeIssue, formatPath, showValue, valueAt } from "../nemesis/issue.ts";
import { ScenarioError } from "./scenario-error.ts";
import { pointsSchema } from "./scenario-schema.ts";

const durationUs = z.int().min(1).optional();

const episodesSchema = z.strictObject({
  recovery: pointsSchema.optional(),
  transfers: z.array(z.string().min(1)).optional(),
  deposedUs: durationUs,
  stalledUs: durationUs,
  perMillion: z.int().min(0).max(1_000_000).optional(),
});

export function requireEpisodes(value: Episodes, part: string): Episodes {
  const issue = episodesSchema.safeParse(value).error?.issues[0];
  if (issue === undefined) return value;
  const at = issue.path.length === 0 ? part : `${part}.${formatPath(issue.path)}`;
  if (issue.code !== "unrecognized_keys") throw new ScenarioError(at, describeIssue(issue, valueAt(value, issue.path)));
  const known = Object.keys(issue.path.length === 0 ? episodesSchema.shape : pointsSchema.shape);
  throw new ScenarioError(at, `unknown field ${showValue(issue.keys[0])}; fields are ${known.join(", ")}`);
}
