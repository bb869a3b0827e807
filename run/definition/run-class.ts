/** Classes of runs, among which a scenario divides the events of a campaign (run/fitted/classes.ts). */
import type { SettingValue } from "../settings.ts";

/** One row of a table of classes. The first row describes the usual run. */
export type RunClass = {
  /** The name by which the first runs of a campaign, and the parts of a composition, refer to the class. */
  readonly name: string;
  /**
   * The share of a campaign's events, relative to the other classes. If a test cannot have a class, the others gain in
   * proportion.
   */
  readonly share: number;
  /** Classes with the same group state one share, which those that the test can have divide equally. */
  readonly group?: string;
  /**
   * What predicts the events of a run: its size in percent of a usual run, and a factor for its operations. By default,
   * that factor is the mean of the settings with `isLoad` at the largest size, and otherwise 1.
   */
  readonly cost: { readonly size: number; readonly load?: number };
  /**
   * The class is drawn only if it costs at most this fraction of a usual run. If no class of its group does, the usual
   * runs get the share.
   */
  readonly costMax?: number;
  /** If set, the chaos phase is several times as long as usual, or is extended for one fault condition. */
  readonly chaos?: "long" | "extended";
  /** The settings that the class fixes. The seed draws all others. */
  readonly settings: { readonly [name: string]: SettingValue };
};
