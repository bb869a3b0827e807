/**
 * Gives a replicated system early runs in which a recovery is interrupted, with a variant of the storm "restarts". A
 * scenario declares such chains with the names of its messages. Here the profile supplies them.
 */
import type { ScenarioExtension } from "../run/scenario-extension.ts";
import { type Definition, nodesOf } from "./definition.ts";
import type { RunSizes } from "./load.ts";

export function interruptedRecovery(definition: Definition<never>, { medium, full }: RunSizes): ScenarioExtension {
  if (nodesOf(definition).length < 2) return {};
  const about = 'in the storm "restarts", one node is away for long, and hosts crash only while it catches up';
  const settings = { hasInterruptedRecovery: [true], storm: ["restarts"], hasFaults: [true] };
  const quiet = { hasUnreliableNetwork: [false], hasBulk: [false], hasNoise: [false], hasLostReplies: [false] };
  return {
    settings: { hasInterruptedRecovery: { kind: "boolean", truePerMillion: 250_000, inOlderRepros: false, about } },
    // In a small run, the node misses too few writes to need a snapshot.
    goals: [{ settings, prefers: { ...quiet, runSize: [medium, full] }, fromRuns: [9, 16] }],
  };
}
