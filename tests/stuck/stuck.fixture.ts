/** A scenario in which the host `app` is killed once, and a client connects to it. */
import { validVerdict } from "../../run/checks.ts";
import type { RunInput, RunResult } from "../../run/result.ts";
import { type Scenario, type ScenarioDefinition, scenario } from "../../run/scenario.ts";
import { guestClient } from "../../runtime/guests/guest.ts";
import type { Program } from "../../sim/host.ts";
import { type WorkloadDefinition, workload } from "../../workloads/index.ts";

export const INPUT: RunInput = {
  seed: "1",
  settings: { healing: "all", clients: 1, chaosUs: 3_000_000 },
  plan: { format: 1, faults: [{ kind: "kill", hosts: ["app"], atUs: 1_000_000, forUs: 100_000 }] },
};

/** Undefined unless the property is violated. */
export function reasonOf({ properties }: RunResult, property: string): string | undefined {
  return properties.find(({ name, verdict }) => name === property && verdict === "invalid")?.reason;
}

export function stuckScenario(program: Program, more: Partial<ScenarioDefinition> = {}): Scenario {
  const connect = { process: 0, afterUs: 100_000, f: "read", value: null };
  return scenario({
    name: "stuck",
    title: "a server that gets stuck",
    nodeNames: ["app"],
    node: () => program,
    client: guestClient(new URL("./client.cjs", import.meta.url)),
    operations: () => Array.from({ length: 20 }, () => connect),
    livenessOperations: () => [connect],
    faults: { kinds: ["kill"] },
    checks: [{ name: "any", check: ({ history }) => validVerdict("any", history.length) }],
    ...more,
  });
}

export const CALM: RunInput = { seed: "1", settings: { chaosUs: 1_000_000 }, plan: { format: 1, faults: [] } };

/** One participant, by default immediates.cjs in this mode. */
export function immediatesScenario(MODE: string, participant?: WorkloadDefinition["participant"]): Scenario {
  return workload({
    stress: false,
    participant: participant ?? { file: new URL("./immediates.cjs", import.meta.url), env: { MODE } },
    participants: 1,
    writes: { use: () => [] },
  });
}
