/** The settings that exist only so that older repros keep their runs. Each is true in any new run. */
import { isCorrectionName } from "../../sim/behaviours.ts";
import type { ResolvedInput } from "../result.ts";
import type { Setting, SettingsSpec } from "../settings.ts";

/** `setting` is the scenario's declaration of that name, if it is known. A composition prefixes its parts' names. */
export function isCorrection(name: string, setting: Setting | undefined): boolean {
  const isAlike =
    setting?.kind === "boolean" && setting.truePerMillion === 1_000_000 && setting.inOlderRepros === false;
  return (setting === undefined || isAlike) && isCorrectionName(name.slice(name.lastIndexOf(".") + 1), isAlike);
}

/** The settings of a run without the corrections that are on. */
export function shownSettings(settings: ResolvedInput["settings"], spec: SettingsSpec = {}): ResolvedInput["settings"] {
  return Object.fromEntries(Object.entries(settings).filter(([name, is]) => !(is && isCorrection(name, spec[name]))));
}
