/**
 * The defaults and checks of each `edition` that a workload's definition can select. Each edition inherits from the
 * previous one. Other code tests a field, never the name of an edition. A new default or check that could fail a
 * working test belongs to the next edition.
 */
import type { CallChecks } from "../run/calls/call-log.ts";
import type { Behaviour, Behaviours } from "../sim/behaviours.ts";

export type Edition = CallChecks & {
  /**
   * The behaviour flag that a run needs for this edition to apply, or null. An older repro lacks the flag, so it
   * replays unchanged after its test moves to this edition.
   */
  readonly requires: Behaviour | null;
  /** The values of the fields that a definition leaves unset. */
  readonly defaults: { readonly stress?: true; readonly hasProductionLimits?: true };
  /**
   * If true, most runs are small, some have no faults, and each class of runs gets a share of the campaign's events.
   */
  readonly hasRunClasses: boolean;
  /** If true, a run that the checker cannot decide may pass if enough smaller variations of it pass. */
  readonly allowsUndecided: boolean;
  /** If true, plans may also use the fault conditions "late-messages" and "minority-failover". */
  readonly hasLateConditions: boolean;
  /** If true, the `replicas` workload fails a run whose replicas agree only because every update was lost. */
  readonly findsLostUpdates: boolean;
  /**
   * If true, an exported `state(...args)` function is compared across hosts even if it returns nothing on every host.
   */
  readonly comparesForwardedState: boolean;
  /** If true, the `election` workload requires that the final leader's `token()` does not throw. */
  readonly checksLeaderToken: boolean;
  /** If true, a guest's overlapping file calls take effect in any order. */
  readonly reordersFileCalls: boolean;
  /** If true, generated values have different lengths. */
  readonly variesLengths: boolean;
  /** If true, in some runs a participant is loaded only when its first call arrives. */
  readonly startsOnDemand: boolean;
  /** The value of the scenario's field `hasStrictServers`. */
  readonly hasStrictServers: boolean;
  /** If true, the default fault kinds include "clean-close". */
  readonly hasCleanCloses: boolean;
  /** If true, most plans get additional faults of the kinds that the definition names. */
  readonly favoursNamedKinds: boolean;
  /** If true, some short runs have no faults except very frequent loss and delay of messages. */
  readonly hasUnreliableRuns: boolean;
  /**
   * If true, guests can start child processes and threads, watch files and use Unix sockets, as in a scenario with
   * `machines`.
   */
  readonly hasProcesses: boolean;
};

const NO_EDITION: Edition = {
  requires: null,
  defaults: {},
  checksCalls: false,
  hasRunClasses: false,
  allowsUndecided: false,
  hasLateConditions: false,
  findsLostUpdates: false,
  comparesForwardedState: false,
  excusesNeedFacts: false,
  awaitsOpenCalls: false,
  errorIsNoResponse: false,
  checksLeaderToken: false,
  reordersFileCalls: false,
  variesLengths: false,
  blamesEarlyMistakes: false,
  startsOnDemand: false,
  hasStrictServers: false,
  hasCleanCloses: false,
  favoursNamedKinds: false,
  hasUnreliableRuns: false,
  hasProcesses: false,
};

const EDITION_08: Edition = {
  ...NO_EDITION,
  defaults: { stress: true, hasProductionLimits: true },
  checksCalls: true,
  hasRunClasses: true,
  allowsUndecided: true,
  hasLateConditions: true,
  findsLostUpdates: true,
  comparesForwardedState: true,
};

const EDITION_09: Edition = {
  ...EDITION_08,
  requires: "hasEdition09",
  excusesNeedFacts: true,
  awaitsOpenCalls: true,
  errorIsNoResponse: true,
  checksLeaderToken: true,
  reordersFileCalls: true,
  variesLengths: true,
};

const EDITION_010: Edition = {
  ...EDITION_09,
  requires: "hasEdition010",
  blamesEarlyMistakes: true,
  startsOnDemand: true,
};

const EDITION_011: Edition = {
  ...EDITION_010,
  requires: "hasEdition011",
  hasStrictServers: true,
  hasCleanCloses: true,
  favoursNamedKinds: true,
  hasUnreliableRuns: true,
  hasProcesses: true,
};

/** The editions by name, oldest first. */
export const EDITIONS: { readonly [name: string]: Edition } = {
  "0.8": EDITION_08,
  "0.9": EDITION_09,
  "0.10": EDITION_010,
  "0.11": EDITION_011,
};

export const NEWEST_EDITION: string = Object.keys(EDITIONS).at(-1)!;

type Named = { readonly edition?: string | undefined };

/**
 * Returns the edition that a definition selects. Given a run's `behaviours`, it falls back to the newest earlier
 * edition that the run supports.
 */
export function editionOf({ edition = "" }: Named, behaviours?: Behaviours): Edition {
  const upToOwn = Object.values(EDITIONS).slice(0, Object.keys(EDITIONS).indexOf(edition) + 1);
  return upToOwn.findLast(({ requires }) => requires === null || (behaviours?.[requires] ?? true)) ?? NO_EDITION;
}

/** Returns the definition with its edition's default in each unset field. */
export function withEditionDefaults<T extends Named>(definition: T): T {
  const open = Object.entries(editionOf(definition).defaults).filter(
    ([name]) => Reflect.get(definition, name) === undefined,
  );
  return { ...definition, ...Object.fromEntries(open) };
}
