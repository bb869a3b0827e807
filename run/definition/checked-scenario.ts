/**
 * Wraps the functions of a scenario. An exception becomes a ScenarioError that names the function, and return values
 * are validated (return-checks.ts). All code that executes a scenario calls it through these wrappers.
 */
import { isThenable, showValue } from "../../nemesis/issue.ts";
import { DEFAULT_DISK_OPTIONS } from "../../sim/disk/options.ts";
import { LINK_DEFAULT } from "../../sim/net/properties.ts";
import { STREAM_DEFAULT } from "../../sim/net/segment.ts";
import * as checks from "./return-checks.ts";
import type { Check, Eventually, FaultPolicy, RunEnd, Scenario, ScenarioContext, Watch } from "../scenario.ts";
import { requireEpisodes, requireTiming } from "./fault-return-checks.ts";
import { resourceBoundsSchema } from "./floors-schema.ts";
import { RESOURCES, type ResourceBounds } from "../leaks.ts";
import { isGiven } from "./optional-parts.ts";
import { ScenarioError } from "./scenario-error.ts";

/** Calls a function of the scenario. An exception becomes a ScenarioError that names the function as `part`. */
export function callScenario<T>(part: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    if (error instanceof ScenarioError) throw error;
    throw new ScenarioError(part, null, error);
  }
}

/**
 * Throws ScenarioError if `value` is a promise. A scenario's functions must be synchronous, because their callers do
 * not await them.
 */
function requireNow<R>(value: R, part: string): R {
  if (!isThenable(value)) return value;
  value.then(undefined, () => {});
  throw new ScenarioError(part, "expected a synchronous result, found a promise.");
}

/**
 * Wraps a function of the scenario, so that `check` validates its result and exceptions become ScenarioErrors. `part`
 * is the function's name in messages.
 */
function guard<A extends readonly unknown[], R>(
  part: string | ((...args: A) => string),
  call: (...args: A) => R,
  check: (value: R, part: string, args: A) => R = requireNow,
): (...args: A) => R {
  return (...args) => {
    const name = typeof part === "string" ? part : part(...args);
    return callScenario(name, () => check(call(...args), name, args));
  };
}

/** Returns a copy of the scenario whose functions validate their results, and throw ScenarioError on any error. */
export function guarded(scenario: Scenario): Scenario {
  const { node, upgrade, client, operations, watch, specification, checksLeaks } = scenario;
  return {
    ...scenario,
    node: guardedProgram("node", node),
    ...(upgrade && { upgrade: { ...upgrade, from: guardedProgram("upgrade.from", upgrade.from) } }),
    // Keep the properties of `client`: a ready workload stores the names of its operations on that function.
    client: isGiven(client) ? Object.assign(guard("client()", client, checks.requireClient), client) : client,
    operations: isGiven(operations)
      ? guard("operations()", operations, (list, part, [, { clients }]) =>
          checks.requireOperations(list, part, clients.length),
        )
      : operations,
    faults: guardedFaults(scenario.faults),
    checks: scenario.checks.map(guardedCheck),
    ...(watch === undefined
      ? {}
      : {
          watch: guard("watch()", watch, (value, part, [, context]) =>
            guardedWatch(checks.requireWatch(value, part, scenario.targets ?? []), context),
          ),
        }),
    ...(specification === undefined
      ? {}
      : {
          specification: { ...specification, config: guard("specification.config()", specification.config) },
        }),
    ...(typeof checksLeaks === "function" && { checksLeaks: guard("checksLeaks()", checksLeaks, requireBounds) }),
    ...guardedPlanning(scenario),
    ...guardedWorld(scenario),
  };
}

function requireBounds(bounds: ResourceBounds, part: string): ResourceBounds {
  if (resourceBoundsSchema.safeParse(requireNow(bounds, part)).success) return bounds;
  throw new ScenarioError(part, `expected counts of ${RESOURCES.join(", ")}, found ${showValue(bounds)}.`);
}

function guardedProgram(field: string, call: Scenario["node"]): Scenario["node"] {
  return guard(`${field}()`, call, (program, part) => {
    checks.requireFunction(program, part, `a program, which is a function of a host (${field}: () => program)`);
    return program;
  });
}

function guardedPlanning({ livenessOperations, finalOperations, plan }: Scenario): Partial<Scenario> {
  return {
    ...(livenessOperations === undefined
      ? {}
      : {
          livenessOperations: guard(
            (process) => `livenessOperations(${process})`,
            livenessOperations,
            (list, part, [, { clients }]) => checks.requireOperations(list, part, clients.length),
          ),
        }),
    ...(finalOperations === undefined
      ? {}
      : {
          finalOperations: guard("finalOperations()", finalOperations, (list, part, [{ clients }]) =>
            checks.requireOperations(list, part, clients.length),
          ),
        }),
    ...(plan === undefined ? {} : { plan: guard("plan()", plan) }),
  };
}

const NETWORK_FIELDS = { link: Object.keys(LINK_DEFAULT), stream: Object.keys(STREAM_DEFAULT), acceptsInOrder: null };
const DISK_FIELDS = Object.fromEntries(Object.keys(DEFAULT_DISK_OPTIONS).map((name) => [name, null]));

