/** Resolves scenario arguments (names, globs and users' files) to loaded scenarios. */
import * as path from "node:path";
import { nearest } from "../sim/suggest.ts";
import { loadListed } from "../scenarios/index.ts";
import type { Listed } from "../scenarios/listed.ts";
import { BASIC_TESTS, LISTED } from "../scenarios/index.ts";
import { type Scenario, scenario as checked } from "../run/scenario.ts";
import { requireScenario } from "../run/definition/scenario-schema.ts";
import { withAbsoluteFolders } from "../run/specification/specification-files.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { PROGRAMS_FOLDER } from "../runtime/packages/package-table.ts";
import { requirePackages } from "../runtime/packages/packages.ts";
import { packageRoot, toolRoot } from "../runtime/sources/version.ts";
import { loadUserFile } from "./load-file.ts";
import { isBareCluster } from "../run/definition/optional-parts.ts";

/** Matches the path of a scenario file, optionally followed by a scenario's name: `cluster.ts#three-nodes`. */
export const SCENARIO_FILE: RegExp = /^(.*\.[cm]?[jt]s)(?:#([\w-]+))?$/s;

const NAMES_SHOWN_MAX = 6;
const SEE_LIST = "Run seedbed list for the built-in scenarios. A path that ends in .ts or .js loads your own.";

/** Identifies a scenario across processes. `file` is null for a built-in scenario. */
export type ScenarioRef = { readonly name: string; readonly file: string | null };

/** A loaded scenario with its reference. */
export type Cataloged = {
  readonly ref: ScenarioRef;
  readonly scenario: Scenario;
  /** @internal With `--nemesis`, a copy of `scenario` that allows only the chosen fault kinds. See `forPlans`. */
  readonly restricted?: Scenario;
  /** @internal The names of all scenarios that the user's file exports, selected or not. */
  readonly namesInFile?: readonly string[];
};

export type Selection = {
  /** Names, globs with * and ?, or paths of files, optionally followed by `#name`. Empty: every default scenario. */
  readonly arguments: readonly string[];
  /** Include the scenarios that have `default: false`. */
  readonly isAll?: boolean;
  /** Selects only scenarios whose name matches this regular expression. An invalid expression causes a UsageError. */
  readonly grep?: string;
};

/**
 * Loads scenarios by name, glob or file. The list is empty only if `grep` excludes every scenario.
 *
 * @throws {UsageError} If an argument matches nothing, or two scenarios have the same name.
 * @example
 * ```ts
 * import { selectScenarios } from "seedbed";
 *
 * const selected = await selectScenarios({ arguments: ["kv", "crdt*"] });
 * for (const { scenario } of selected) console.log(scenario.name, scenario.title);
 * ```
 */
export async function selectScenarios(selection: Selection): Promise<Cataloged[]> {
  const chosen = new Map<string, Cataloged>();
  const add = (entry: Cataloged): void => {
    const { name } = entry.scenario;
    const other = chosen.get(name);
    if (other !== undefined && other.ref.file !== entry.ref.file) {
      throw new UsageError(
        `Two scenarios are called ${quoted(name)}: one ${origin(other.ref)}, one ${origin(entry.ref)}. Results and repros identify a scenario by name: rename one, or choose one.`,
      );
    }
    chosen.set(name, entry);
  };
  const pattern = selection.grep === undefined ? null : grepPattern(selection.grep);
  const isWanted = ({ name }: { readonly name: string }): boolean => pattern === null || pattern.test(name);
  if (selection.arguments.length === 0) {
    const listed = LISTED.filter((each) => isIncluded(each, selection.isAll === true));
    for (const entry of await load(listed.filter(isWanted))) add(entry);
  }
  for (const argument of selection.arguments) {
    for (const entry of await resolveArgument(argument, selection.isAll === true)) add(entry);
  }
  const selected = [...chosen.values()].filter(({ scenario }) => isWanted(scenario));
  requirePackagesOf(selected.map(({ ref }) => ref).filter(({ name }) => selection.arguments.includes(name)));
  return selected;
}

/**
 * Loads a built-in scenario, such as "kv", to run it or to build a script on it.
 *
 * @throws {UsageError} If no built-in scenario has this name.
 * @example
 * ```ts
 * import { builtIn, scripted } from "seedbed";
 *
 * export const isolated = scripted("isolated", await builtIn("kv"), async (t) => {
 *   t.isolate("n1");
 *   await t.sleep(2_000_000);
 *   t.heal();
 * });
 * ```
 */
export async function builtIn(name: string): Promise<Scenario> {
  if (LISTED.some((each) => each.name === name)) return (await selectScenarios({ arguments: [name] }))[0]!.scenario;
  throw new UsageError(`There is no built-in scenario ${quoted(name)}. Run seedbed list for their names.`);
}

/**
 * Throws one UsageError that lists all missing npm packages of these built-in scenarios, so that no run fails later for
 * lack of a package.
 */
export function requirePackagesOf(refs: readonly ScenarioRef[]): void {
  const packagesOf = ({ name }: ScenarioRef): readonly string[] =>
    LISTED.find((each) => each.name === name)?.packages ?? [];
  const guests = refs.filter((ref) => ref.file === null && packagesOf(ref).length > 0);
  const names = [...new Set(guests.flatMap(packagesOf))];
  requirePackages(guests.length === 1 ? guests[0]!.name : "This campaign", names, [
    path.join(toolRoot(), PROGRAMS_FOLDER),
  ]);
}

function isIncluded({ default: isDefault, variable }: Listed, isAll: boolean): boolean {
  return isDefault || (isAll && (variable === undefined || Boolean(process.env[variable])));
}

function load(listed: readonly Listed[]): Promise<readonly Cataloged[]> {
  return Promise.all(listed.map(async ({ name }) => ({ ref: { name, file: null }, scenario: await loadListed(name) })));
}

/** Loads the scenario that a repro or another process refers to. Throws UsageError if it no longer exists. */
export async function loadScenario(ref: ScenarioRef): Promise<Scenario> {
  const candidates = ref.file === null ? LISTED : (await loadFile(ref.file)).map(({ scenario }) => scenario);
  const found = candidates.find(({ name }) => name === ref.name);
  if (found === undefined)
    throw unknownScenario(
      ref,
      candidates.map(({ name }) => name),
    );
  requirePackagesOf([ref]);
  return "node" in found ? found : loadListed(found.name);
}

async function resolveArgument(argument: string, isAll: boolean): Promise<readonly Cataloged[]> {
  const basic = BASIC_TESTS.find(({ name }) => name === argument);
  if (basic !== undefined) return loadFile(path.join(packageRoot(), basic.file));
  const [, file, wanted] = SCENARIO_FILE.exec(argument) ?? [];
  if (file !== undefined) {
    const all = await loadFile(file);
    const tests = all.filter(({ scenario }) => !isBareCluster(scenario));
    const found = wanted ? all.filter(({ ref }) => ref.name === wanted) : tests.length > 0 ? tests : all;
    if (found.length > 0) return found;
    throw unknownScenario(
      { name: wanted!, file },
      all.map(({ ref }) => ref.name),
    );
  }
  const pattern = globPattern(argument);
  const matching = LISTED.filter(({ name }) => pattern.test(name));
  const included = matching.filter((each) => each.name === argument || isIncluded(each, isAll));
  if (included.length > 0) return load(included);
  if (!/[*?]/.test(argument))
    throw unknownScenario(
      { name: argument, file: null },
      [...LISTED, ...BASIC_TESTS].map(({ name }) => name),
    );
  const hint =
    matching.length === 0
      ? SEE_LIST
      : `Name one of ${someOf(matching.map(({ name }) => name))}${isAll ? "" : ", or add --all"}.`;
  throw new UsageError(`No default scenario matches ${quoted(argument)}. ${hint}`);
}

function unknownScenario({ name, file }: ScenarioRef, names: readonly string[]): UsageError {
  const word = name.toLowerCase();
  const near = nearest(word, names);
  const guess = near === null ? null : `Did you mean ${JSON.stringify(near)}?`;
  if (file !== null)
    return new UsageError(
      `There is no scenario ${quoted(name)} in ${file}. ${guess ?? `Scenarios are: ${names.join(", ")}.`}`,
    );
  const related = names.includes(word) ? null : relatedHint(word);
  return new UsageError(`There is no scenario ${quoted(name)}. ${related ?? guess ?? SEE_LIST}`);
}

/** Returns a hint that lists the built-in scenarios with `word` in their name or title, or null if there are none. */
function relatedHint(word: string): string | null {
  const family = LISTED.filter((each) => each.default && each.name.startsWith(`${word}-`)).map(({ name }) => name);
  if (family.length > 1) return `Did you mean '${word}*', which selects ${someOf(family)}?`;
  const withWord = (field: "name" | "title"): string[] =>
    LISTED.filter((each) => `-${each[field].toLowerCase().replace(/\W+/g, "-")}-`.includes(`-${word}-`)).map(
      ({ name }) => name,
    );
  const related = [...new Set([...withWord("name"), ...withWord("title")])];
  return related.length === 0 ? null : `Related scenarios: ${someOf(related)}.`;
}

function someOf(names: readonly string[]): string {
  const more = names.length - NAMES_SHOWN_MAX;
  return `${names.slice(0, NAMES_SHOWN_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

function globPattern(glob: string): RegExp {
  const escaped = glob.replace(/[.+^${}()|[\]\\]/g, "\\$&");
  return new RegExp(`^${escaped.replace(/\*/g, ".*").replace(/\?/g, ".")}$`);
}

function grepPattern(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw new UsageError(`--grep ${quoted(text)} is not a regular expression.`);
  }
}

function origin({ file }: ScenarioRef): string {
  return file === null ? "is built in" : `is in ${path.relative(process.cwd(), file)}`;
}

/**
 * Loads a user's file, and returns every export that looks like a scenario, without validating it. Throws UsageError.
 */
export async function scenariosIn(file: string): Promise<Scenario[]> {
  const exported = await loadUserFile(file);
  const values = Object.values(exported).flatMap((value) => (Array.isArray(value) ? (value as unknown[]) : [value]));
  // Remove duplicates, because one scenario may be exported under two names.
  return [...new Set(values.filter(isScenarioLike))];
}

async function loadFile(file: string): Promise<Cataloged[]> {
  const found = new Map<string, Cataloged>();
  for (const definition of await scenariosIn(file)) {
    const { name } = definition;
    if (found.has(name) && [definition, found.get(name)!.scenario].every(isBareCluster)) continue;
    if (found.has(name)) {
      throw new UsageError(
        `${file} exports two scenarios that are called ${quoted(name)}. Results and repros identify a scenario by name: rename one.`,
      );
    }
    try {
      // The export may be a plain object that `scenario()` has not validated. Do not call `scenario()` here, because it
      // would treat this module as the scenario's file.
      requireScenario(definition);
      const scenario = checked(withAbsoluteFolders(definition, () => file));
      found.set(name, { ref: { name, file: path.resolve(file) }, scenario });
    } catch (error) {
      throw new UsageError(`${file}: ${(error as Error).message}`);
    }
  }
  if (found.size > 0) return [...found.values()].map((entry) => ({ ...entry, namesInFile: [...found.keys()] }));
  throw new UsageError(
    `${file} exports no scenario. Export the value that scenario({ name, node, client, … }) returns.`,
  );
}

function isScenarioLike(value: unknown): value is Scenario {
  if (typeof value !== "object" || value === null) return false;
  return "name" in value && "node" in value && ("checks" in value || "watch" in value);
}
