/**
 * Restarts the first replica several times in a row, and one of its peers in between. After a start, a replica may
 * refuse its files, or wait for its peers before it makes updates, so the later faults meet it in those phases.
 */
import type { Goal } from "../../run/goals/goal.ts";
import type { Combination } from "../../run/settings.ts";
import { feature, has } from "../features.ts";
import type { CrdtExtension } from "./settings.ts";

const RESTARTS = 4;

export const repeatedRestarts: CrdtExtension = {
  settings: {
    restartsRepeatedly: feature(150_000, "n1 restarts four times, and a peer once", {
      hasFaults: [true],
      nodes: [2, 3],
    }),
  },
  isOn: has("restartsRepeatedly"),
  patterns: [
    {
      name: "repeated-restarts",
      draw: (random, { nodes, kinds, startUs, endUs }) => {
        // The first part of the chaos phase is left for the updates that the restarted replica must recover.
        const partUs = Math.floor((endUs - startUs) / (RESTARTS + 1));
        const restart = (host: string, part: number) => ({
          kind: random.pick(["kill", "power-loss"] as const),
          hosts: [host],
          atUs: startUs + part * partUs + random.below(partUs >> 1),
          forUs: random.between(1_000, partUs >> 2),
        });
        const own = Array.from({ length: RESTARTS }, (_, i) => restart(nodes[0]!, i + 1));
        const all = [...own, restart(nodes.at(-1)!, random.between(1, RESTARTS))];
        // After a rollback, the replica has some of its earlier updates, and must get the others before it goes on.
        const atUs = startUs + random.between(partUs >> 2, partUs);
        const rollback = { kind: "disk-rollback" as const, hosts: [nodes[0]!], atUs, forUs: 2 * partUs };
        // A composition allows only the kinds that all of its parts survive.
        return (random.chance(500_000) ? [rollback, ...all] : all).filter(({ kind }) => kinds.includes(kind));
      },
    },
  ],
};

/** Returns a goal whose run has these settings and repeated restarts. `reachedBy` counts the wanted refusal or wait. */
export function restartGoal(what: string, settings: Combination, reachedBy: string): Goal {
  return { what, settings: { ...settings, restartsRepeatedly: [true] }, reachedBy, sharesRun: true };
}
