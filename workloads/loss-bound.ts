/** Implements the option `durableAfterUs` of `replicas`: determines which edits a participant has had time to store. */
import { type Interval, without } from "../checkers/holders.ts";
import { type InjectedFault, injectedFaults } from "../nemesis/execute/injected.ts";
import { familyOf } from "../nemesis/kinds/registry.ts";
import type { ScenarioContext } from "../run/scenario.ts";
import type { Control } from "../sim/control.ts";
import { DEFAULT_DISK_OPTIONS } from "../sim/disk/options.ts";
import { mayAffect, withAftermath } from "./holder-watch.ts";
import type { Goal } from "../run/goals/goal.ts";

/** Reports durability as untested if a program writes to disk, but the test makes no claim of durability. */
export const NO_DURABILITY: Goal = {
  what: 'durability (durableAfterUs, or guarantee: "durable")',
  applies: ({ hosts }) => hosts.some(({ disk }) => disk.hasWritten),
};

/**
 * Returns the time up to which the edits that `host` acknowledged must be stored, because `boundUs` without a delaying
 * fault followed them.
 */
export function storedUntilUs(control: Control, context: ScenarioContext, host: string, boundUs: number): number {
  const calm = without({ startUs: 0, endUs: control.nowUs }, writeDelays(control, context, host));
  return (calm.findLast(({ startUs, endUs }) => endUs - startUs >= boundUs)?.endUs ?? 0) - boundUs;
}

/**
 * Returns the intervals in which a fault may have delayed the writes of `host`. Faults on other nodes count too, since
 * it may store its edits there.
 */
function writeDelays(control: Control, { nodes }: ScenarioContext, host: string): Interval[] {
  const isAlone = nodes.every((node) => node === host);
  let chain: Interval = { startUs: 0, endUs: -1 };
  const faults = injectedFaults(control).filter((fault) => mayAffect(fault, [host, ...nodes]));
  return faults.flatMap((fault) => {
    const { kind } = fault;
    if (isAlone && (familyOf(kind) === "network" || kind === "kill" || kind === "power-loss")) return [];
    if (isAlone && kind === "pause") return fault;
    // Merge consecutive faults, because backoffs and backlogs keep growing throughout them. The last slow disk
    // operation outlasts its fault.
    const startUs = fault.startUs <= chain.endUs ? chain.startUs : fault.startUs;
    const endUs = fault.endUs + (kind === "disk-slow" ? slowestUs(faults, fault) : 0);
    chain = { startUs, endUs: Math.max(chain.endUs, withAftermath({ ...fault, startUs, endUs }).endUs) };
    return chain;
  });
}

/**
 * Returns the longest time that a disk operation starting in `during` can take. The factors of overlapping faults
 * multiply.
 */
function slowestUs(faults: readonly InjectedFault[], during: Interval): number {
  let us = DEFAULT_DISK_OPTIONS.sync.tailMaxUs;
  for (const { planned, startUs, endUs } of faults)
    if (planned.kind === "disk-slow" && startUs <= during.endUs && endUs >= during.startUs)
      us = Math.max(us * planned.factor, planned.minUs ?? 0);
  return us;
}
