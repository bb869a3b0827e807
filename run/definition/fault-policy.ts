/** The field `faults` of a scenario: what its system must survive, and how plans are drawn for it. */
import type { Condition } from "../../nemesis/draw/fitted/conditions.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import type { GenerateOptions } from "../../nemesis/draw/stage.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";
import type { AddedKinds, Spared } from "../../nemesis/reach.ts";
import type { Timing } from "../../nemesis/draw/timing.ts";
import type { ColdStarts } from "../cold-start/settings.ts";
import type { RunClass } from "./run-class.ts";
import type { Settings, SettingsSpec } from "../settings.ts";

/** The field `faults` of a scenario, from which plans are generated. docs/simulation/faults.md lists the kinds. */
export type FaultPolicy<S extends SettingsSpec = SettingsSpec> = {
  /** The fault kinds that the nodes must survive, in any combination. */
  readonly kinds: readonly FaultKind[];
  /**
   * The fault kinds that reach clients. Set it if the client is part of the system, as with a lock library or a device
   * that syncs. After a crash, `client` is called again with the same disk, and the open operation stays pending.
   * Default: none.
   */
  readonly clientKinds?: readonly FaultKind[];
  /**
   * The names among the scenario's `targets` that match only clients, such as the holder of a lock. With `timing:
   * "auto"`, half of the clients' faults go to these targets.
   */
  readonly clientTargets?: readonly string[];
  /** Nodes or clients that faults never target: `["db"]`, or for some kinds only, `{ db: ["kill", "power-loss"] }`. */
  readonly spared?: Spared;
  /** How many nodes may suffer permanent disk damage in a run. Default: 0. */
  readonly lastingHarmMax?: (settings: Settings<S>) => number;
  /**
   * The kinds of undetectable disk damage after which the system itself keeps the node out of quorums, for example by
   * not voting with an empty disk. Seedbed does not quarantine (silence) the node after these.
   */
  readonly selfQuarantined?: readonly FaultKind[];
  /** If true, a host with permanent disk damage may refuse to work by throwing an uncaught error. Default: false. */
  readonly mayRefuseDamage?: boolean;
  /**
   * The disk operations, message types, marks and states that can trigger faults in generated plans. Default: common
   * disk operations. See docs/simulation/plan.md#triggers.
   */
  readonly points?: GenerateOptions["points"];
  /** Whether generated plans that kill nodes also kill clients, for up to 200 ms. Default: false. */
  readonly killsClients?: boolean;
  /**
   * With the kind "kill-child": the share of the messages to child processes after which generated plans kill the
   * receiver. Default: 3% to 50%, depending on the seed.
   */
  readonly childKillsPerMillion?: number;
  /** Scales the number of generated faults: 1000 is the default, and 2000 doubles it. */
  readonly intensityPerMille?: number;
  /**
   * Returns the fault chains, such as a crash during recovery, that generated plans may add
   * (docs/simulation/nemesis.md). Default: none.
   */
  readonly episodes?: (settings: Settings<S>) => FaultChains;
  /**
   * Returns the timeouts of the programs, to which the durations of faults are fitted. Default: faults last from 10 ms
   * to a few seconds.
   */
  readonly timing?: (settings: Settings<S>) => Timing;
  /**
   * Adverse situations, such as slow storage, that some plans get in addition to their other faults. They require
   * `timing: "auto"` (docs/simulation/nemesis.md). Default: none.
   */
  readonly conditions?: readonly Condition[];
  /**
   * If true, most plans are storms, which repeat one combination of faults throughout the run
   * (docs/simulation/nemesis.md). It adds the settings `storm`, `hasNoise` and `hasLostReplies`. Default: false.
   */
  readonly storms?: boolean;
  /**
   * If set, some runs end with a restart of every host that may crash, after which the clients repeat their liveness
   * and final operations (docs/simulation/nemesis.md). It adds the settings `hasColdStart` and `endsSuddenly`. Default:
   * no such runs.
   */
  readonly coldStarts?: ColdStarts;
  /**
   * Returns the fields of this policy to override in a run with these settings, such as the fault kinds that a feature
   * survives.
   */
  readonly variant?: (settings: Settings<S>) => FaultVariant<S>;
  /**
   * @internal True if the timing is learned from a run without faults. `scenario()` sets it in place of `timing:
   * "auto"`. A `timing` function takes precedence.
   */
  readonly learnsTiming?: boolean;
  /**
   * @internal The fault kinds that a ready workload or an application enabled without the user naming them. Seedbed
   * does not warn if these cannot be tested.
   */
  readonly impliedKinds?: Readonly<Record<"nodes" | "clients", readonly FaultKind[]>>;
  /**
   * @internal For each host, the fault kinds that a ready workload or an application enables by default. A "learned"
   * kind is enabled only if a trial run shows a reason, such as a host that keeps its data across a restart.
   */
  readonly addedKinds?: AddedKinds;
  /** @internal The programs that a trial run restarts, to learn whether they keep data. Ready workloads set this. */
  readonly trials?: readonly RestartTrial[];
  /** Fault kinds that should be frequent: with `timing: "auto"`, most plans get additional faults of these kinds. */
  readonly favouredKinds?: readonly FaultKind[];
  /** @internal If true, plans also call the functions that programs export as `actions`. Set by ready workloads. */
  readonly hasActions?: boolean;
  /** The classes of runs, such as small or long runs, and how often each is drawn. */
  readonly classes?: readonly RunClass[];
  /**
   * @internal The fault kinds that any part of a composition names. A warning lists those that the composition lacks.
   * Set by `compose`.
   */
  readonly kindsOfParts?: Readonly<Record<"nodes" | "clients", readonly FaultKind[]>>;
  /** @internal The hosts that one part of a composition calls durable, and that another part keeps from crashing. */
  readonly uncrashed?: readonly string[];
  /** @internal The timers and messages that were learned from a run without faults. Set by `learnTiming`. */
  readonly profile?: Profile;
};

