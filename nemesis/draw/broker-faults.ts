/** RabbitMQ's faults wait for deliveries and publishes. Those can be rare, so some runs have one for much of their time. */
import { RABBITMQ_KINDS } from "../kinds/servers.ts";
import type { Fault } from "../plan.ts";
import { lasting } from "./fitted/conditions.ts";
import { candidatesOf } from "./fitted/hosts.ts";
import type { Pattern } from "./patterns.ts";
import { type Stage, whileBusy } from "./stage.ts";

const KINDS: readonly string[] = [...RABBITMQ_KINDS, "rabbitmq-cancel"];
/** For each kind. */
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
