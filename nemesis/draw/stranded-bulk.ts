/**
 * A fault pattern that isolates the busiest node just as a bulk of operations arrives, so that a leader stores many
 * entries that it never commits. That stale tail can be longer than everything the other nodes write later, so later
 * writes do not hide a faulty repair.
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
