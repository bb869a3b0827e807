/**
 * Helpers that add features to a core system's main scenario, so that it covers everything that the system's
 * specialized scenarios do. A feature is a Boolean setting that requires certain values of other settings.
 */
import type { FaultChains } from "../nemesis/draw/chains.ts";
import { Part } from "../run/compose/part.ts";
import { CORE_STORMS } from "../run/definition/storm-settings.ts";
import { linkOf } from "../run/environment.ts";
import { mergeWatches } from "../run/merge-watches.ts";
import { type Scenario, type ScenarioContext, scenario } from "../run/scenario.ts";
import { COMMON_SETTINGS, type Setting, type Settings, type SettingsSpec } from "../run/settings.ts";

export type Feature = Extract<Setting, { readonly kind: "boolean" }>;

/**
 * The disk operations that can trigger a fault in the core systems. The default triggers wait for `append`, which these
 * systems never call, because they write at offsets.
 */
export const CORE_DISK_POINTS: readonly string[] = ["sync", "sync-done", "write", "write-done"];

/**
 * Defines a Boolean setting that is true in `truePerMillion` of the runs whose other settings can meet `requires`
 * (run/definition/features.ts).
 */
export function feature(truePerMillion: number, about: string, requires: Feature["requires"] = {}): Feature {
  return { kind: "boolean", truePerMillion, inOlderRepros: false, requires, about };
}

/**
 * A `healing` setting that heals all nodes by default. Only the feature from `outsiders` selects "core", which leaves a
 * minority down.
 */
export const HEALING_ALL = {
  kind: "choice",
  of: ["all"],
  others: ["core"],
  about: "all nodes are healed, unless hasOutsiders is set",
} as const;

export function outsiders(perMillion: number, requires: Feature["requires"] = {}): Feature {
  const about = "a minority stays down after healing, and the others must converge without it";
  return feature(perMillion, about, { ...requires, healing: ["core"] });
}

/**
 * Adds the feature `name`: a variant of the feature `of` in which a minority stays down after healing. By itself, `of`
 * heals all nodes.
 */
export function withOutsiders(main: Scenario, variant: { name: string; of: string; perMillion: number }): Scenario {
  const { name, of, perMillion } = variant;
  const { requires } = main.settings![of] as Feature;
  const setting = { ...outsiders(perMillion, { ...requires, [of]: [true] }), about: `${of}, but with healing: core` };
  return scenario({ ...main, settings: { [name]: setting, ...main.settings } });
}

/** Returns the same settings, without the requirement that a campaign draws each of their values. */
export function withoutCovering(settings: SettingsSpec = {}): SettingsSpec {
  const plain = (setting: Setting): Setting => ("isCovered" in setting ? { ...setting, isCovered: false } : setting);
  return Object.fromEntries(Object.entries(settings).map(([name, setting]) => [name, plain(setting)]));
}

/**
 * Returns the fault chains that outlast a system's timeouts: long partitions and, if a minority stays down after
 * healing, abandoned transfers. Each replaces most other faults of its run, so their shares are small.
 */
export function lastingChains(
  settings: Settings,
  transfers: readonly string[],
  cuts: Omit<NonNullable<FaultChains["longCuts"]>, "perMillion"> & { readonly perMillion?: number },
): FaultChains {
  const longCuts = { perMillion: 120_000, ...cuts };
  return settings.healing === "core" ? { longCuts, abandoned: { transfers, perMillion: 200_000 } } : { longCuts };
}

/**
 * Adds storms (plans that repeat one combination of faults) to a share of the seeds. It declares `chaosUs` to avoid
 * long runs, which the system's short timeouts make unnecessary.
 */
export function withStorms(main: Scenario): Scenario {
  const settings = { chaosUs: { ...COMMON_SETTINGS.chaosUs }, ...main.settings, storm: CORE_STORMS };
  return scenario({ ...main, settings, faults: { ...main.faults, storms: true } });
}

/**
 * Returns `main` with an added feature `name`. Runs with that feature use the programs, workload, faults and monitors
 * of `other`, whose settings get the given `prefix`. The checks, floors and limits stay those of `main`, so `other`
 * must satisfy them.
 */
export function withOtherProgram(
  main: Scenario,
  { name, setting, prefix, other }: { name: string; setting: Feature; prefix: string; other: Scenario },
): Scenario {
  const part = new Part(prefix, other, { index: 0, count: 1 });
  const isOther = (settings: Settings): boolean => settings[name] === true;
  const of = (context: ScenarioContext): readonly [Scenario, ScenarioContext] =>
    isOther(context.settings) ? [other, part.context(context)] : [main, context];
  const ask =
    <T>(question: (chosen: Scenario, own: ScenarioContext) => T) =>
    (context: ScenarioContext): T =>
      question(...of(context));
  const unused = Object.entries(main.settings ?? {}).flatMap(([key, it]) =>
    key in COMMON_SETTINGS ? [] : [[key, it.kind === "boolean" && it.requires !== undefined ? [false] : []]],
  );
  const requires = { ...Object.fromEntries(unused), latencyUs: [], chaosUs: [], ...setting.requires };
  const { kinds, points = {}, killsClients = false, intensityPerMille = 1000, episodes, timing } = other.faults;
  const otherFaults = {
    ...{ kinds, points, killsClients, intensityPerMille },
    episodes: (settings: Settings) => episodes?.(part.settings(settings)) ?? {},
    ...(timing && { timing: (settings: Settings) => timing(part.settings(settings)) }),
  };
  const noTargets = Object.fromEntries((main.targets ?? []).map((target) => [target, () => []]));
  return scenario({
    ...main,
    settings: { [name]: { ...setting, requires }, ...main.settings, ...part.settingsSpec() },
    node: (host, context) => ask((it, own) => it.node(host, own))(context),
    client: (host, context) => ask((it, own) => it.client(host, own))(context),
    operations: (random, context) => ask((it, own) => it.operations(random, own))(context),
    livenessOperations: (process, context, round) =>
      ask((it, own) => it.livenessOperations?.(process, own, round) ?? [])(context),
    finalOperations: ask((it, own) => it.finalOperations?.(own) ?? []),
    network: ask((it, own) => it.network?.(own) ?? { link: linkOf(own.settings) }),
    faults: {
      ...main.faults,
      variant: (settings) => (isOther(settings) ? otherFaults : (main.faults.variant?.(settings) ?? {})),
    },
    watch: (control, context, options) =>
      mergeWatches({ targets: noTargets }, ask((it, own) => it.watch?.(control, own, options))(context)),
  });
}

/** Returns a function that tells whether a run has the named feature. It is false if the scenario lacks that setting. */
export function has(name: string): (settings: { readonly [name: string]: unknown }) => boolean {
  return (settings) => settings[name] === true;
}
