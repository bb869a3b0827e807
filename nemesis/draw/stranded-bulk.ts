/**
 * The busiest node is cut off just as a bulk arrives, so a leader stores much that it never commits. That stale tail can
 * be longer than all that the others write later, so no further work hides a faulty repair.
 */
import { BUSIEST } from "../execute/busiest.ts";
import { interrupt } from "./chains.ts";
import { OUTAGE_US_MAX } from "./fitted/conditions.ts";
import { canAffect, isMesh } from "./fitted/hosts.ts";
import type { Pattern } from "./patterns.ts";

export const STRANDED_BULK: Pattern = {
  name: "stranded-bulk",
  needs: (it) => it.storm !== undefined && isMesh(it) && it.nodes.every((node) => canAffect(it, "partition", node)),
  draw: (random, { bulksUs: [atUs] = [], startUs, endUs }) => {
    if (atUs === undefined || atUs < startUs || atUs >= endUs || !random.chance(667_000)) return [];
    const forUs = Math.min(OUTAGE_US_MAX, random.between(Math.ceil((endUs - atUs) / 2), endUs - atUs));
    return [interrupt("partition", BUSIEST, { atUs, forUs })];
  },
  displaces: () => true,
};
