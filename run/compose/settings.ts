/**
 * Merges the settings of a composition: each part's own settings, and for each common setting the values that all parts
 * allow.
 */
import { showValue, suggestion } from "../../nemesis/issue.ts";
import { isGiven } from "../definition/optional-parts.ts";
import { COMMON_SETTINGS, canDraw, type Setting, type SettingsSpec, type SettingValue } from "../settings.ts";
import type { Part } from "./part.ts";

/** Merges the settings of all parts. `overrides` replace what the parts declare. */
export function composeSettings(
  parts: readonly Part[],
  overrides: SettingsSpec,
  refuse: (what: string) => never,
): SettingsSpec {
  const spec: { [name: string]: Setting } = {};
  for (const [name, usual] of Object.entries<Setting>(COMMON_SETTINGS)) {
    if (Object.hasOwn(overrides, name)) continue;
    if (name === "clients" && !parts.some(({ scenario }) => isGiven(scenario.client))) continue;
    const [first = usual, ...others] = parts.flatMap(({ scenario }) => scenario.settings?.[name] ?? []);
    const shared = others.reduce<Setting | null>((a, b) => a && intersect(a, b), first);
    if (shared === null)
      refuse(`the parts allow no common value of ${name}. Declare it in the composition's settings.`);
    spec[name] = name === "clients" ? multiplied(shared, parts.length) : shared;
  }
  Object.assign(spec, ...parts.map((part) => part.settingsSpec()));
  const stray = Object.keys(overrides).find((name) => name.includes(".") && !Object.hasOwn(spec, name));
  if (stray !== undefined)
    refuse(`no part has the setting ${showValue(stray)}. ${suggestion(stray, Object.keys(spec), "Settings")}`);
  return { ...spec, ...overrides };
}

function intersect(a: Setting, b: Setting): Setting | null {
  if (a.kind === "integer" && b.kind === "integer") {
    const min = Math.max(a.min, b.min);
    const max = Math.min(a.max, b.max);
    return min <= max ? { ...a, min, max } : null;
  }
  if (a.kind === "integer") return intersect(b, a);
  const of = valuesOf(a).filter((value) =>
    b.kind === "integer" ? Number(value) >= b.min && Number(value) <= b.max : valuesOf(b).includes(value),
  );
  if (of.length === 0) return null;
  return of.length === valuesOf(a).length ? a : { kind: "choice", of, about: a.about };
}

function valuesOf(setting: Setting): readonly SettingValue[] {
  if (setting.kind === "choice") return setting.of;
  if (setting.kind === "integer")
    return Array.from({ length: setting.max - setting.min + 1 }, (_, i) => setting.min + i);
  return [true, false].filter((value) => canDraw(setting, value));
}

function multiplied(clients: Setting, partCount: number): Setting {
  const of = valuesOf(clients).map((count) => Number(count) * partCount);
  return { kind: "choice", of, about: "number of clients, dealt to the parts in turn" };
}
