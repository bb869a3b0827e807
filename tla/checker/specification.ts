/**
 * Splits temporal formulas: a specification into Init, Next and fairness, and a property into parts for initial states,
 * all states, steps and liveness.
 *
 * `Init /\ [][Next]_v /\ L` may be spread over definitions, their arguments and instances. These are expanded as long
 * as they are conjunctions.
 */
import { describeSpan, TlaError } from "../errors.ts";
import type { Compiler } from "../eval/compiler.ts";
import { type Generator, generatorOf, type Model, requireDefinition } from "../eval/model.ts";
import type { Node } from "../syntax/ast.ts";
import type { NamedSetting } from "../syntax/config.ts";
import { freshFrame, levelAt, openFormula, rootSite, type PlacedFormula } from "./sites.ts";

export type TemporalParts = {
  /** The conjuncts without temporal operators, which apply to the initial state. */
  readonly initial: PlacedFormula[];
  /** The state predicate P of each conjunct `[]P`. */
  readonly always: PlacedFormula[];
  /** The formula `[A]_v` of each conjunct `[][A]_v`. */
  readonly steps: PlacedFormula[];
  /** All other temporal conjuncts, such as fairness and eventualities. */
  readonly temporal: PlacedFormula[];
};

export function splitTemporal(c: Compiler, formula: PlacedFormula): TemporalParts {
  const parts: TemporalParts = { initial: [], always: [], steps: [], temporal: [] };
  collect(c, formula, parts);
  return parts;
}

function collect(c: Compiler, formula: PlacedFormula, parts: TemporalParts): void {
  if (levelAt(formula) < 3) {
    parts.initial.push(formula);
    return;
  }
  const { node, site } = formula;
  const opened = conjunctsOf(c, formula);
  if (opened !== undefined) {
    for (const part of opened) collect(c, part, parts);
    return;
  }
  if (node.kind === "always") {
    const body = { node: node.body, site };
    if (levelAt(body) < 2) {
      parts.always.push(body);
      return;
    }
    const inner = openTo(c, body);
    if (inner.node.kind === "boxAction") {
      parts.steps.push(inner);
      return;
    }
    const items = conjunctsOf(c, inner);
    if (items !== undefined) {
      for (const item of items) {
        const always: Node = { kind: "always", body: item.node, span: item.node.span };
        collect(c, { node: always, site: item.site }, parts);
      }
      return;
    }
  }
  parts.temporal.push(formula);
}

/**
 * Returns the conjuncts of a formula, expanding a name, a LET or a quantifier. Undefined if it is not a conjunction.
 */
function conjunctsOf(c: Compiler, formula: PlacedFormula): readonly PlacedFormula[] | undefined {
  try {
    const opened = openFormula(c, formula);
    return opened !== undefined && (opened.kind === "and" || opened.parts.length === 1) ? opened.parts : undefined;
  } catch (error) {
    // If a quantifier's set cannot be evaluated, leave the formula whole. The error is reported when it is checked.
    if (error instanceof TlaError && error.kind === "evaluation") return undefined;
    throw error;
  }
}

/** Expands names and LETs until the formula is something else. */
function openTo(c: Compiler, formula: PlacedFormula): PlacedFormula {
  const opened = formula.node.kind === "apply" || formula.node.kind === "let" ? openFormula(c, formula) : undefined;
  return opened === undefined ? formula : openTo(c, opened.parts[0]!);
}

export type Behaviour = {
  /** The conjuncts of the initial predicate; undefined if the model only states assumptions. */
  readonly init: readonly PlacedFormula[] | undefined;
  readonly next: PlacedFormula | undefined;
  readonly name: string;
  readonly fairness: readonly PlacedFormula[];
};

/**
 * Extracts Init, Next and fairness from SPECIFICATION, or from INIT and NEXT. `init` and `next` are undefined if the
 * model only states assumptions.
 */
export function behaviourOf(model: Model): Behaviour {
  const { config } = model;
  if (config.specification !== undefined) return specifiedBehaviour(model, config.specification);
  if (config.init === undefined && config.next === undefined)
    return { init: undefined, next: undefined, name: "Next", fairness: [] };
  if (config.init === undefined || config.next === undefined)
    throw new TlaError("config", "INIT and NEXT must be given together, but one is missing");
  const init = [defined(model, config.init)];
  return { init, next: defined(model, config.next), name: config.next.name, fairness: [] };
}

function specifiedBehaviour(model: Model, setting: NamedSetting): Behaviour {
  const formula = defined(model, setting);
  const { steps, initial, temporal, always } = splitTemporal(model.compiler, formula);
  const refuse = (what: string, { node }: PlacedFormula): never => {
    throw new TlaError("config", `${setting.name} ${what}`, node.span);
  };
  demandNoAction(setting, initial, "SPECIFICATION");
  if (initial.length === 0) refuse("has no initial predicate", formula);
  const [step, second] = steps;
  if (step === undefined) refuse("has no conjunct [][Next]_v, so no step is specified", formula);
  if (second !== undefined) refuse("has more than one [][Next]_v; one is expected", second);
  if (always.length > 0) refuse("has a conjunct []P that is not [][Next]_v", always[0]!);
  const action = step?.node.kind === "boxAction" ? step.node.body : undefined;
  const next = step && action && { node: action, site: step.site };
  return { init: initial, next, name: action?.kind === "apply" ? action.name : "Next", fairness: temporal };
}

/**
 * Throws TlaError (config) if a conjunct is an action outside of [][A]_v, which would constrain only the first step.
 */
export function demandNoAction(setting: NamedSetting, initial: readonly PlacedFormula[], what: string): void {
  const action = initial.find((part) => levelAt(part) === 2);
  if (action === undefined) return;
  const found = `found an action (${describeSpan(action.node.span)})`;
  throw new TlaError(
    "config",
    `${setting.name} cannot be a ${what}: expected state predicates and temporal formulas such as [][A]_v, ${found}`,
    setting.span,
  );
}

/** Returns the body of the definition that a setting of the configuration names. */
export function defined(model: Model, setting: NamedSetting): PlacedFormula {
  const definition = requireDefinition(model, setting);
  return { node: definition.body, site: rootSite(definition.scope) };
}

/** Returns a generator of the initial states, which satisfy all conjuncts in `init`. */
export function initOf(model: Model, init: readonly PlacedFormula[]): Generator {
  const [first, ...rest] = init.map((part) => actionAt(model, part, { mode: "init", owner: "Initial predicate" }));
  const from = (i: number, then: () => boolean): boolean =>
    i === rest.length ? then() : rest[i]!(() => from(i + 1, then));
  return rest.length === 0 ? first! : (then) => first!(() => from(0, then));
}

export function actionAt(
  model: Model,
  { node, site }: PlacedFormula,
  options: Parameters<typeof generatorOf>[3],
): Generator {
  return generatorOf(model, node, { place: site.place, frame: () => freshFrame(site) }, options);
}
