/**
 * The goal of a torn append. Only a power loss between an append and its sync can tear it. A recovery that keeps the
 * torn tail does harm only once the host has written behind it, and has restarted again.
 */
import type { Goal } from "../goals/goal.ts";

/** The goal does not apply to the hosts in `provided`, which run Seedbed's servers. */
export function untornAppends(provided: readonly string[]): Goal {
  return {
    what: "a restart after writes that follow a torn append (more seeds)",
    reachedBy: ({ control }) => control.hosts.some(({ disk }) => disk.losses.afterTornAppend > 0),
    applies: ({ hosts }) =>
      hosts.some(
        ({ root, disk }) => !provided.includes(root.name) && disk.losses.count > 0 && disk.fileSystem.hasAppended,
      ),
  };
}
