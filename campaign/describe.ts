/** Describes a scenario without executing any of its events. */
import { withAddedKinds } from "../nemesis/added.ts";
import type { FaultKind } from "../nemesis/index.ts";
import type { DeclaredPoints } from "../nemesis/parse-plan.ts";
import type { Profile } from "../nemesis/draw/fitted/profile.ts";
import type { Spared } from "../nemesis/reach.ts";
import { BUILT_IN_TARGETS } from "../nemesis/execute/targets.ts";
import { learnTiming, run } from "../run/execute.ts";
import { boundsOf, contextOf, groupsOf, patternsOf } from "../run/resolve.ts";
import type { Scenario } from "../run/scenario.ts";
import { resolveSettings, type SettingsSpec, settingsSpec } from "../run/settings.ts";
import { partsOf, specificationFolder } from "../run/specification/specification-files.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { chaosEndsUs } from "./runs/given-plan.ts";
import { demandSimulated } from "../run/real-time.ts";
import { patternsFor } from "../run/scenario-extension.ts";
import { ScenarioError } from "../run/definition/scenario-error.ts";
import { kindWarnings } from "../run/untestable-faults.ts";
import { installGuards } from "../runtime/guards/guards.ts";

/** The host names in the scenario's largest run. Every run has at least the first `countMin` of these hosts. */
export type Hosts = { readonly names: readonly string[]; readonly countMin: number };

export type ScenarioDescription = {
  readonly name: string;
  readonly title: string;
  readonly default: boolean;
  readonly hosts: { readonly nodes: Hosts; readonly clients: Hosts };
  readonly groups: readonly string[];
  readonly targets: readonly string[];
  readonly settings: SettingsSpec;
  readonly faults: readonly FaultKind[];
  readonly clientFaults?: readonly FaultKind[];
  readonly spared?: Spared;
  /** The fault patterns that occur in the scenario's generated plans, in order of precedence. */
  readonly patterns: readonly string[];
  /** Messages about the fault kinds that the scenario cannot test, with the reasons. */
  readonly warnings: readonly string[];
  /** The timing profile that `timing: "auto"` has learned from a run without faults. */
  readonly profile?: Profile;
  /** The earliest and latest virtual time at which the chaos phase can end, or a single value if that time is fixed. */
  readonly chaosEndsUs: readonly number[];
  readonly triggers: DeclaredPoints;
  readonly checks: readonly string[];
  readonly monitors: readonly string[];
  /** The names of the conditions that must become true after healing. */
  readonly recovery: readonly string[];
  readonly specifications: readonly { readonly module: string; readonly folder: string }[];
};

/**
 * The seeds used to discover a scenario's monitors. Several are needed, because monitors can depend on the settings.
 */
const SEEDS = ["1", "2", "3", "4", "5", "6", "7", "8"];
/**
 * Number of plans generated to discover a scenario's fault patterns. It suffices for a pattern in one plan of forty.
 */
const PLANS = 200;

/** Returns a scenario's hosts, settings, faults and checks. Throws UsageError if the scenario cannot set up a run. */
export async function describeScenario(given: Scenario): Promise<ScenarioDescription> {
  demandSimulated(given, { "A list of hosts and faults": true });
  const scenario = await learnTiming(given);
  const { profile } = scenario.faults;
  const { monitors, recovery } = await watchedBy(scenario);
  const nodes = boundsOf(scenario, "nodes");
  const clients = boundsOf(scenario, "clients");
  const largest = contextOf(resolveSettings(scenario, "1", { nodes: nodes.at(-1), clients: clients.at(-1) }), scenario);
  const { kinds, clientKinds, spared } = withAddedKinds(scenario.faults, largest.nodes);
  return {
    name: scenario.name,
    title: scenario.title,
    default: scenario.default !== false,
    hosts: {
      nodes: { names: largest.nodes, countMin: nodes[0]! },
      clients: { names: largest.clients, countMin: clients[0]! },
    },
    groups: [...new Set(Object.values(groupsOf(scenario, largest)).flat())],
    targets: [...(scenario.targets ?? []), ...BUILT_IN_TARGETS],
    settings: settingsSpec(scenario),
    faults: kinds,
    ...(clientKinds && { clientFaults: clientKinds }),
    ...(spared && { spared }),
    patterns: drawnPatterns(scenario),
    warnings: kindWarnings(scenario, {}),
    ...(profile && { profile }),
    chaosEndsUs: chaosEndsUs(scenario),
    triggers: scenario.faults.points ?? {},
    checks: scenario.checks.map(({ name }) => name),
    monitors,
    recovery: [...(scenario.livenessOperations === undefined ? [] : ["liveness"]), ...recovery],
    specifications: partsOf(scenario).map((part) => ({ module: part.module, folder: specificationFolder(part) })),
  };
}

function drawnPatterns(scenario: Scenario): string[] {
  const removeGuards = installGuards();
  try {
    const drawn = new Set(Array.from({ length: PLANS }, (_, seed) => patternsOf(scenario, String(seed))).flat());
    return [...new Set(patternsFor(scenario).flatMap((pattern) => (drawn.has(pattern) ? pattern.name : [])))];
  } catch (error) {
    throw error instanceof ScenarioError
      ? new UsageError(`${scenario.name} cannot draw a plan: ${error.message}`)
      : error;
  } finally {
    removeGuards();
  }
}

/**
 * Returns the names of a scenario's monitors and recovery conditions. Only its `watch` function knows them, so runs are
 * set up as far as that call, and then abandoned.
 */
async function watchedBy(scenario: Scenario): Promise<Pick<ScenarioDescription, "monitors" | "recovery">> {
  const monitors = new Set(Object.keys(scenario.invariants ?? {}));
  const recovery = new Set<string>();
  for (const seed of SEEDS) {
    let isSetUp = false;
    const watch: Scenario["watch"] = (...args) => {
      const found = scenario.watch?.(...args) ?? {};
      for (const { name } of found.monitors ?? []) monitors.add(name);
      for (const { name } of [...(found.silently ?? []), ...(found.eventually ?? [])]) recovery.add(name);
      isSetUp = true;
      throw new Error("the run is abandoned");
    };
    const { properties } = await run({ ...scenario, watch }, { seed, workload: [] }, { isValidating: false });
    if (!isSetUp) throw new UsageError(`${scenario.name} cannot set up a run: ${properties[0]?.reason}`);
  }
  return { monitors: [...monitors], recovery: [...recovery] };
}
