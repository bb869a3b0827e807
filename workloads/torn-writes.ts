/** Leads runs to the goal of a torn append, with a variant of the storm "blackouts" and a cold start at their end. */
import type { FaultPolicy } from "../run/definition/fault-policy.ts";
import { untornAppends } from "../run/power-loss/torn-appends.ts";
import type { ScenarioExtension } from "../run/scenario-extension.ts";
import type { RunSizes } from "./load.ts";

export function tornWrites(faults: FaultPolicy, provided: readonly string[], { medium }: RunSizes): ScenarioExtension {
  const { kinds, clientKinds = [], addedKinds = {} } = faults;
  if (![...kinds, ...clientKinds, ...Object.values(addedKinds).flatMap(Object.keys)].includes("power-loss")) return {};
  const about = 'in the storm "blackouts", the power fails again and again while a write waits for its sync';
  return {
    settings: { hasTornWrites: { kind: "boolean", truePerMillion: 250_000, inOlderRepros: false, about } },
    goals: [
      {
        ...untornAppends(provided),
        settings: { hasTornWrites: [true], storm: ["blackouts"], hasFaults: [true], hasUnreliableNetwork: [false] },
        prefers: { hasColdStart: [true], runSize: [medium], hasNoise: [false], hasLostReplies: [false] },
        fromRuns: [3, 10],
      },
    ],
  };
}
