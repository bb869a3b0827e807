/**
 * The extension for actions: functions of a program, such as a compaction, that a plan calls among its faults
 * (nemesis/kinds/action.ts). Healing waits for running actions, and the run's `tested` statistics count them.
 */
import { actionCalls, actionsOf, runningActions } from "../../nemesis/kinds/action.ts";
import type { CallRecord } from "../../run/clients/call-records.ts";
import type { Extension } from "../../run/extension.ts";
import type { Goal } from "../../run/goals/goal.ts";
import type { Run } from "../../run/run.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { ScenarioExtension } from "../../run/scenario-extension.ts";
import { ACTION_ROW } from "../../run/workload-names.ts";
import { ACTIONS } from "./pattern.ts";

const WAIT_US_MAX = 30_000_000;
const POLL_US = 50_000;

export const actions: ScenarioExtension = { patterns: [ACTIONS], hooks: { actions: hooksOf } };

export const NO_ACTIONS: Goal = {
  what: "actions (hasActions is true, but no program has any)",
  reachedBy: hasAnyAction,
};

function hooksOf({ faults }: Scenario): Extension {
  return {
    phases: faults.hasActions === true ? { heal } : {},
    callRecords: actionRecords,
    outcome(run, take) {
      const outcome = take();
      const missing = outcome.result.verdict === "failed" ? [] : missingActions(run);
      return missing.length === 0 ? outcome : { ...outcome, result: { ...outcome.result, missingActions: missing } };
    },
  };
}

async function heal(run: Run, endFaults: () => Promise<void>): Promise<void> {
  const { control, workload, warnings } = run;
  for (const host of control.hosts)
    for (const { actions, hasForeignActions } of host.offers) {
      if (hasForeignActions === true) continue;
      const names = Object.keys(actions ?? {});
      if (typeof actions === "function" || names.some((name) => !actionsOf(host).has(name)))
        warnings.add("actions must be an object of functions without required arguments: anything else is not called");
    }
  await endFaults();
  if (runningActions(control).length === 0) return;
  workload.assign([], { mustSucceed: false });
  const endUs = control.nowUs + WAIT_US_MAX;
  while (runningActions(control).length > 0 && control.nowUs < endUs)
    if (!(await run.runUntil(control.nowUs + POLL_US))) return;
  for (const { name } of runningActions(control))
    warnings.add(`the action ${name} had not ended ${WAIT_US_MAX / 1e6} s after the faults, so the checks went on`);
}

/** True if any program currently offers an action: a function that a fault plan may call. */
function hasAnyAction({ control }: Run): boolean {
  return control.hosts.some((host) => actionsOf(host).size > 0);
}

/** Returns the names of the actions that a stored plan called when it was recorded, but that no program offers now. */
function missingActions({ control, input }: Run): string[] {
  const stored = input.plan.faults.flatMap((fault) => (fault.kind === "action" && fault.struck ? fault.name : []));
  const isOffered = (name: string): boolean =>
    actionCalls(control).some((call) => call.name === name) || control.hosts.some((host) => actionsOf(host).has(name));
  return [...new Set(stored)].filter((name) => !isOffered(name));
}

function actionRecords({ control }: Run): CallRecord[] {
  return actionCalls(control).map(({ name, startUs, end = { endUs: control.nowUs, error: "it did not end" } }) => {
    const operation = { f: ACTION_ROW + name, value: null, process: 0, afterUs: 0 };
    const flags = { isOk: end.error === undefined, isThrown: false, isOfWorkload: false, hasResult: false };
    return { operation, called: operation.f, startUs, ...flags, ...end };
  });
}
