/** Reads and checks a scenario's field `machines`. */
import type { MachineLayout } from "../../runtime/guests/machines/machines.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";

/** Returns which hosts share each machine in this run, or null if the scenario turns machines off in this run. */
export function layoutOf({ machines = {} }: Scenario, context: ScenarioContext): MachineLayout | null {
  return typeof machines === "function" ? machines(context) : machines;
}

/**
 * Returns what is wrong with a scenario's `machines`, or null. A host such as "n5" may be listed even if only some runs
 * have that many nodes.
 */
export function problemWithLayout(layout: MachineLayout, nodeNames: readonly string[] | undefined): string | null {
  const isHost = (name: string): boolean =>
    nodeNames?.includes(name) || (nodeNames ? /^c[1-9]\d*$/ : /^[nc][1-9]\d*$/).test(name);
  const seen = new Set<string>();
  for (const [machine, hosts] of Object.entries(layout)) {
    if (!Array.isArray(hosts) || hosts.length === 0) return `the machine ${machine} needs a list of hosts`;
    if (!/^[a-z][a-z\d-]*$/.test(machine))
      return `${JSON.stringify(machine)} is no host name in lower case, such as m1`;
    if (isHost(machine) && !hosts.includes(machine)) return `the machine ${machine} has the name of a host elsewhere`;
    for (const host of hosts) {
      if (!isHost(host))
        return `the machine ${machine} lists ${JSON.stringify(host)}, which is no host of the scenario`;
      if (seen.has(host)) return `the host ${host} is listed twice`;
      seen.add(host);
    }
  }
  return null;
}
