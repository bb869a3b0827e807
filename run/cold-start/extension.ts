/**
 * The extension for the crashes that wait for the final reads (docs/simulation/nemesis.md#cold-starts). It
 * injects each round of such faults, and lets the clients read again. The system gets the same phases
 * and deadlines as after healing, so a round demands no more than a crash at the end of the chaos phase.
 */
import { COLD_US } from "../../nemesis/draw/cold-starts.ts";
import { isAfterReads } from "../../nemesis/execute/endings.ts";
import { hostsOf } from "../../nemesis/reach.ts";
import type { Extension } from "../extension.ts";
import { maySurviveWithout } from "../minority.ts";
import { awaitRecovery, silence, tryFinalReads } from "../phases.ts";
import { clientHostsOf } from "../resolve.ts";
import type { Run } from "../run.ts";

export function coldStarts(): Extension {
  return {
    phases: {
      async finalReads(run, finalReads) {
        await finalReads();
        const counts = run.input.plan.faults.filter(isAfterReads).map(({ when }) => when!.count);
        for (const count of [...new Set(counts)].sort((x, y) => x - y)) {
          if (run.shouldContinue) await restart(run, count);
          if (run.shouldContinue) await readAgain(run, finalReads);
        }
      },
    },
  };
}

/** Injects one round of faults. A fault that outlasts the others keeps its hosts down, if the system can do without. */
async function restart(run: Run, count: number): Promise<void> {
  const { control, context, nemesis, workload } = run;
  workload.assign([], { mustSucceed: false });
  run.coldStarts++;
  nemesis.injectAfterReads(count);
  await run.runUntil(control.nowUs + COLD_US);
  if (!run.shouldContinue) return;
  nemesis.healAfterReads(({ when, forUs }) => when?.count !== count || forUs <= COLD_US);
  releaseMinority(run, count);
  const isDown = (host: string): boolean => control.host(host).isHeldDown;
  const down = [...context.nodes, ...clientHostsOf(context)].filter(isDown);
  if (!maySurviveWithout(run, down)) nemesis.healAfterReads(() => true);
  for (const [place, host] of context.clients.entries()) if (isDown(host)) workload.setClient(place, null);
  run.stuck.healed();
  run.faultsEndUs = control.nowUs;
}

/** Boots the nodes that `healing: core` has kept down, if this round restarts them while another minority stays down. */
function releaseMinority(run: Run, count: number): void {
  const { control, input, keptDown, nemesis, scenario } = run;
  if (keptDown === null || scenario.faults.coldStarts?.replicas === undefined) return;
  const round = input.plan.faults.filter((fault) => isAfterReads(fault) && fault.when?.count === count);
  const restarted = round.flatMap((fault) => (fault.forUs <= COLD_US && hostsOf(fault)) || []);
  for (const host of keptDown.hosts ?? []) {
    if (!restarted.includes(host) || !control.host(host).isHeldDown) continue;
    nemesis.release(host);
    run.keptDown = { endUs: control.nowUs, ...run.keptDown! };
  }
}

async function readAgain(run: Run, finalReads: () => Promise<void>): Promise<void> {
  await silence(run);
  // A correct system may serve reads only after a write, so reads that stall are repeated after the liveness operations.
  if (run.scenario.faults.coldStarts?.readsFirst && run.shouldContinue && (await tryFinalReads(run))) return;
  if (run.shouldContinue) await awaitRecovery(run);
  if (run.shouldContinue) await finalReads();
}
