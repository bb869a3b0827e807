/**
 * The extension for cold starts, in which hosts crash together after the final reads
 * (docs/simulation/nemesis.md#cold-starts). After each round of crashes, the clients read again. The system gets the
 * same phases and deadlines to recover as after the chaos phase.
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

/**
 * Injects the crashes of cold start number `count`, and boots the hosts again. Hosts whose fault lasts longer than
 * `COLD_US` stay down, provided that the system must work without them.
 */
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

/**
 * With `healing: core`, a minority of the nodes has stayed down since the chaos phase. If the scenario declares
 * `coldStarts.replicas`, this boots those of them that the plan restarts in cold start number `count`.
 */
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
  // With `readsFirst`, try the final reads at once. If they stall, repeat them after the liveness operations, because a
  // correct system may serve reads only after a write.
  if (run.scenario.faults.coldStarts?.readsFirst && run.shouldContinue && (await tryFinalReads(run))) return;
  if (run.shouldContinue) await awaitRecovery(run);
  if (run.shouldContinue) await finalReads();
}
