/**
 * Resolves features: Boolean settings that require certain values of other settings. A randomly enabled feature yields
 * to whatever the user has fixed, so adding a feature to a scenario breaks no `--set` and no `--plan`.
 */
import type { SettingsSpec, SettingValue } from "../settings.ts";

/**
 * What the caller supplied for a run besides settings. A stored input may violate the requirements of features, because
 * shrinking lowers its settings.
 */
export type Given = "nothing" | "plan" | "stored input";

type Requirement = readonly [setting: string, values: readonly SettingValue[]];

/**
 * Changes the drawn `settings` so that each feature (a Boolean setting with `requires`) that stays on has the values it
 * requires. Fixed features are handled first, then those that a goal has `chosen`, then the others in the order of
 * `spec`. Returns a message if fixed settings contradict each other, or else null.
 */
export function fitFeatures(
  settings: { [name: string]: SettingValue },
  spec: SettingsSpec,
  isFixed: (name: string) => boolean,
  given: Given,
  chosen: { readonly [name: string]: SettingValue } = {},
): string | null {
  const rankOf = (name: string): number => (isFixed(name) ? 2 : Number(name in chosen));
  const features = Object.entries(spec)
    .flatMap(([name, it]) =>
      it.kind === "boolean" && it.requires ? [[name, Object.entries(it.requires)] as const] : [],
    )
    .sort(([x], [y]) => rankOf(y) - rankOf(x));
  const settled = new Set(Object.keys(spec).filter(isFixed));
  const fitted: Requirement[][] = [];
  for (const [position, [name, own]] of features.entries()) {
    if (settings[name] !== true) continue;
    // A feature that requires this feature is a variant of it. Where their requirements conflict, the variant's win.
    const ofVariants = fitted.filter((earlier) => requiresFeature(earlier, name)).flat();
    const requires = own.filter((requirement) => !ofVariants.some((other) => contradicts(requirement, other)));
    const unmet = requires.filter(([other, values]) => !values.includes(settings[other]!));
    const conflicts = unmet.filter(([other]) => settled.has(other) || (other in chosen && !settled.has(name)));
    // Turn a randomly enabled feature off if it conflicts, or if a plan is given. That plan may name a host that the
    // feature leaves idle, or a fault that it does not survive.
    if (!settled.has(name) && (given !== "nothing" || conflicts.length > 0)) {
      settings[name] = false;
      continue;
    }
    const [other, values] = conflicts.find(([, values]) => values.length > 0) ?? [];
    // A conflict is not an error if a fixed feature later in the list requires this feature, because its requirements
    // override these.
    const hasLaterVariant = features
      .slice(position + 1)
      .some(([variant, needs]) => isFixed(variant) && settings[variant] === true && requiresFeature(needs, name));
    if (other !== undefined && given !== "stored input" && !hasLaterVariant)
      return `setting ${name}=true needs ${other}=${values!.join(" or ")}, found ${settings[other]}.`;
    for (const [other, [first]] of unmet) if (first !== undefined && !settled.has(other)) settings[other] = first;
    for (const [other, values] of requires) if (values.length > 0) settled.add(other);
    settled.add(name);
    fitted.push(requires);
  }
  return null;
}

function requiresFeature(requirements: readonly Requirement[], name: string): boolean {
  return requirements.some(([other, [first]]) => other === name && first === true);
}

function contradicts([name, values]: Requirement, [otherName, others]: Requirement): boolean {
  return name === otherName && others.length > 0 && !others.some((value) => values.includes(value));
}
