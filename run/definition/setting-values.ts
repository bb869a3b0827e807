/** The values that a seed can draw for a setting. */
import type { Setting, SettingsSpec, SettingValue } from "../settings.ts";

/** Returns true if some seed draws this value. */
export function canDraw(setting: Setting, value: SettingValue): boolean {
  if (setting.kind === "integer") return Number(value) >= setting.min && Number(value) <= setting.max;
  return setting.kind === "choice" ? setting.of.includes(value) : setting.truePerMillion !== (value ? 0 : 1_000_000);
}

/** Returns the settings with `isCovered`, each with the values that a seed can draw. */
export function coveredSettings({
  settings = {},
}: {
  readonly settings?: SettingsSpec;
}): { name: string; values: SettingValue[] }[] {
  return Object.entries(settings).flatMap(([name, setting]) => {
    if (setting.kind === "integer" || setting.isCovered !== true) return [];
    if (setting.kind === "choice") return { name, values: [...new Set(setting.of)] };
    return { name, values: [false, true].filter((value) => canDraw(setting, value)) };
  });
}
