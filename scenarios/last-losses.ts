/**
 * Features that end a core system's run with one last data loss on a node, from which the system must recover by
 * itself.
 */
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

/** For each kind of data loss that a system recovers from, the share of runs (per million) that end with it. */
export type LossShares = { readonly [loss in Loss]?: number };

/**
 * Returns one Boolean setting for each kind of final data loss. Each requires `healing: all`, because with `healing:
 * core` the node might simply stay down.
 */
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

/**
 * Returns the combinations of settings that a campaign must cover (`covers`): each kind of loss in each mode. A mode is
 * a combination of settings that selects different code.
 */
export function lossesInModes(losses: readonly Loss[], modes: readonly Combination[]): Combination[] {
  return losses.flatMap((loss) => modes.map((mode) => ({ ...mode, [SETTING_NAMES[loss]]: [true] })));
}
