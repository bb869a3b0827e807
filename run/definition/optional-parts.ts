/**
 * The placeholders that `scenario()` uses for an omitted `client` or `operations`. They carry a marker property, so
 * that they are recognized in a copy of the scenario, and by another copy of this module.
 */
import type { Client, Scenario, ScenarioDefinition } from "../scenario.ts";

export const MARK: { readonly isPlaceholder: true } = { isPlaceholder: true };

const NO_CLIENT: Scenario["client"] = Object.assign(
  (): Client => ({ invoke: async () => ({ type: "fail", error: "the scenario has no client" }) }),
  MARK,
);
const NO_OPERATIONS: Scenario["operations"] = Object.assign(() => [], MARK);

/**
 * Empty values of `node` and `faults`, for a scenario whose `service` executes all runs. The type `Scenario` requires
 * both fields.
 */
export const NO_SIMULATION: Pick<ScenarioDefinition, "node" | "faults"> = {
  node: () => () => {},
  faults: { kinds: [] },
};

/** True if `part` is a function that the scenario's author supplied, and not a placeholder. */
export function isGiven(part: unknown): boolean {
  return typeof part === "function" && !("isPlaceholder" in part);
}

/** True if the scenario is the result of `cluster()`, and the user has added no operations, script or checks. */
export function isBareCluster(scenario: Scenario): boolean {
  const { watch, script, operations, livenessOperations, checks = [], invariants } = scenario;
  if (isWatched({ invariants })) return false;
  return (
    watch !== undefined && ![watch, operations, livenessOperations].some(isGiven) && !script && checks.length === 0
  );
}

/** Fills in the optional fields of a scenario definition. A complete definition is returned as the same object. */
export function withDefaults(definition: ScenarioDefinition & Pick<Scenario, "faults">): Scenario {
  const { client = NO_CLIENT, operations = NO_OPERATIONS, checks = [], floors } = definition;
  // Plain JavaScript may give `disk` as an object instead of a function. The exported type cannot allow that, because
  // existing programs may call `disk`.
  const disk: unknown = definition.disk;
  const fixed = typeof disk === "object" ? { disk: () => disk } : null;
  const floor = floors && floors.operationsMin === undefined ? { floors: { ...floors, operationsMin: 1 } } : null;
  const isComplete =
    client === definition.client && operations === definition.operations && checks === definition.checks && !fixed;
  return (
    isComplete && !floor ? definition : { ...definition, client, operations, checks, ...fixed, ...floor }
  ) as Scenario;
}

type Parts = {
  readonly [Field in "client" | "operations" | "livenessOperations" | "finalOperations" | "watch"]?: unknown;
} & {
  readonly checks?: readonly unknown[] | undefined;
  readonly invariants?: object | undefined;
  readonly service?: { readonly realTime?: unknown } | undefined;
  readonly settings?: object | undefined;
  readonly faults: { readonly killsClients?: unknown; readonly clientKinds?: unknown };
};

/** True if the scenario has monitors or invariants, which can check a run even if it has no client operations. */
export function isWatched({ watch, invariants = {} }: Pick<Parts, "watch" | "invariants">): boolean {
  return watch !== undefined || Object.keys(invariants).length > 0;
}

/**
 * Returns `client` or `operations`, with the reason, if the scenario omits that field but needs it. Otherwise returns
 * null.
 */
export function missingPart(parts: Parts): { readonly field: "client" | "operations"; readonly why: string } | null {
  if (!isGiven(parts.client)) {
    const user = Object.entries({
      operations: isGiven(parts.operations),
      livenessOperations: isGiven(parts.livenessOperations),
      finalOperations: isGiven(parts.finalOperations),
      "settings.clients": "clients" in (parts.settings ?? {}),
      "faults.killsClients": parts.faults.killsClients === true,
      "faults.clientKinds": parts.faults.clientKinds !== undefined,
    }).find(([, isUsed]) => isUsed);
    if (user !== undefined) return { field: "client", why: `the scenario has ${user[0]}` };
  }
  if (isGiven(parts.operations) || isWatched(parts) || parts.service?.realTime !== undefined) return null;
  return { field: isGiven(parts.client) ? "operations" : "client", why: "there is no watch" };
}

/**
 * Returns the operation names of a ready workload, which are stored on its `client` function. Returns undefined for any
 * other scenario.
 */
export function readyOperations({ client }: Scenario): readonly string[] | undefined {
  return (client as { readonly operationNames?: readonly string[] }).operationNames;
}

/**
 * Returns the default of `leftOut`, the list of what a scenario does not test: storms and final reads, if the scenario
 * could use them but neither has nor disables them.
 */
export function lacksOf(scenario: Scenario): NonNullable<Scenario["leftOut"]> {
  const { faults, plan, script, service, operations, finalOperations, checks } = scenario;
  if (script !== undefined || service !== undefined) return [];
  const lacksStorms = faults.storms === undefined && plan === undefined && faults.kinds.length > 0;
  const lacksReads = isGiven(operations) && checks.length > 0 && !isGiven(finalOperations);
  return [
    ...(lacksStorms ? [{ what: "storms (faults.storms)" }] : []),
    ...(lacksReads ? [{ what: "final reads (finalOperations)" }] : []),
  ];
}
