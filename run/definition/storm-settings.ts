/** The settings of a scenario with `faults.storms`. */
import type { Storm, Theme } from "../../nemesis/draw/storms/storm.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { Setting, Settings, SettingsSpec } from "../settings.ts";

const WEIGHTS: { readonly [name in Theme | "none"]: number } = {
  none: 2,
  chase: 5,
  blackouts: 4,
  restarts: 4,
  churn: 2,
  pauses: 2,
  failovers: 2,
};

function themeSetting(weights: typeof WEIGHTS): Setting {
  return {
    kind: "choice",
    of: Object.entries(weights).flatMap(([name, weight]) => Array<string>(weight).fill(name)),
    inOlderRepros: "none",
    about: "the theme that the faults repeat, if the scenario has the kinds and hosts for it",
  };
}

/** A variant of the setting `storm` in which only one seed in three gets a storm of faults. */
export const FEW_STORMS: Setting = themeSetting({ ...WEIGHTS, none: 38 });
/**
 * The setting `storm` of the core systems' scenarios, in which one seed in four gets a storm of faults. A composition
 * does not inherit it.
 */
export const CORE_STORMS: Setting = themeSetting({ ...WEIGHTS, none: 57 });

export const STORM_SETTINGS: SettingsSpec = {
  storm: themeSetting(WEIGHTS),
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

/** The settings with which a ready workload selects a variant of a theme. */
const VARIANTS = ["hasTornWrites", "hasInterruptedRecovery", "hasCutOffReader"] as const satisfies (keyof Storm)[];

export function stormOf(settings: Settings): { readonly storm?: Storm } {
  const { storm } = settings;
  if (storm === "none") return {};
  if (!Object.hasOwn(WEIGHTS, String(storm)))
    throw new UsageError(`setting storm: expected one of ${Object.keys(WEIGHTS).join(", ")}, found ${quoted(storm)}.`);
  const variants = VARIANTS.filter((name) => isOnInAnyPart(settings, name));
  const layers = { hasNoise: settings["hasNoise"] === true, hasLostReplies: settings["hasLostReplies"] === true };
  return { storm: { theme: storm as Theme, ...layers, ...Object.fromEntries(variants.map((name) => [name, true])) } };
}

/** True if the setting is on. In a composition, whose parts share one storm, its name has the prefix of a part. */
export function isOnInAnyPart(settings: Settings, name: string): boolean {
  return Object.entries(settings).some(([key, value]) => value === true && key.endsWith(name));
}
