/** Runs of the core that end with a loss of data, from which the system must recover without any help. */
import type { FaultChains } from "../nemesis/draw/chains.ts";
import { LOSSES, type Loss } from "../nemesis/draw/last-loss.ts";
import type { Combination, Settings, SettingsSpec } from "../run/settings.ts";
import { feature } from "./features.ts";

const SETTING_NAMES: { readonly [loss in Loss]: string } = {
  kill: "endsWithKill",
  "power-loss": "endsWithPowerLoss",
  "disk-rot": "endsWithDiskRot",
  "disk-rollback": "endsWithRollback",
  wipe: "endsWithWipe",
};

/** The share of the runs, per million, for each loss that a system recovers from. */
export type LossShares = { readonly [loss in Loss]?: number };

/** One feature for each loss. With `healing: core`, the node might only stay down. */
export function lossFeatures(shares: LossShares): SettingsSpec {
  const losses = LOSSES.filter((loss) => shares[loss] !== undefined);
  return Object.fromEntries(
    losses.map((loss) => {
      const others = losses.filter((other) => other !== loss).map((other) => [SETTING_NAMES[other], [false]]);
      const requires = { hasFaults: [true], healing: ["all"] };
      const about = `the last fault is a ${loss} of one node, after all others have ended`;
      return [SETTING_NAMES[loss], feature(shares[loss]!, about, { ...requires, ...Object.fromEntries(others) })];
    }),
  );
}

export function lastLoss(settings: Settings): FaultChains {
  const loss = LOSSES.find((each) => settings[SETTING_NAMES[each]] === true);
  return loss === undefined ? {} : { lastLoss: loss };
}

/** For `covers`: each loss in each mode, which is a combination of the settings that select other code. */
export function lossesInModes(losses: readonly Loss[], modes: readonly Combination[]): Combination[] {
  return losses.flatMap((loss) => modes.map((mode) => ({ ...mode, [SETTING_NAMES[loss]]: [true] })));
}