function guardedWorld({ network, disk, clocks, clockStart, groups }: Scenario): Partial<Scenario> {
  return {
    ...(network === undefined
      ? {}
      : {
          network: guard("network()", network, (options, part) => checks.requireOptions(options, part, NETWORK_FIELDS)),
        }),
    ...(disk === undefined
      ? {}
      : { disk: guard("disk()", disk, (options, part) => checks.requireOptions(options, part, DISK_FIELDS)) }),
    ...(clocks === undefined ? {} : { clocks: guard("clocks()", clocks, requireClocks) }),
    ...(clockStart === undefined ? {} : { clockStart: guard("clockStart()", clockStart, requireClockStart) }),
    ...(groups === undefined
      ? {}
      : {
          groups: guard("groups()", groups, (found, part, [{ nodes }]) => checks.requireGroups(found, part, nodes)),
        }),
  };
}

function requireClockStart<T extends object>(value: T, part: string): T {
  const start = checks.requireOptions<T>(value, part, { epochUs: null, bootUs: null });
  for (const [name, us] of Object.entries(start)) checks.requireCount(us, `${part}.${name}`);
  return value;
}

function requireClocks<T extends { readonly offsetUsMax: number }>(value: T, part: string): T {
  const { offsetUsMax } = checks.requireOptions<T>(value, part, { offsetUsMax: null });
  checks.requireCount(offsetUsMax, `${part}.offsetUsMax`);
  return value;
}

function guardedFaults(faults: FaultPolicy): FaultPolicy {
  const { lastingHarmMax, episodes, timing, variant } = faults;
  return {
    ...faults,
    ...(lastingHarmMax === undefined
      ? {}
      : { lastingHarmMax: guard("faults.lastingHarmMax()", lastingHarmMax, checks.requireCount) }),
    ...(episodes === undefined ? {} : { episodes: guard("faults.episodes()", episodes, requireEpisodes) }),
    ...(timing === undefined ? {} : { timing: guard("faults.timing()", timing, requireTiming) }),
    ...(variant === undefined ? {} : { variant: guard("faults.variant()", variant) }),
  };
}

function guardedCheck({ name, check, needsFinal, needsInsight }: Check): Check {
  return {
    name,
    ...(needsFinal !== undefined && { needsFinal }),
    ...(needsInsight && { needsInsight }),
    check: guard(`check ${JSON.stringify(name)}`, check, checks.requireVerdict),
  };
}

function guardedConditions(field: string, conditions: readonly Eventually[]): readonly Eventually[] {
  return conditions.map((claim) => ({
    name: claim.name,
    withinUs: claim.withinUs,
    withinUsMax: claim.withinUsMax ?? claim.withinUs,
    measuredUs: claim.measuredUs ?? 0,
    applies: guard(`${field} ${JSON.stringify(claim.name)}`, () => claim.applies?.() ?? true, Boolean),
    pending: guard(`${field} ${JSON.stringify(claim.name)}`, () => claim.pending(), checks.requirePending),
    mismatch: guard(`${field} ${JSON.stringify(claim.name)}`, () => claim.mismatch?.() ?? {}, checks.requireMismatch),
    lateReason: guard(
      `${field} ${JSON.stringify(claim.name)}`,
      () => claim.lateReason?.() ?? null,
      checks.requirePending,
    ),
  }));
}

function guardedWatch(watch: Watch, { nodes, clients }: ScenarioContext): Watch {
  const hosts = new Set([...nodes, ...clients]);
  const targets = Object.entries(watch.targets ?? {}).map(
    ([name, target]) =>
      [
        name,
        guard(`watch().targets.${name}()`, target, (found, part) => checks.requireHosts(found, part, hosts)),
      ] as const,
  );
  const states = Object.entries(watch.states ?? {}).map(
    ([kind, read]) => [kind, guard(`watch().states.${kind}()`, read, checks.requireTraits)] as const,
  );
  return {
    targets: Object.fromEntries(targets),
    states: Object.fromEntries(states),
    monitors: (watch.monitors ?? []).map((monitor) => ({
      name: monitor.name,
      verdict: guard(
        `monitor ${JSON.stringify(monitor.name)}`,
        (run: RunEnd) => monitor.verdict(run),
        checks.requireVerdict,
      ),
    })),
    eventually: guardedConditions("eventually", watch.eventually ?? []),
    silently: guardedConditions("silently", watch.silently ?? []),
    replicas: watch.replicas && checks.requireHosts(watch.replicas, "watch().replicas", new Set(nodes)),
    canRecover: guard(
      "watch().canRecover()",
      (core: readonly string[]) => watch.canRecover === undefined || watch.canRecover(core),
      checks.requireBoolean,
    ),
    counts: guard("watch().counts()", () => watch.counts?.() ?? {}, checks.requireCounts),
    sometimes: guard("watch().sometimes()", (run: RunEnd) => watch.sometimes?.(run) ?? {}, checks.requireBooleans),
    witness: guard(
      "watch().witness()",
      () => watch.witness?.(),
      (found) => found,
    ),
  };
}
