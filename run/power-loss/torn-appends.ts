/**
 * Tells whether a run has tested the recovery from a torn append. Only a power loss between an append and its sync can
 * tear it, so a short campaign may have many power losses and no torn append.
 */
import type { Goal } from "../goals/goal.ts";

/** The goal does not apply to the hosts in `provided`, which run Seedbed's servers. */
export function untornAppends(provided: readonly string[]): Goal {
  return {
    what: "the recovery from an append that a power loss has torn (more seeds)",
    reachedBy: ({ control }) => control.hosts.some(({ disk }) => disk.losses.tornAppends > 0),
    applies: ({ hosts }) =>
      hosts.some(
        ({ root, disk }) => !provided.includes(root.name) && disk.losses.count > 0 && disk.fileSystem.hasAppended,
      ),
  };
}
