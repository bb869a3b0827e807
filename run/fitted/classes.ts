/**
 * Draws the class of a run, such as small or long (run/definition/run-class.ts). Each class should use a given share of
 * a campaign's simulated events, and runs differ tenfold in events. So the probability of a class is proportional to
 * its share divided by the events per run, which are estimated from the profile.
 */
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";
import { Random } from "../../sim/random.ts";
import type { RunClass } from "../definition/run-class.ts";
import { chosenSettings } from "../goals/first-runs.ts";
import type { Scenario } from "../scenario.ts";
import { canDraw, drawnSetting, type SettingValue, settingsSpec } from "../settings.ts";
import { longerChaosOf } from "./longer-chaos.ts";
import { costOf, meanLoad, sizesOf } from "./sizes.ts";

type Values = { readonly [name: string]: unknown };

/**
 * A run class with the estimated number of events in its run for one seed. If the class has a longer chaos phase,
 * `settings` includes that phase's length, `chaosUs`.
 */
type Candidate = RunClass & { readonly events: number };

/** The factor by which the weights of run classes are multiplied before they are rounded to integers for the draw. */
const RESOLUTION = 10_000;

/**
 * Returns the class of a seed's run, among those that agree with the `fixed` settings. Undefined if none does. Fixing
 * a setting to the value that it would get anyway does not change the result.
 */
export function classOf(scenario: Scenario, profile: Profile, seed: string, fixed: Values): RunClass | undefined {
  const agreesWith = (values: Values) => (each: RunClass) =>
    Object.entries(each.settings).every(([name, own]) => String(values[name] ?? own) === String(own));
  const allowed = ranked(new Random(seed, "class"), candidatesOf(scenario, profile, seed)).filter(agreesWith(fixed));
  // Prefer a class that keeps the seed's own `hasFaults`. A campaign selects its fault-free seeds by that setting,
  // before it has the profile that is needed to draw a class.
  const chosen = chosenSettings(scenario, settingsSpec(scenario), seed);
  const wanted = { hasFaults: drawnSetting(scenario, seed, "hasFaults"), ...chosen, ...fixed };
  return allowed.find(agreesWith(wanted)) ?? allowed[0];
}

/** Returns the classes of a scenario that declares none: each entry of its settings with `isSize` gets an equal share. */
function sizeClasses(scenario: Scenario): RunClass[] {
  const sizes = sizesOf(scenario);
  return Array.from({ length: Math.max(0, ...sizes.map(({ setting }) => setting.of.length)) }, (_, i) => {
    const settings = Object.fromEntries(sizes.map(({ name, setting: { of } }) => [name, Number(of[i % of.length])]));
    return { name: `size-${i}`, share: 1, cost: { size: Math.max(...Object.values(settings)) }, settings };
  });
}

/** Returns the classes that the scenario can have. A test that redeclares a setting may rule some out. */
function candidatesOf(scenario: Scenario, profile: Profile, seed: string): Candidate[] {
  const { classes = sizeClasses(scenario) } = scenario.faults;
  const spec = settingsSpec(scenario);
  const largest = Math.max(...classes.map(({ cost }) => cost.size));
  const isDrawable = ([name, value]: [string, SettingValue]): boolean => name in spec && canDraw(spec[name]!, value);
  return classes.flatMap((each) => {
    const { size, load = size < largest ? 1 : meanLoad(scenario, profile.loadMax) } = each.cost;
    const longer = each.chaos && longerChaosOf(scenario, seed, each.chaos);
    if (longer === null || !Object.entries(each.settings).every(isDrawable)) return [];
    const settings = { ...each.settings, ...(longer && { chaosUs: longer.us }) };
    return { ...each, settings, events: costOf(profile, size, load, longer?.meanStretch) };
  });
}

/**
 * Returns all classes in a random order, drawn by weight without replacement. Classes that are too costly to get a
 * share come last, so that fixed settings, as from `--set`, can still select them.
 */
function ranked(random: Random, candidates: readonly Candidate[]): Candidate[] {
  const shares = sharesOf(candidates);
  const left = new Map([...shares].map(([each, share]) => [each, Math.ceil((RESOLUTION * share) / each.events)]));
  const order: Candidate[] = [];
  while (left.size > 0) {
    let point = random.below([...left.values()].reduce((sum, weight) => sum + weight));
    const [drawn] = [...left].find(([, weight]) => (point -= weight) < 0)!; // the point is below the sum
    left.delete(drawn);
    order.push(drawn);
  }
  return [...order, ...candidates.filter((each) => !shares.has(each))];
}

/** Returns the share of each class that is within its `costMax`. The classes of a group divide the group's share. */
function sharesOf(candidates: readonly Candidate[]): Map<Candidate, number> {
  const [usual] = candidates;
  const kept = candidates.filter(({ events, costMax = Infinity }) => events <= costMax * usual!.events);
  const sizeOf = (group: string): number => kept.filter((each) => each.group === group).length;
  const shares = new Map(kept.map((each) => [each, each.share / (each.group === undefined ? 1 : sizeOf(each.group))]));
  const costly = candidates.filter((each) => !shares.has(each) && sizeOf(each.group ?? each.name) === 0);
  for (const share of new Map(costly.map(({ name, group = name, share }) => [group, share])).values())
    shares.set(usual!, (shares.get(usual!) ?? 0) + share);
  return shares;
}
