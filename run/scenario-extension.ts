/**
 * A feature that only some scenarios have, as one record: its settings, faults, state, hooks and checks. `extended` adds
 * such records to a scenario. CONTRIBUTING.md shows how to write one.
 */
import type { FaultChains } from "../nemesis/draw/chains.ts";
import { type AddedPattern, patternsWith, type Pattern } from "../nemesis/draw/patterns.ts";
import type { Control } from "../sim/control.ts";
import type { Host, Program } from "../sim/host.ts";
import { isGiven } from "./definition/optional-parts.ts";
import type { Extension, Rank } from "./extension.ts";
import type { Goal } from "./goals/goal.ts";
import { mergeWatches } from "./merge-watches.ts";
import type {
  Check,
  Client,
  Declaring,
  Floors,
  Scenario,
  ScenarioContext,
  ScenarioDefinition,
  Watch,
  WatchOptions,
} from "./scenario.ts";
import type { NoSettings, Settings, SettingsSpec } from "./settings.ts";

/** All parts are optional. `S` types the settings that the extension reads: its own, and those of its scenario. */
export type ScenarioExtension<S extends SettingsSpec = SettingsSpec, State = unknown> = {
  /** They follow the scenario's own settings, which may also redefine them. */
  readonly settings?: SettingsSpec;
  /** Returns false if a run with these settings gets no `patterns`, `episodes` and `start`. Default: always true. */
  isOn?(settings: Settings<S>): boolean;
  /** Rows for the table from which fault plans are drawn. */
  readonly patterns?: readonly AddedPattern[];
  /** Returns fault chains, which are added to those of `faults.episodes`. */
  episodes?(settings: Settings<S>): FaultChains;
  /** The names of the fault targets that the extension's watch provides. */
  readonly targets?: readonly string[];
  readonly checks?: readonly Check[];
  /** The situations of this feature that a campaign should reach. They follow the scenario's own goals. */
  readonly goals?: readonly Goal[];
  /**
   * Creates the state of one run, if the scenario's own functions need it too. They get it from `stateOf`. Any other
   * state belongs into the local variables of `start`.
   */
  state?(context: ScenarioContext<S>): State;
  /** Called once in each run, before the scenario's own `watch` and before any host boots. */
  start?(control: Control, context: ScenarioContext<S>, options: WatchOptions): Started;
  /**
   * Factories of hooks into the run itself, such as its phases, by their place in extensions.ts. A run calls each
   * factory once, even if several parts of a composition have it.
   */
  readonly hooks?: { readonly [rank in Rank]?: (scenario: Scenario) => Extension | null };
};

/** What an extension does in one run. The extensions of a scenario take their turns in the order of its list. */
export type Started = {
  /**
   * Called at each boot of a node in place of `program`. It calls that itself, unless it replaces the program. An earlier
   * extension may have altered `host` for that program, so start any other program on `original`.
   */
  readonly node?: (host: Host, program: (host: Host) => unknown, original: Host) => unknown;
  /** Called at each boot of a client, before the scenario's `client` function. */
  readonly clientBoots?: (host: Host) => void;
  /** Replaces the scenario's `client` function. No extension's `clientBoots` is then called. */
  readonly client?: (host: Host) => Client;
  /** Returns what to add to `earlier`, which has the watches of the scenario and of the extensions before this one. */
  readonly watch?: (earlier: Watch) => Watch;
  /** If true, this extension's monitors and conditions precede the earlier ones, so that its failure is reported. */
  readonly isReportedFirst?: boolean;
};

/**
 * The key under which a scenario carries its extensions. A symbol stays out of the public types, and is still copied by
 * `{ ...scenario }`. It is registered, because a test may load another copy of this module than the run does.
 */
const EXTENSIONS = Symbol.for("seedbed.extensions");
/** The key under which a run's context has the states of its extensions. */
const STATES = Symbol.for("seedbed.states");

/** Returns the extensions that the scenario carries, and those that a borrowed `client` brings along. */
export function extensionsIn(scenario: { readonly client?: unknown }): readonly ScenarioExtension[] {
  return [...new Set<ScenarioExtension>([scenario, scenario.client].flatMap((each) => Object(each)[EXTENSIONS] ?? []))];
}

/**
 * Returns the field with which a scenario carries `extensions`, to be spread into it. That gives it their `patterns`
 * and `hooks` only. Use it for a scenario whose functions call those of scenarios that are already extended.
 */
export function carrying(extensions: readonly ScenarioExtension[]): object {
  return { [EXTENSIONS]: extensions };
}

