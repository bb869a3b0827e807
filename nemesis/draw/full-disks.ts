/** The disks of one or all nodes fill up, as `faults.episodes.fullDisk` describes. */
import { canAffect } from "./fitted/hosts.ts";
import type { Pattern } from "./patterns.ts";
import { whileBusy } from "./stage.ts";

export const FULL_DISKS: Pattern = {
  name: "full-disks",
  needs: (stage) => !stage.isCalm && stage.episodes?.fullDisk !== undefined && stage.kinds.includes("disk-full"),
  draw: (random, whole) => {
    const stage = whileBusy(whole);
    const { forUs: minUs, marks } = stage.episodes!.fullDisk!; // `needs` has checked it.
    const forUs = random.between(minUs, 2 * minUs);
    const nodes = stage.nodes.filter((node) => canAffect(stage, "disk-full", node));
    if (nodes.length === 0 || stage.endUs - forUs <= stage.startUs || !random.chance(750_000)) return [];
    const host = random.pick(nodes);
    const full = {
      kind: "disk-full",
      freeBytes: random.pick([0, 0, 0, 4_096]),
      shrinkBytesPerSecond: 0,
      forUs,
    } as const;
    const atUs = random.between(stage.startUs, stage.endUs - forUs);
    if (marks.length > 0 && random.chance(750_000))
      return [
        {
          ...full,
          hosts: [host],
          when: { on: "mark", name: random.pick(marks), target: host, count: 1, afterUs: atUs },
        },
      ];
    // Replicas store the same data, so their disks often fill up together.
    return [{ ...full, hosts: random.chance(500_000) ? nodes : [host], atUs }];
  },
  isKept: true,
};
