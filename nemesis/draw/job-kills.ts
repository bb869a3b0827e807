/**
 * Draws kills of workers in the middle of a job. Jobs are short, so a kill at a random time would usually fall between
 * two jobs.
 */
import type { Random } from "../../sim/random.ts";
import type { Fault } from "../plan.ts";
import { canAffect } from "./fitted/hosts.ts";
import type { Stage } from "./stage.ts";

/**
 * The name of the observation that a worker publishes when most of a job is done, in runs with the setting
 * `hasJobKills`.
 */
export const MID_JOB = "job.running";

const KILLS_MAX = 3;
const DOWN_US = { min: 10_000, max: 1_000_000 };

export function jobKills(random: Random, stage: Stage): Fault[] {
  const { clients, nodes, startUs, endUs } = stage;
  const workers = (clients.length > 0 ? clients : nodes).filter((host) => canAffect(stage, "kill", host));
  // Aim at several workers, because a single worker may get all the jobs.
  return random
    .shuffle(workers)
    .slice(0, KILLS_MAX)
    .map((target) => {
      const afterUs = startUs + random.below(Math.ceil((endUs - startUs) / 2));
      const when = { on: "observation", name: MID_JOB, target, count: 1, afterUs } as const;
      return { kind: "kill", hosts: ["trigger"], when, forUs: random.logarithmic(DOWN_US.min, DOWN_US.max) };
    });
}
