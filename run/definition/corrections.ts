/**
 * Identifies corrections: settings that exist only so that older repros replay unchanged. Each is true in any new run.
 */
import { isCorrectionName } from "../../sim/behaviours.ts";
import type { ResolvedInput } from "../result.ts";
import type { Setting, SettingsSpec } from "../settings.ts";

/**
 * True if the setting `name` exists only for compatibility with older repros. `setting` is the scenario's declaration
 * of it, if known. `name` may have the prefix of a composition's part.
 */
export function isCorrection(name: string, setting: Setting | undefined): boolean {
  const isAlike =
    setting?.kind === "boolean" && setting.truePerMillion === 1_000_000 && setting.inOlderRepros === false;
  return (setting === undefined || isAlike) && isCorrectionName(name.slice(name.lastIndexOf(".") + 1), isAlike);
}

/** Returns the settings of a run for display, without the compatibility settings that have their normal value, true. */
export function shownSettings(settings: ResolvedInput["settings"], spec: SettingsSpec = {}): ResolvedInput["settings"] {
  return Object.fromEntries(Object.entries(settings).filter(([name, is]) => !(is && isCorrection(name, spec[name]))));
}
