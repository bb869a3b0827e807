/**
 * Lets the seed lower the size constants of a system (systems/kit/knob.ts). Each knob becomes an ordinary setting, so
 * `--set` fixes it, a goal can require it, and a repro records it.
 */
import type { Extension } from "../run/extension.ts";
import type { ScenarioExtension } from "../run/scenario-extension.ts";
import type { Setting } from "../run/settings.ts";
import type { Knob } from "../systems/kit/knob.ts";

export type Lowering = {
  readonly knob: Knob;
  /** The lower values, each equally likely. The system must be correct with each of them. */
  readonly to: readonly number[];
  /** The seed lowers the knob in one of this many runs. With 0, only a feature or `--set` does. Default: 2. */
  readonly oneIn?: number;
  readonly about: string;
};

export type Lowerings = { readonly [setting: string]: Lowering };

/** The production values of the knobs that the current run has changed. A process executes one run at a time. */
const changed: Map<{ value: number }, number> = new Map();

/**
 * Returns an extension with one setting for each entry. The knobs have their settings' values from before the first
 * boot until after the verdict, but not while the plan and the workload are drawn. The parts of a composition share a
 * knob, so a monitor must read its `value`, and not the setting. List the extension before those whose `start` does.
 * With `goal`, one of a campaign's first runs lowers all of these knobs.
 */
export function lowering(lowerings: Lowerings, goal?: string): ScenarioExtension {
  const entries = Object.entries(lowerings);
  const lowered = Object.fromEntries(entries.map(([name, { to }]) => [name, to]));
  return {
    settings: Object.fromEntries(entries.map(([name, each]) => [name, settingOf(each)])),
    goals: goal === undefined ? [] : [{ what: goal, settings: lowered, sharesRun: true }],
    start(_control, { settings }) {
      for (const [name, { knob }] of entries) change(knob, settings[name] as number);
      return {};
    },
    hooks: { last: restoring },
  };
}

function settingOf({ knob, to, oneIn = 2, about }: Lowering): Setting {
  const production = productionValueOf(knob);
  const of = oneIn === 0 ? [production] : [...Array<number>((oneIn - 1) * to.length).fill(production), ...to];
  return { kind: "choice", of, others: to, inOlderRepros: production, about: `${about} (${production} in production)` };
}

function productionValueOf(knob: Knob): number {
  return changed.get(knob) ?? knob.value;
}

function change(knob: { value: number }, value: number): void {
  const production = productionValueOf(knob);
  if (value === production) return;
  changed.set(knob, production);
  knob.value = value;
}

function restoring(): Extension {
  return {
    async confirm(simulate, scenario, input, options) {
      try {
        return await simulate(scenario, input, options);
      } finally {
        for (const [knob, production] of changed) knob.value = production;
        changed.clear();
      }
    },
  };
}
