/** What `edition` changes in a workload. sim/behaviours.ts has the defaults of each edition. */
import { CALLS_SUCCEED } from "../run/calls/accounting.ts";
import { COMMON_SETTINGS, type Setting, type SettingsSpec, type SettingValue } from "../run/settings.ts";
import { EDITIONS } from "../sim/behaviours.ts";
import type { Definition } from "./definition.ts";
import type { LeftOut } from "./stress.ts";

/**
 * Only a run without faults can blame a call for an error or a hang, and a short campaign would often draw none. So four
 * of its first 20 runs have no faults, each with another kind of concurrency.
 */
const FIRST_RUNS: { readonly [setting: string]: { readonly [run: number]: SettingValue } } = {
  hasFaults: { 2: false, 7: false, 12: false, 17: false },
  healing: { 2: "all", 7: "all", 12: "all", 17: "all" },
  hasBursts: { 2: true, 7: false, 12: true },
  isOpenLoop: { 7: false, 12: true },
  hasVolleys: { 7: true },
  hasBulk: { 2: false, 7: false, 12: false },
  hasOneWriter: { 2: false },
  isShort: { 2: false, 7: false, 12: false },
};

/** The definition with its edition's value in each field that it leaves open. */
export function withEdition<T extends Pick<Definition<never>, "edition">>(definition: T): T {
  if (definition.edition === undefined) return definition;
  const given = Object.entries(definition).filter(([, value]) => value !== undefined);
  return { ...definition, ...EDITIONS[definition.edition], ...Object.fromEntries(given) };
}

/** The workload's settings, with the edition's values for the first runs of a campaign. */
export function withFirstRuns({ edition }: Pick<Definition<never>, "edition">, settings: SettingsSpec): SettingsSpec {
  if (edition === undefined) return settings;
  const all = Object.entries<Setting>({ hasFaults: COMMON_SETTINGS.hasFaults, ...settings });
  const fixed = all.map(([name, it]) => [name, name in FIRST_RUNS ? { ...it, inRuns: FIRST_RUNS[name] } : it]);
  return Object.fromEntries(fixed);
}

/** What a campaign reports as untested: the defaults that the test lacks, and those that none of its seeds drew. */
export function unselected({ edition, stress }: Definition<never>, ofStress: LeftOut): LeftOut {
  const calm = "errors and hangs without faults";
  const drawn = ofStress.flatMap(({ what, unless }) =>
    stress && unless !== undefined ? { what: `${what} (more seeds, or --set ${unless}=true)`, unless } : [],
  );
  const unstressed = ofStress.map(({ what }) => what);
  const listed = (all: readonly string[], field: string): LeftOut =>
    all.length === 0 ? [] : [{ what: `${all.join(", ")} (${field})` }];
  return [
    ...drawn,
    ...listed(stress === false ? unstressed : [], "stress: true"),
    ...listed(edition === undefined ? [...(stress === undefined ? unstressed : []), calm] : [], 'edition: "0.8"'),
    ...(edition === undefined
      ? []
      : [{ what: `${calm} (more seeds, or --set hasFaults=false)`, unless: CALLS_SUCCEED }]),
  ];
}
