/**
 * Lets the seed lower the size constants of a system (systems/kit/knob.ts). Each knob becomes an ordinary setting, so
 * `--set` fixes it, a goal can require it, and a repro records it.
 */
import type { ScenarioExtension } from "../run/scenario-extension.ts";
import type { Combination, Setting } from "../run/settings.ts";
import type { Knob } from "../systems/kit/knob.ts";

export type Lowering = { readonly knob: Knob; readonly to: readonly number[]; readonly setting: Setting };
export type Lowerings = { readonly [setting: string]: Lowering };

const productionValues: Map<Knob, number> = new Map();

/** Returns the value that a knob has outside of runs, even if the current run has lowered it. */
export function productionValueOf(knob: Knob): number {
  return productionValues.get(knob) ?? knob.value;
}

/** Lowers a knob in one of `oneIn` runs, to one of the values `to`. The system must be correct with each of them. */
export function low(knob: Knob, to: readonly number[], about: string, oneIn: number = 2): Lowering {
  const production = productionValueOf(knob);
  productionValues.set(knob, production);
  const of = [...Array<number>((oneIn - 1) * to.length).fill(production), ...to];
  const text = `${about} (${production} in production)`;
  return { knob, to, setting: { kind: "choice", of, others: to, inOlderRepros: production, about: text } };
}

/** Returns the settings with which a run lowers all of these knobs. */
export function allLow(lowerings: Lowerings): Combination {
  return Object.fromEntries(Object.entries(lowerings).map(([name, { to }]) => [name, to]));
}

/**
 * Returns an extension with one setting for each entry. The knobs have their settings' values from before the first
 * boot until after the verdict, but not while the plan and the workload are drawn. The parts of a composition share a
 * knob, so a monitor must read the knob's `value`, and not the setting. List this extension before any whose `start`
 * reads a knob. With `goal`, one of a campaign's first runs lowers all of these knobs.
 */
export function lowering(lowerings: Lowerings, goal?: string): ScenarioExtension {
  const entries: [string, Lowering & { readonly knob: { value: number } }][] = Object.entries(lowerings);
  return {
    settings: Object.fromEntries(entries.map(([name, { setting }]) => [name, setting])),
    goals: goal === undefined ? [] : [{ what: goal, settings: allLow(lowerings), sharesRun: true }],
    start({ world }, { settings }) {
      for (const [name, { knob }] of entries) {
        const production = productionValueOf(knob);
        // A scenario that borrows `watch` from a built-in one may lack the setting.
        const value = (settings[name] ?? production) as number;
        if (value === production) continue;
        world.engine.atEnd!(() => (knob.value = production));
        knob.value = value;
      }
      return {};
    },
  };
}
