/** Decides, at the end of a run, which of its scenario's goals the run has reached. */
import { lacksOf } from "../definition/optional-parts.ts";
import type { Happened } from "../result.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";
import { settingsSpec } from "../settings.ts";
import type { Facts } from "../verdict/tested.ts";
import { byImportance, type Goal, goalsOf, hasSettings } from "./goal.ts";

export type ReportedGoal = Goal & { readonly what: string };

/** Returns the goals that `untested:` can name, the most important first. */
export function reportedGoals(scenario: Scenario): ReportedGoal[] {
  const all = byImportance([...goalsOf(scenario, settingsSpec(scenario)), ...leftOutGoals(scenario)]);
  // The parts of a composition may have the same goal.
  const isFirst = ({ what }: Goal, i: number): boolean => all.findIndex((other) => other.what === what) === i;
  return all.filter((goal, i): goal is ReportedGoal => goal.what !== undefined && isFirst(goal, i));
}

export function leftOutGoals(scenario: Scenario): Goal[] {
  return (scenario.leftOut ?? lacksOf(scenario)).map(({ unless, ...goal }) => ({
    ...goal,
    ...(unless !== undefined && { reachedBy: unless }),
  }));
}

export function unreachedGoals(run: Run, facts: Facts): Pick<Happened, "leftOut" | "limits" | "inapplicable"> {
  const goals = reportedGoals(run.scenario);
  const limits = [...run.control.world.properties.leftOut];
  if (goals.length + limits.length === 0) return {};
  const open = goals.filter((goal) => !isReached(goal, run, facts));
  const moot = open.filter(({ applies }) => applies?.(run.control) === false);
  return {
    leftOut: [...open.filter((goal) => !moot.includes(goal)).map(({ what }) => what), ...limits],
    ...(limits.length > 0 && { limits }),
    ...(moot.length > 0 && { inapplicable: moot.map(({ what }) => what) }),
  };
}

function isReached({ settings, reachedBy }: Goal, run: Run, facts: Facts): boolean {
  // A run without a verdict has not checked what its faults did.
  if (settings !== undefined && facts.verdict === "unknown") return false;
  if (reachedBy === undefined) return settings !== undefined && hasSettings(settings, run.context.settings);
  if (typeof reachedBy === "function") return reachedBy(run, facts);
  const { marks, sometimes } = run.control.world.properties;
  return (
    marks.has(reachedBy) ||
    sometimes.get(reachedBy) === true ||
    run.context.settings[reachedBy] === true ||
    (facts.counts[reachedBy] ?? 0) > 0 ||
    (run.watch.eventually ?? []).some(({ name, applies }) => name === reachedBy && applies?.()) ||
    hasChecked(facts, reachedBy)
  );
}

export function hasChecked({ verdicts }: Facts, property: string): boolean {
  return verdicts.some(({ name, verdict }) => name === property && verdict.operations > 0);
}
