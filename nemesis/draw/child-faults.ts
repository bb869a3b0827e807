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

/** The range of the share of messages that a fault follows, unless the test gives a share. */
const PER_MILLION = { min: 30_000, max: 500_000 };
const FAULTS_MAX = 6;
/** Faults follow only this many first messages of a boot, because a later trigger would rarely fire. */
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
      // Half of the plans skip some of the work, so that late messages are hit too.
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
