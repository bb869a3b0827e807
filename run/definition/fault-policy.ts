/** The field `faults` of a scenario: what its system must survive, and how plans are drawn for it. */
import type { Condition } from "../../nemesis/draw/fitted/conditions.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import type { GenerateOptions } from "../../nemesis/draw/stage.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";
import type { Spared } from "../../nemesis/reach.ts";
import type { Timing } from "../../nemesis/draw/timing.ts";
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
   * Those of the scenario's `targets` that match only clients, such as the holder of a lock. With `timing: "auto"`,
   * half of the clients' faults go to them.
   */
  readonly clientTargets?: readonly string[];
  /** Nodes or clients that faults never target: `["db"]`, or for some kinds only, `{ db: ["kill", "power-loss"] }`. */
  readonly spared?: Spared;
  /** How many nodes may suffer permanent disk damage in a run. Default: 0. */
  readonly lastingHarmMax?: (settings: Settings<S>) => number;
  /**
   * Undetectable fault kinds after which the system keeps the node out of quorums by itself, for example by not voting
   * with an empty disk. Seedbed does not quarantine the node for these.
   */
  readonly selfQuarantined?: readonly FaultKind[];
  /** A host with permanent damage may refuse to work by throwing an uncaught error. Default: false. */
  readonly mayRefuseDamage?: boolean;
  /**
   * The disk operations, message types, marks and states that can trigger faults in generated plans. Default: common
   * disk operations. See docs/simulation/plan.md#triggers.
   */
  readonly points?: GenerateOptions["points"];
  /** Whether generated plans that kill nodes also kill clients, for up to 200 ms. Default: false. */
  readonly killsClients?: boolean;
  /** Scales the number of generated faults: 1000 is the default, and 2000 doubles it. */
  readonly intensityPerMille?: number;
  /** Chains of faults that generated plans may have in addition (docs/simulation/nemesis.md). Default: none. */
  readonly episodes?: (settings: Settings<S>) => FaultChains;
  /** Fits the durations of faults to the timeouts of the programs. Default: 10 ms to a few seconds. */
  readonly timing?: (settings: Settings<S>) => Timing;
  /** With `timing: "auto"`: what some plans get besides their sequence (docs/simulation/nemesis.md). Default: none. */
  readonly conditions?: readonly Condition[];
  /**
   * Most plans repeat one theme of faults throughout (docs/simulation/nemesis.md). It adds the settings `storm`,
   * `hasNoise` and `hasLostReplies`. Default: false.
   */
  readonly storms?: boolean;
  /** Returns the fields that are different in a run with these settings, such as the kinds that a feature survives. */
  readonly variant?: (settings: Settings<S>) => FaultVariant<S>;
  /** Set by `scenario()` in the place of `timing: "auto"`. A `timing` function takes precedence. */
  readonly learnsTiming?: boolean;
  /** Set by ready workloads: the kinds that the user has not named. No warning says that these cannot be tested. */
  readonly impliedKinds?: Readonly<Record<"nodes" | "clients", readonly FaultKind[]>>;
  /** Set by ready workloads: plans also call the programs' `actions`. */
  readonly hasActions?: boolean;
  /** Set by ready workloads with an edition: each class of runs gets a fixed share of a campaign's events. */
  readonly hasShares?: boolean;
  /** Set by `compose`: the kinds that any part names. A warning lists those that the composition lacks. */
  readonly kindsOfParts?: Readonly<Record<"nodes" | "clients", readonly FaultKind[]>>;
  /** Set by `learnTiming`. */
  readonly profile?: Profile;
};

export type FaultVariant<S extends SettingsSpec = SettingsSpec> = Partial<
  Pick<FaultPolicy<S>, "kinds" | "points" | "killsClients" | "intensityPerMille" | "episodes" | "timing">
>;

/** The policy of a run with these settings. */
export function policyOf(faults: FaultPolicy, settings: Settings): FaultPolicy {
  return { ...faults, ...faults.variant?.(settings) };
}

/** The kinds that the author of a test has asked for. */
export function namedKindsOf(faults: FaultPolicy, role: "nodes" | "clients"): FaultKind[] {
  const own = role === "nodes" ? faults.kinds : (faults.clientKinds ?? []);
  const all = new Set([...own, ...(faults.kindsOfParts?.[role] ?? [])]);
  return [...all].filter((kind) => !faults.impliedKinds?.[role].includes(kind));
}

/** `faults` as `scenario()` takes it. */
export type FaultsDefinition<S extends SettingsSpec = SettingsSpec> = Omit<FaultPolicy<S>, "timing"> & {
  /** "auto" learns the timing from a run without faults (docs/simulation/nemesis.md). A function declares it. */
  readonly timing?: FaultPolicy<S>["timing"] | "auto";
};

/** A program may back off for about as long as an outage has lasted, and the longest one lasts 90 s. */
const RECOVERY_US = 120_000_000;

type Timed = {
  readonly faults: FaultsDefinition;
  readonly nodeNames?: readonly string[];
  readonly settings?: SettingsSpec;
  readonly limits?: object;
};

type Untimed<T> = Omit<T, "faults"> & { readonly faults: FaultPolicy };

/** Replaces `timing: "auto"`, and sets the defaults that come with it. Any other definition is returned as it is. */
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

/** Named nodes usually have roles of their own, so a majority of them is not expected to work alone. */
export function withHealing<T extends Timed>(definition: T): T {
  const healing = { kind: "choice", of: ["all"], others: ["core"], about: "all nodes run after the chaos phase" };
  return definition.nodeNames === undefined
    ? definition
    : { ...definition, settings: { healing, ...definition.settings } };
}
