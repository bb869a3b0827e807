/**
 * A test without an edition does not say which of its writes may block, as `take` does at an empty queue. Before such a
 * write fails a run, the same input is executed without its faults, to see whether the write blocks there too.
 */
import type { Extension } from "../extension.ts";
import { type Confirm, UNCHECKED } from "../reruns.ts";
import type { Settings } from "../settings.ts";
import { chaosEndUs } from "../timeline.ts";
import { withoutFaults } from "../without-faults.ts";
import { callLogOf } from "./call-log.ts";
import type { WaitOptions } from "./last-writes.ts";

export function usualWaits(): Extension {
  return { confirm };
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  const first = await simulate(scenario, input, options);
  if (first.run === null) return first;
  const { boots, unanswered } = callLogOf(first.run.control)!; // every run has a call log
  const lenient = boots.filter(({ rules }) => !rules.checksCalls);
  const { workload = [], ...resolved } = first.outcome.result.input;
  const timeoutUs = Math.max(0, ...lenient.map(({ rules }) => rules.timeoutUs));
  const untilUs = chaosEndUs(resolved.settings as Settings) + 2 * timeoutUs;
  const waitsIn = async (operations: typeof workload, f: string): Promise<boolean> => {
    const calm = withoutFaults({ ...resolved, workload: operations }, { keepsHealing: true, keepsScript: true });
    const { run } = await simulate({ ...scenario, checks: [] }, calm, { untilUs, ...UNCHECKED });
    return run !== null && callLogOf(run.control)!.hasWaited(f);
  };
  const waits: string[] = [];
  for (const f of unanswered.filter((name) => lenient.some(({ writes }) => writes.has(name)))) {
    // Also try the write alone, because other operations may happen to unblock it. In a composition, its name has a
    // prefix.
    const own = workload.filter((operation) => operation.f === f || operation.f.endsWith(`/${f}`));
    // Let one participant make these calls sequentially, so that contention between them is not mistaken for blocking.
    const alone = own.map((each) => ({ ...each, process: own[0]!.process, isShared: false, isConcurrent: false }));
    if ((await waitsIn(alone, f)) || (await waitsIn(workload, f))) waits.push(f);
  }
  return waits.length === 0 ? first : simulate<WaitOptions>(scenario, input, { ...options, usualWaits: waits });
};