/** One of the user's programs, about which the test does not say whether it must keep its data. */
export type RestartTrial = {
  /** The nodes that run the program, or "clients". */
  readonly hosts: readonly string[];
  /** True if the test names the hosts that it kills, so that a doubtful trial does not make the campaign unknown. */
  readonly isAdvisory: boolean;
};

export type FaultVariant<S extends SettingsSpec = SettingsSpec> = Partial<
  Pick<FaultPolicy<S>, "kinds" | "points" | "killsClients" | "intensityPerMille" | "episodes" | "timing">
>;

/** Returns the fault policy of a run with these settings, with the overrides of `variant` applied. */
export function policyOf(faults: FaultPolicy, settings: Settings): FaultPolicy {
  return { ...faults, ...faults.variant?.(settings) };
}

/** Returns the fault kinds for nodes or clients that the test's author named explicitly. */
export function namedKindsOf(faults: FaultPolicy, role: "nodes" | "clients"): FaultKind[] {
  const own = role === "nodes" ? faults.kinds : (faults.clientKinds ?? []);
  const all = new Set([...own, ...(faults.kindsOfParts?.[role] ?? [])]);
  return [...all].filter((kind) => !faults.impliedKinds?.[role].includes(kind));
}

/** The type of the field `faults` in the argument of `scenario()`, which also accepts `timing: "auto"`. */
export type FaultsDefinition<S extends SettingsSpec = SettingsSpec> = Omit<FaultPolicy<S>, "timing"> & {
  /**
   * The programs' timeouts, to which faults are fitted. "auto" learns them from a run without faults
   * (docs/simulation/nemesis.md), and a function declares them.
   */
  readonly timing?: FaultPolicy<S>["timing"] | "auto";
};

/**
 * The default deadline for recovery with `timing: "auto"`. A program may back off for about as long as an outage has
 * lasted, and the longest outage lasts 90 s.
 */
const RECOVERY_US = 120_000_000;

type Timed = {
  readonly faults: FaultsDefinition;
  readonly nodeNames?: readonly string[];
  readonly settings?: SettingsSpec;
  readonly limits?: object;
};

type Untimed<T> = Omit<T, "faults"> & { readonly faults: FaultPolicy };

/**
 * Replaces `timing: "auto"` with `learnsTiming`, and sets longer default deadlines. Returns any other definition
 * unchanged.
 */
export function withAutoTiming<T extends Timed>(definition: T): Untimed<T> {
  const { timing, profile: _learned, ...faults } = definition.faults;
  if (timing !== "auto") return definition as Untimed<T>;
  const rest: Omit<T, "faults"> = definition;
  return {
    ...rest,
    faults: { ...faults, learnsTiming: true },
    limits: { livenessUsMax: RECOVERY_US, finalUsMax: RECOVERY_US, ...definition.limits },
  };
}

/**
 * For a scenario with `nodeNames`, makes all nodes run after healing by default. Named nodes usually have distinct
 * roles, so a majority of them is not expected to work alone.
 */
export function withHealing<T extends Timed>(definition: T): T {
  const healing = { kind: "choice", of: ["all"], others: ["core"], about: "all nodes run after the chaos phase" };
  return definition.nodeNames === undefined
    ? definition
    : { ...definition, settings: { healing, ...definition.settings } };
}
