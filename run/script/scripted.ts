/**
 * Defines scripted tests, which are async functions that spell out calls and faults. Each becomes an ordinary scenario.
 */
import { z } from "zod";
import { EVERY_KIND } from "../../nemesis/kinds/registry.ts";
import type { Host, Program } from "../../sim/host.ts";
import type { Invariants } from "../invariants/definition.ts";
import { boundsOf } from "../resolve.ts";
import { type Scenario, type ScenarioContext, type ScenarioDefinition, scenario } from "../scenario.ts";
import { resolveSettings, type Setting, type SettingsSpec, type SettingValue, settingsSpec } from "../settings.ts";
import type { Script } from "./script.ts";
import { MARK } from "../definition/optional-parts.ts";
import { rememberScript } from "../scenario-file.ts";

/** A scenario that carries the types of its nodes' handles: the values that their programs return to a script. */
export type Cluster<Handles> = Scenario & {
  /** Carries the types of the nodes' handles, for type inference only. It is never set. */
  readonly handles?: Handles;
};

/** Starts a node at each boot. What it returns or resolves to is the node's handle, through which a script calls it. */
export type StartNode<Handle> = (host: Host, context: ScenarioContext) => Handle;

/** The options of `scripted`. */
export type ScriptOptions = {
  /**
   * Fixed values of settings. The seed draws the others, with two exceptions: features (Boolean settings with
   * `requires`) are off, and `nodes` is the scenario's smallest choice of at least three, or else its largest.
   */
  readonly settings?: { readonly [name: string]: SettingValue };
  /** How long one step of the script may wait, in simulated microseconds. Default: 30 s. */
  readonly withinUs?: number;
  /**
   * If true, the scenario's workload and generated faults begin when the script ends. Faults that the script has left
   * active last until healing. Default: false.
   */
  readonly search?: boolean;
  /** Invariants to check after every event, in addition to those of the system (docs/guide/invariants.md). */
  readonly invariants?: Invariants;
};

/**
 * Returns a system for a script: `count` nodes n1, n2, … with the same program, or named nodes with one program each,
 * which may be a `guest`. With `search` they get partitions, loss, delays, pauses and crashes. Spread the result to
 * change any of its fields.
 *
 * @throws {TypeError} If there is no node, or a node's program is not a function.
 * @example
 * ```ts
 * import { cluster, scripted } from "seedbed";
 * import { productionOptions, startMembership } from "seedbed/membership";
 *
 * // The result of a node's program is its handle, which the script gets from `t.peek` and `t.on`.
 * const nodes = cluster(3, (host) => startMembership(host, productionOptions(["n1"])));
 *
 * export const joins = scripted("joins", nodes, async (t) => {
 *   await t.until("n3 knows all members", () => t.peek("n3")?.members().length === 3);
 * });
 * ```
 */
export function cluster<Handle>(count: number, start: StartNode<Handle>): Cluster<Record<string, Awaited<Handle>>>;
export function cluster<Handles>(
  nodes: { [Name in keyof Handles]: StartNode<Handles[Name]> },
): Cluster<{ [Name in keyof Handles]: Awaited<Handles[Name]> }>;
export function cluster(nodes: number | Record<string, StartNode<unknown>>, start?: StartNode<unknown>): Scenario {
  const numbered = (length: number) => Array.from({ length }, (_, i) => [`n${i + 1}`, start] as const);
  const programs = new Map(Number.isInteger(nodes) ? numbered(Number(nodes)) : Object.entries(nodes ?? {}));
  if (programs.size === 0 || [...programs.values()].some((each) => typeof each !== "function"))
    throw new TypeError("cluster(): expected cluster(3, (host) => …) or cluster({ name: (host) => … }).");
  return scenario({
    name: "cluster",
    title: [...programs.keys()].join(", "),
    nodeNames: [...programs.keys()],
    settings: {
      clients: { kind: "choice", of: [1], about: "the host of t.fetch" },
      healing: { kind: "choice", of: ["all"], about: "all nodes run after the chaos phase" },
    },
    node: (name, context) =>
      Object.assign((host: Host) => programs.get(name)!(host, context), { hasHandle: true }) as Program,
    client: () => ({ invoke: async () => ({ type: "fail", error: "a cluster has no operations: use t.on" }) }),
    faults: {
      kinds: ["partition", "loss", "delay", "pause", "kill", "power-loss"],
      clientKinds: [],
      // Allow permanent damage on every node, without quarantine, because the script decides what its nodes must
      // survive.
      lastingHarmMax: () => programs.size,
      selfQuarantined: EVERY_KIND,
    },
    watch: Object.assign(() => ({}), MARK),
  });
}

