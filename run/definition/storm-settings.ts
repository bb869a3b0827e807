/** The settings of a scenario with `faults.storms`. */
import type { Storm, Theme } from "../../nemesis/storms/storm.ts";
import { quoted, UsageError } from "../../runtime/errors.ts";
import type { Settings, SettingsSpec } from "../settings.ts";

const WEIGHTS: { readonly [name in Theme | "none"]: number } = {
  none: 2,
  chase: 5,
  blackouts: 4,
  restarts: 4,
  churn: 2,
  pauses: 2,
  failovers: 2,
};

export const STORM_SETTINGS: SettingsSpec = {
  storm: {
    kind: "choice",
    of: Object.entries(WEIGHTS).flatMap(([name, weight]) => Array<string>(weight).fill(name)),
    inOlderRepros: "none",
    about: "the theme that the faults repeat, if the scenario has the kinds and hosts for it",
  },
  hasNoise: {
    kind: "boolean",
    truePerMillion: 500_000,
    inOlderRepros: false,
    about: "in a storm, all links lose, duplicate and delay messages",
  },
  hasLostReplies: {
    kind: "boolean",
    truePerMillion: 400_000,
    inOlderRepros: false,
    about: "in a storm, one client at a time gets its replies late or never",
  },
};

export function stormOf({ storm, hasNoise, hasLostReplies }: Settings): { readonly storm?: Storm } {
  if (storm === "none") return {};
  if (!Object.hasOwn(WEIGHTS, String(storm)))
    throw new UsageError(`setting storm: expected one of ${Object.keys(WEIGHTS).join(", ")}, found ${quoted(storm)}.`);
  return { storm: { theme: storm as Theme, hasNoise: hasNoise === true, hasLostReplies: hasLostReplies === true } };
}
