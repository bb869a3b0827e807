/** Names the programs that trials restart, and the fault that restarts them. Plans repeat it if a trial has failed. */
import { COLD_US } from "../../nemesis/draw/cold-starts.ts";
import { CLIENTS, type TrialFinding } from "../../nemesis/draw/fitted/profile.ts";
import type { Fault } from "../../nemesis/plan.ts";
import type { FaultPolicy, RestartTrial } from "../definition/fault-policy.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";
import { chaosEndUs } from "../timeline.ts";

/** Returns the trials of the programs about whose kills neither the test nor the command line has decided. */
export function openTrials({ trials = [], addedKinds }: FaultPolicy): RestartTrial[] {
  return trials.filter(({ hosts }) => hosts.every((role) => addedKinds?.[role]?.kill === "learned"));
}

/** Returns the findings in the policy's profile that still apply. A stored profile may be older than the test. */
export function findingsOf(policy: FaultPolicy): TrialFinding[] {
  const open = openTrials(policy).map(({ hosts }) => hosts.join());
  return (policy.profile?.trials ?? []).filter(({ hosts, kind }) => kind === "untested" || open.includes(hosts.join()));
}

/** Returns the hosts that have the given roles. A role is the name of a node, or `CLIENTS` for all client hosts. */
export function hostsOfRoles(roles: readonly string[], { nodes, clients }: ScenarioContext): string[] {
  const clientHosts = roles.includes(CLIENTS) ? clients.filter((host) => !nodes.includes(host)) : [];
  return [...nodes.filter((node) => roles.includes(node)), ...clientHosts];
}

/**
 * Returns the fault that restarts the hosts with these roles. If the workload can repeat its final reads, the restart
 * follows them, so that no write can repair a loss. Otherwise it ends the chaos phase.
 */
export function restartOf({ faults }: Scenario, roles: readonly string[], context: ScenarioContext): Fault {
  const fault = { kind: "kill", hosts: hostsOfRoles(roles, context), forUs: COLD_US } as const;
  return faults.coldStarts === undefined
    ? { ...fault, atUs: Math.max(0, chaosEndUs(context.settings) - COLD_US) }
    : { ...fault, when: { on: "clients", name: "final-reads", count: 1 } };
}
