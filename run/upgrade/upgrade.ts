/**
 * The extension for upgrade tests. At healing, it moves the remaining hosts to the new version. It does so only if a
 * fault has begun the upgrade, so that shrinking and explaining can tell whether a failure needs the upgrade.
 */
import type { Versions } from "../../nemesis/draw/rollout.ts";
import type { Control } from "../../sim/control.ts";
import { unknownVerdict } from "../checks.ts";
import type { Extension } from "../extension.ts";
import type { Run } from "../run.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";

/** How long a program may take to exit after SIGTERM, as under Docker. */
const GRACE_US = 10_000_000;
const POLL_US = 10_000;
const NOT_UPGRADED = 'no host was upgraded, so only the old version ran: the plan needs an "upgrade" fault';

export function upgrade(scenario: Scenario): Extension | null {
  const { upgrade } = scenario;
  if (upgrade === undefined) return null;
  return {
    oldProgram: (node, context) => (hasOldVersion(upgrade, node) ? upgrade.from(node, context) : undefined),
    phases: {
      async heal(run, endFaults) {
        if (!wasUpgraded(run)) return endFaults();
        // Install the new version before the faults end, so that a host that is down does not boot the old version
        // again.
        for (const machine of run.control.hosts) if (machine.installedVersion === "old") machine.install("new");
        await endFaults();
        await finishUpgrade(run.control, run.runUntil);
      },
    },
    findings: (run) =>
      wasUpgraded(run) ? {} : { untested: [unknownVerdict("upgraded", run.workload.history.length, NOT_UPGRADED)] },
  };
}

function wasUpgraded({ nemesis }: Run): boolean {
  return (nemesis.stats()["upgrade"]?.effective ?? 0) > 0;
}

function hasOldVersion(upgrade: Scenario["upgrade"], node: string): boolean {
  return upgrade !== undefined && (upgrade.nodes?.includes(node) ?? true);
}

/**
 * Returns the plan option that lists the nodes with an old version, and whether they may roll back. It is empty unless
 * the scenario is an upgrade test.
 */
export function versionsOf({ upgrade }: Scenario, context: ScenarioContext): { readonly versions?: Versions } {
  if (upgrade === undefined) return {};
  const nodes = context.nodes.filter((node) => hasOldVersion(upgrade, node));
  return { versions: { nodes, allowsRollbacks: upgrade.allowsRollbacks ?? false } };
}

/** Restarts the hosts that still run the old version. `runUntil` resolves to false if the run has ended. */
async function finishUpgrade(control: Control, runUntil: (timeUs: number) => Promise<boolean>): Promise<void> {
  const machines = control.hosts.filter(({ runningVersion }) => runningVersion === "old");
  for (const machine of machines) {
    machine.isHeldDown = true;
    machine.stop();
  }
  const endUs = control.nowUs + GRACE_US;
  while (control.nowUs < endUs && machines.some(({ state }) => state !== "down"))
    if (!(await runUntil(control.nowUs + POLL_US))) return;
  for (const machine of machines) {
    machine.end("kill", "did not end when it was asked");
    machine.isHeldDown = false;
    machine.boot(false);
  }
}
