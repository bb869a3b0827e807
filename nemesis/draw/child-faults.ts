/**
 * Draws kills and pauses of child processes just after they have been started or sent a message. A pool's tasks are
 * short, so a fault at a random time would usually hit an idle child.
 */
import type { Random } from "../../sim/random.ts";
import { CHILD_KINDS, CHILD_POINT } from "../kinds/children.ts";
import { KINDS } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import { isAllowed } from "./fitted/hosts.ts";
import type { Stage } from "./stage.ts";

/**
 * The range of the chance that a message to a child process is followed by a fault. Each plan draws a value, unless the
 * test sets `childKillsPerMillion`.
 */
const PER_MILLION = { min: 30_000, max: 500_000 };
const FAULTS_MAX = 6;
/**
 * Only this many of the first messages to a host's children can trigger a fault. Few runs have more messages, so a
 * later trigger would rarely fire.
 */
const MESSAGES_MAX = 24;
/** The range of the time between the message and the fault. It covers a child's start, and a typical task. */
const DELAY_US = { min: 100, max: 200_000 };

export function childFaults(random: Random, stage: Stage): Fault[] {
  const hosts = [...stage.nodes, ...stage.clients];
  return CHILD_KINDS.flatMap((kind) =>
    hosts.flatMap((target) => {
      if (!isAllowed(stage, kind, target)) return [];
      const draws = random.fork(`${kind}/${target}`);
      const given = kind === "kill-child" ? stage.childKillsPerMillion : undefined;
      const perMillion = given ?? draws.logarithmic(PER_MILLION.min, PER_MILLION.max);
      const counts = Array.from({ length: MESSAGES_MAX }, (_, i) => i + 1).filter(() => draws.chance(perMillion));
      // In half of the plans, start counting messages only at a later time, so that messages late in the run are hit
      // too.
      const afterUs = stage.startUs + (draws.chance(500_000) ? 0 : draws.below(stage.busyUntilUs - stage.startUs) >> 1);
      const { minUs, maxUs } = KINDS[kind].frequency;
      return counts.slice(0, FAULTS_MAX).map((count): Fault => {
        const delayUs = draws.logarithmic(DELAY_US.min, DELAY_US.max);
        const when = { on: "mark", name: CHILD_POINT, target, count, afterUs, delayUs } as const;
        return { kind, hosts: [target], when, forUs: kind === "kill-child" ? minUs : draws.logarithmic(minUs, maxUs) };
      });
    }),
  );
}
