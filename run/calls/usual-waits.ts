/**
 * A test without an edition does not say which of its writes may wait, as `take` does at an empty queue. Before such a
 * write fails a run, the same input is executed without its faults, to see whether the write waits there too.
 */
import type { Settings } from "../settings.ts";
import type { Simulate } from "../stuck/usual-loops.ts";
import { chaosEndUs } from "../timeline.ts";
import { withoutFaults } from "../without-faults.ts";

export function ignoringUsualWaits(simulate: Simulate): Simulate {
  return async (scenario, input, options) => {
    const first = await simulate(scenario, input, options);
    const { boots = [], unanswered = [] } = first.calls ?? {};
    const lenient = boots.filter(({ rules }) => !rules.checksCalls);
    const { workload = [], ...resolved } = first.outcome.result.input;
    const timeoutUs = Math.max(0, ...lenient.map(({ rules }) => rules.timeoutUs));
    const untilUs = chaosEndUs(resolved.settings as Settings) + 2 * timeoutUs;
    const unchecked = { untilUs, hasMonitors: false, goesOnAfterMonitors: true, isValidating: false };
    const waitsIn = async (operations: typeof workload, f: string): Promise<boolean> => {
      const calm = withoutFaults({ ...resolved, workload: operations }, { keepsHealing: true, keepsScript: true });
      return (await simulate({ ...scenario, checks: [] }, calm, unchecked)).calls?.hasWaited(f) === true;
    };
    const usualWaits: string[] = [];
    for (const f of unanswered.filter((name) => lenient.some(({ writes }) => writes.has(name)))) {
      // Among the other operations, the write may never wait by chance. A composition prefixes its name.
      const own = workload.filter((operation) => operation.f === f || operation.f.endsWith(`/${f}`));
      // One participant makes these calls in turn, because to wait for each other would be only contention.
      const alone = own.map((each) => ({ ...each, process: own[0]!.process, isShared: false, isConcurrent: false }));
      if ((await waitsIn(alone, f)) || (await waitsIn(workload, f))) usualWaits.push(f);
    }
    return usualWaits.length === 0 ? first : simulate(scenario, input, { ...options, usualWaits });
  };
}
