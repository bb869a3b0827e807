/**
 * Defines run classes: named groups of settings, such as those of a small or a long run. Each run draws one class, so
 * that a campaign spends a fixed share of its simulated events on each (run/fitted/classes.ts).
 */
import type { SettingValue } from "../settings.ts";

/** One class of runs. In a scenario's list of classes, the first one is the usual run, to which costs are relative. */
export type RunClass = {
  /** The name of the class, such as "small". A composition merges its parts' classes by this name. */
  readonly name: string;
  /**
   * The share of a campaign's simulated events that runs of this class should use, as a weight relative to the other
   * classes that are available to the scenario.
   */
  readonly share: number;
  /** Classes in the same group all give the group's total as their `share`. The available ones divide it equally. */
  readonly group?: string;
  /**
   * The inputs for estimating how many events a run of this class has. `size` is in percent of a usual run, and `load`
   * multiplies the number of operations. Default of `load`: 1, but for the classes of the largest `size`, the mean of
   * the settings that have `isLoad`.
   */
  readonly cost: { readonly size: number; readonly load?: number };
  /**
   * The class is drawn only if its runs have at most this fraction of a usual run's events. If that excludes every
   * class of a group, the group's share goes to the usual run.
   */
  readonly costMax?: number;
  /** If set, the chaos phase is several times as long as usual, or is extended for one fault condition. */
  readonly chaos?: "long" | "extended";
  /** The settings that the class fixes. The seed draws all others. */
  readonly settings: { readonly [name: string]: SettingValue };
};