const argumentsSchema = z.object({
  system: z.looseObject({ node: z.function() }),
  script: z.function(),
  options: z.strictObject({
    settings: z.looseObject({}).optional(),
    withinUs: z.int().min(1).optional(),
    search: z.boolean().optional(),
    invariants: z.looseObject({}).optional(),
  }),
});

/**
 * Returns a scenario in which `script` replaces the workload and the generated faults of `system`. An error of the
 * script fails the property `script`. Afterwards all faults end, and the scenario's own conditions, final reads and
 * checks follow. If it has none, and the script never looks at a host, the run is unknown. Shrinking keeps all steps.
 * `name` has only lower-case letters, digits and hyphens, and does not begin with a hyphen. The types of handles are
 * inferred from a `cluster`. For the servers of a ready workload, write `scripted<Record<string, Handle>>(…)`.
 *
 * @throws {TypeError} If an argument is invalid, or `system` is itself a script or an application.
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { cluster, rpc, scripted } from "seedbed";
 *
 * const api = rpc<{ ping(): string }>(7000, ["ping"]);
 * const pair = cluster({
 *   server: (host) => api.serve(host, { ping: () => "pong" }),
 *   caller: (host) => api.client(host, "server"),
 * });
 *
 * export const reconnects = scripted("reconnects", pair, async (t) => {
 *   t.isolate("server");
 *   await assert.rejects(t.on("caller", (client) => client.ping()), { code: "unreachable" });
 *   t.heal();
 *   assert.equal(await t.on("caller", (client) => client.ping()), "pong");
 * });
 * ```
 */
export function scripted<Handles = Record<string, unknown>>(
  name: string,
  system: Cluster<Handles>,
  script: (t: Script<Handles>) => Promise<void>,
): Scenario;
export function scripted<Handles = Record<string, unknown>>(
  name: string,
  system: Cluster<Handles>,
  options: ScriptOptions,
  script: (t: Script<Handles>) => Promise<void>,
): Scenario;
export function scripted(name: string, system: Scenario, ...rest: unknown[]): Scenario {
  const [options, script] = (rest.length < 2 ? [{}, ...rest] : rest) as [ScriptOptions, () => Promise<void>];
  const [issue] = argumentsSchema.safeParse({ system, script, options }).error?.issues ?? [];
  if (issue)
    throw new TypeError(`scripted(name, system, options?, script): ${issue.path.join(".")}: ${issue.message}.`);
  if (system.script !== undefined || system.service !== undefined)
    throw new TypeError(`scripted(): ${system.name} is a script or an application. Build on cluster() instead.`);
  const { settings = {}, withinUs = 30_000_000, search = false, invariants } = options;
  const made = scenario({
    ...(search ? system : withoutSearch(system)),
    name,
    title: `a script on ${system.title}`,
    default: true,
    aimsFaults: false,
    ...(invariants && { invariants: { ...system.invariants, ...invariants } }),
    settings: { ...system.settings, ...fixedSettings(system, settings), scriptUs: SCRIPT_US },
    script: { play: script, withinUs, search },
  });
  return rememberScript(made);
}

const SCRIPT_US: Setting = { kind: "choice", of: [0], about: "how long the script took; each run records it" };

/**
 * Returns the system without its generated workload and faults. A script tests one specific case, so anything else that
 * it leaves untested is not reported.
 */
function withoutSearch({ operations: _, leftOut: __, faults, ...system }: Scenario): ScenarioDefinition {
  const { learnsTiming: _learns, conditions: _conditions, ...policy } = faults;
  return {
    watch: () => ({}),
    ...system,
    faults: policy,
    plan: () => ({ format: 1, faults: [] }),
    floors: { operationsMin: 1, writes: [] },
    optionalMonitors: true,
    acceptedGaps: ["crashes", "errors", "operations"],
  };
}

function fixedSettings(system: Scenario, given: Required<ScriptOptions>["settings"]): SettingsSpec {
  const counts = boundsOf(system, "nodes");
  const fixed = { nodes: counts.find((count) => count >= 3) ?? counts.at(-1)!, ...given };
  // Resolve as for a given plan, which turns drawn features off: one could leave a host idle that the script names.
  const values = resolveSettings(system, "script", fixed, "plan");
  const settings: Record<string, Setting> = {};
  for (const [name, it] of Object.entries(settingsSpec(system))) {
    const others = it.kind === "choice" ? [...it.of, ...(it.others ?? [])] : [];
    if (it.kind === "boolean" && (name in fixed || it.requires))
      settings[name] = { ...it, truePerMillion: values[name] ? 1_000_000 : 0 };
    else if (name in fixed) settings[name] = { kind: "choice", of: [values[name]!], others, about: it.about };
  }
  return settings;
}
