/** Resolves everything that is decided before a live run starts: workload, settings, plan and operations. */
import { showValue, suggestion } from "../../nemesis/issue.ts";
import type { Plan } from "../../nemesis/plan.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { Random } from "../../sim/random.ts";
import { OPERATIONS_MAX } from "../definition/return-checks.ts";
import { guarded } from "../definition/checked-scenario.ts";
import { contextOf } from "../resolve.ts";
import type { PlannedOperation, Scenario } from "../scenario.ts";
import { COMMON_SETTINGS, resolveSettings, SettingError, type Settings } from "../settings.ts";
import { addressesOf } from "./network.ts";
import { drawLivePlan, parseLivePlan } from "./plan.ts";
import type { LiveContext, LiveFaultKind, LiveTarget } from "./target.ts";
import { NODES_MAX } from "./target-schema.ts";

const DURATION_US = 30_000_000;
const AFTER_PLAN_US = 2_000_000;
const RATE = 50;
const KINDS: readonly LiveFaultKind[] = ["partition", "loss", "kill", "pause"];

/** The common settings that only the simulator reads. */
export const SIMULATOR_SETTINGS: readonly string[] = Object.keys(COMMON_SETTINGS).filter(
  (name) => name !== "nodes" && name !== "clients",
);

export type LiveRequest = {
  readonly seed: string;
  readonly workload?: string | undefined;
  readonly settings: { readonly [name: string]: string };
  readonly durationUs?: number | undefined;
  readonly rate?: number | undefined;
  readonly kinds?: readonly LiveFaultKind[] | undefined;
  readonly plan?: { readonly json: unknown; readonly source: string } | undefined;
};

export type LiveInput = {
  readonly target: LiveTarget;
  readonly seed: string;
  readonly workload: string;
  /** The workload as a scenario, wrapped so that the results of its functions are validated. */
  readonly scenario: Scenario;
  readonly context: LiveContext;
  readonly durationUs: number;
  readonly rate: number;
  readonly plan: Plan;
  readonly operations: readonly PlannedOperation[];
};

/**
 * Resolves the workload, settings, plan and operations of a live run. Throws UsageError, SettingError, PlanError or
 * ScenarioError.
 */
export function resolveLiveInput(target: LiveTarget, request: LiveRequest): LiveInput {
  const names = Object.keys(target.workloads);
  const { seed, workload = names[0]!, rate = target.rate ?? RATE } = request;
  if (!names.includes(workload))
    throw new UsageError(
      `--workload: ${target.name} has no workload ${showValue(workload)}. ${suggestion(workload, names, "Workloads")}`,
    );
  const scenario = scenarioOf(target, workload);
  const drawn = contextOf(settingsOf(target, scenario, request), scenario);
  const { nodes } = drawn;
  const roles = Object.keys(target.roles ?? {});
  const given = request.plan && parseLivePlan(request.plan.json, request.plan.source, nodes, roles);
  const durationUs = request.durationUs ?? durationOf(given);
  const operationsMax = Math.ceil((rate * durationUs) / 1e6) + drawn.clients.length;
  if (operationsMax > OPERATIONS_MAX)
    throw new UsageError(
      `a run can have ${OPERATIONS_MAX} operations, not ${operationsMax}. Lower --rate or --duration.`,
    );
  const settings = { ...drawn.settings, chaosUs: durationUs } as Settings;
  const context: LiveContext = { ...drawn, settings, addresses: addressesOf(nodes), operationsMax };
  const kinds = request.kinds ?? target.faults ?? KINDS;
  const plan = given ?? drawLivePlan(new Random(seed, "plan"), target, { kinds, nodes, durationUs });
  const operations = scenario.operations(new Random(seed, "workload"), context);
  return { target, seed, workload, scenario, context, durationUs, rate, plan, operations };
}

function scenarioOf({ name, nodes, workloads }: LiveTarget, workload: string): Scenario {
  const { nodeNames: _simulated, ...own } = workloads[workload] as unknown as Scenario;
  return guarded({
    ...own,
    ...(typeof nodes === "object" ? { nodeNames: nodes } : {}),
    name: `${name}/${workload}`,
    node: () => () => {},
    faults: { kinds: [] },
  });
}

function settingsOf({ nodes = 3 }: LiveTarget, scenario: Scenario, { seed, settings }: LiveRequest): Settings {
  const simulated = Object.keys(settings).find((name) => SIMULATOR_SETTINGS.includes(name));
  if (simulated !== undefined) throw new SettingError(`${simulated} is a setting of the simulator, not of a live run.`);
  const count = typeof nodes === "number" ? nodes : nodes.length;
  const resolved = resolveSettings(scenario, seed, { nodes: count, ...settings });
  if (resolved.nodes > NODES_MAX) throw new SettingError(`a live run has at most ${NODES_MAX} nodes.`);
  return resolved;
}

function durationOf(plan: Plan | undefined): number {
  if (plan === undefined || plan.faults.length === 0) return DURATION_US;
  const endUs = plan.faults.reduce((last, { atUs = 0, forUs }) => Math.max(last, atUs + forUs), 0);
  return Math.ceil((endUs + AFTER_PLAN_US) / 1000) * 1000;
}
