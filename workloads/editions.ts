/**
 * One record for each `edition` of a workload's definition. Each inherits from the one before, and other code asks for
 * a field, never for the name of an edition. A default or check that could fail a working test belongs to the next one.
 */
import type { CallChecks } from "../run/calls/call-log.ts";
import type { Behaviour, Behaviours } from "../sim/behaviours.ts";

export type Edition = CallChecks & {
  /** A stored repro without this behaviour keeps its run when its test moves to this edition. */
  readonly requires: Behaviour | null;
  /** The values of the fields that a definition leaves open. */
  readonly defaults: { readonly stress?: true; readonly hasProductionLimits?: true };
  /** Most runs are small, some have no faults, and each class of runs gets a share of the campaign's events. */
  readonly hasRunClasses: boolean;
  /** A run that the checker cannot decide may pass if enough smaller runs near it hold. */
  readonly allowsUndecided: boolean;
  /** Plans also have the conditions "late-messages" and "minority-failover". */
  readonly hasLateConditions: boolean;
  /** `replicas` fails replicas that agree only because every update is lost. */
  readonly findsLostUpdates: boolean;
  /** A `state(...args)` is compared even if it yields nothing on any host. */
  readonly comparesForwardedState: boolean;
  /** `election` requires the `token()` of the final leader to work. */
  readonly checksLeaderToken: boolean;
  /** The overlapping file calls of guests take effect in any order. */
  readonly reordersFileCalls: boolean;
  /** Generated values have different lengths. */
  readonly variesLengths: boolean;
  /** In some runs, a participant is loaded only when its first call arrives. */
  readonly startsOnDemand: boolean;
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

/** The oldest is first. */
export const EDITIONS: { readonly [name: string]: Edition } = {
  "0.8": EDITION_08,
  "0.9": EDITION_09,
  "0.10": EDITION_010,
};

export const NEWEST_EDITION: string = Object.keys(EDITIONS).at(-1)!;

type Named = { readonly edition?: string | undefined };

/** The record of a definition. Given the behaviours of a run, it is the newest one up to that which the run supports. */
export function editionOf({ edition = "" }: Named, behaviours?: Behaviours): Edition {
  const upToOwn = Object.values(EDITIONS).slice(0, Object.keys(EDITIONS).indexOf(edition) + 1);
  return upToOwn.findLast(({ requires }) => requires === null || (behaviours?.[requires] ?? true)) ?? NO_EDITION;
}

/** The definition with its edition's value in each field that it leaves open. */
export function withEditionDefaults<T extends Named>(definition: T): T {
  const open = Object.entries(editionOf(definition).defaults).filter(
    ([name]) => Reflect.get(definition, name) === undefined,
  );
  return { ...definition, ...Object.fromEntries(open) };
}
