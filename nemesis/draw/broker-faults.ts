/**
 * Draws RabbitMQ faults that stay active for much of a run. These faults act only on deliveries and publishes, which
 * can be rare, so a brief fault would often have no effect.
 */
import { RABBITMQ_KINDS } from "../kinds/servers.ts";
import type { Fault } from "../plan.ts";
import { lasting } from "./fitted/conditions.ts";
import { candidatesOf } from "./fitted/hosts.ts";
import type { Pattern } from "./patterns.ts";
import { type Stage, whileBusy } from "./stage.ts";

const KINDS: readonly string[] = [...RABBITMQ_KINDS, "rabbitmq-cancel"];
/** Chance that a plan gets a long fault, drawn separately for each RabbitMQ fault kind. */
const CHANCE_PER_MILLION = 250_000;

export const BROKER_FAULTS: Pattern = {
  name: "broker-faults",
  needs: ({ isLearned, kinds }: Stage) => isLearned && kinds.some((kind) => KINDS.includes(kind)),
  draw: (random, stage) =>
    candidatesOf(stage)
      .filter(({ kind }) => KINDS.includes(kind) && random.chance(CHANCE_PER_MILLION))
      .map(({ kind, hosts }) => {
        const time = lasting(random, whileBusy(stage));
        return { kind, hosts: [random.pick(hosts)], perMillion: 500_000, ...time } as Fault;
      }),
};