/**
 * Returns an extension's state in the run to which `context` belongs, and creates it at the first call. Each part of a
 * composition has its own context, and so its own state.
 */
export function stateOf<Context extends object, State>(
  extension: { state?(context: Context): State },
  context: Context,
): State {
  if (!Object.hasOwn(context, STATES)) Object.defineProperty(context, STATES, { value: new Map() });
  const states = (context as { [STATES]: Map<object, State> })[STATES];
  if (!states.has(extension)) states.set(extension, extension.state!(context));
  return states.get(extension)!;
}

/** Returns the table of patterns of a run with these settings, or of all runs. */
export function patternsFor(scenario: Scenario, settings?: Settings): readonly Pattern[] {
  const extensions = extensionsIn(scenario).filter((each) => settings === undefined || isOn(each, settings));
  return patternsWith(extensions.flatMap(({ patterns = [] }) => patterns));
}

function isOn(extension: ScenarioExtension, settings: Settings): boolean {
  return extension.isOn?.(settings) ?? true;
}

/**
 * Returns the argument of `scenario()` with the extensions added. Their parts go into the ordinary fields, such as
 * `settings` and `watch`, so that a scenario which copies, wraps or replaces a field needs no knowledge of them.
 */
export function extended<const S extends SettingsSpec = NoSettings>(
  definition: Declaring<S, Omit<ScenarioDefinition<NoInfer<S>>, "floors"> & { readonly floors?: Partial<Floors> }>,
  extensions: readonly ScenarioExtension<never>[],
): ScenarioDefinition;
export function extended(
  definition: Omit<ScenarioDefinition, "floors">,
  given: readonly ScenarioExtension<never>[],
): ScenarioDefinition {
  const extensions = given as readonly ScenarioExtension[];
  const { settings, faults, targets = [], checks = [], goals = [] } = definition;
  const having = (part: keyof ScenarioExtension): ScenarioExtension[] => extensions.filter((each) => part in each);
  const episodes = (values: Settings): FaultChains => {
    const added = having("episodes").map((each) => isOn(each, values) && each.episodes!(values));
    return Object.assign({}, faults.episodes?.(values), ...added);
  };
  return {
    ...definition,
    ...carrying([...extensionsIn(definition), ...extensions]),
    settings: Object.assign({}, settings, ...extensions.map((each) => each.settings), settings),
    ...(having("episodes").length > 0 && { faults: { ...faults, episodes } }),
    ...(having("targets").length > 0 && { targets: targets.concat(extensions.flatMap((it) => it.targets ?? [])) }),
    ...(having("checks").length > 0 && { checks: checks.concat(extensions.flatMap((it) => it.checks ?? [])) }),
    ...(having("goals").length > 0 && { goals: goals.concat(extensions.flatMap((it) => it.goals ?? [])) }),
    ...(having("start").length > 0 && starting(definition, having("start"))),
  };
}

/** Returns a `watch` that starts the extensions, and a `node` and a `client` that call what it has started. */
function starting(
  { node, client, watch }: ScenarioDefinition,
  extensions: readonly ScenarioExtension[],
): Partial<ScenarioDefinition> {
  const started = { state: (): Started[] => [] };
  const boot = (original: Host, program: Program, context: ScenarioContext): unknown =>
    stateOf(started, context).reduceRight<Program>(
      (inner, { node: around }) => (around === undefined ? inner : (host) => around(host, inner, original)),
      program,
    )(original);
  const startClient: ScenarioDefinition["client"] = (host, context) => {
    const all = stateOf(started, context);
    const other = all.find((each) => each.client !== undefined);
    if (other !== undefined) return other.client!(host);
    for (const { clientBoots } of all) clientBoots?.(host);
    return client!(host, context);
  };
  return {
    // Programs and `client` functions may have properties, such as `isProvided`, which their wrappers must keep.
    node: (name, context) => {
      const program = node(name, context);
      return Object.assign((host: Host) => boot(host, program, context), program);
    },
    ...(isGiven(client) && { client: Object.assign(startClient, client) }),
    watch: (control, context, options) => {
      const all = stateOf(started, context);
      for (const each of extensions) if (isOn(each, context.settings)) all.push(each.start!(control, context, options));
      return all.reduce(withWatchOf, watch?.(control, context, options) ?? {});
    },
  };
}

function withWatchOf(earlier: Watch, { watch, isReportedFirst }: Started): Watch {
  if (watch === undefined) return earlier;
  return isReportedFirst ? mergeWatches(watch(earlier), earlier) : mergeWatches(earlier, watch(earlier));
}
