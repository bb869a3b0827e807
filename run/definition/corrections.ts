/** The settings that exist only so that older repros keep their runs. Each is true in any new run. */
import type { ResolvedInput } from "../result.ts";
import { COMMON_SETTINGS, type Setting, type SettingsSpec } from "../settings.ts";

const COMMON = Object.entries(COMMON_SETTINGS).flatMap(([name, it]) => ("inOlderRepros" in it ? name : []));
const NAMES = [...COMMON, "acceptsInOrder", "checksLateAnswers"];

/** Maelstrom's `isStrict` needs its declaration, because a user's own setting may well have that name. */
export function isCorrection(name: string, setting: Setting | undefined): boolean {
  const own = name.slice(name.lastIndexOf(".") + 1);
  if (setting === undefined) return NAMES.includes(own);
  const isOn = setting.kind === "boolean" && setting.truePerMillion === 1_000_000 && setting.inOlderRepros === false;
  return isOn && [...NAMES, "isStrict"].includes(own);
}

/** The settings of a run without the corrections that are on. */
export function shownSettings(settings: ResolvedInput["settings"], spec: SettingsSpec = {}): ResolvedInput["settings"] {
  return Object.fromEntries(Object.entries(settings).filter(([name, is]) => !(is && isCorrection(name, spec[name]))));
}
