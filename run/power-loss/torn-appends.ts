/**
 * Tells whether a run has tested the recovery from a torn append. Only a power loss between an append and its sync can
 * tear it, so a short campaign may have many power losses and no torn append.
 */
import type { Scenario } from "../scenario.ts";

/** A value for `unless` in a scenario's `leftOut`. The entry counts as tested in a run with a torn append. */
export const TORN_APPENDS = "torn-appends";

/** Returns the entry under `untested:`. It does not apply to the hosts in `provided`, which run Seedbed's servers. */
export function untornAppends(provided: readonly string[]): NonNullable<Scenario["leftOut"]>[number] {
  return {
    what: "the recovery from an append that a power loss has torn (more seeds)",
    unless: TORN_APPENDS,
    applies: ({ hosts }) =>
      hosts.some(
        ({ root, disk }) => !provided.includes(root.name) && disk.losses.count > 0 && disk.fileSystem.hasAppended,
      ),
  };
}
