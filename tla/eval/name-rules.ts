/**
 * Checks the naming rules that SANY, the standard TLA+ parser, enforces. It rejects two definitions of one symbol, a
 * bound variable or parameter that shadows a name, use before definition (and so recursion without RECURSIVE),
 * RECURSIVE without a definition, and labels with unbound parameters. Without these checks a specification could be
 * ambiguous.
 *
 * It visits a module's units in source order. Names that are not defined at all are reported later, when they are
 * resolved.
 */
import { describeSpan, type Span, TlaError } from "../errors.ts";
import type { Bound, Module, Node, Unit } from "../syntax/ast.ts";
import { boundNames, childrenOf, namesOf } from "../syntax/walk.ts";

/** The names that a module inherits from the modules that it extends or is nested in. */
export type InheritedNames = {
  /** True if an extended or enclosing module defines the name. */
  readonly isKnown: (name: string) => boolean;
  /** Returns the module that defines an inherited name which must not be redefined. Undefined for any other name. */
  readonly owner: (name: string) => string | undefined;
};

type Names = {
  readonly inherited: InheritedNames;
  /**
   * The names of the module or LET that are defined so far. `later` has all of its names, including those defined
   * further on.
   */
  readonly defined: Map<string, Span>;
  readonly later: Map<string, Span>;
  /** The names that are declared RECURSIVE and not yet defined. */
  readonly recursive: Map<string, Span>;
  /**
   * The parameters and bound variables in scope. The value is true for a bound variable, which a label may take as a
   * parameter.
   */
  readonly bound: ReadonlyMap<string, boolean>;
};

/** Checks a module's names for duplicates, shadowing and use before definition. Throws TlaError (resolve). */
export function demandNameRules(module: Module, inherited: InheritedNames): void {
  const names: Names = {
    inherited,
    defined: new Map(),
    later: new Map(module.units.flatMap((unit) => namesOf(unit).map((name) => [name, unit.span] as const))),
    recursive: new Map(),
    bound: new Map(),
  };
  for (const unit of module.units) visitUnit(names, unit);
  demandDefined(names);
}

/**
 * Throws if a RECURSIVE declaration has no definition. Declarations of an enclosing scope (`outer`) are exempt, since
 * they may be defined later.
 */
function demandDefined({ recursive }: Names, outer: ReadonlyMap<string, Span> = new Map()): void {
  for (const [name, span] of recursive)
    if (!outer.has(name)) throw new TlaError("resolve", `${name} is declared RECURSIVE, but is not defined`, span);
}

function visitUnit(names: Names, unit: Unit): void {
  if (unit.kind === "recursive") {
    for (const { name } of unit.params) {
      demandFree(names, name, unit.span);
      names.recursive.set(name, unit.span);
    }
    return;
  }
  for (const name of namesOf(unit)) {
    demandFree(names, name, unit.span);
    // A function definition or a RECURSIVE operator may refer to itself.
    if (unit.kind === "function" || names.recursive.has(name)) names.defined.set(name, unit.span);
  }
  if (unit.kind === "operator" || unit.kind === "instance") {
    const inner = bind(
      names,
      unit.params.map(({ name }) => name),
      unit.span,
      false,
    );
    if (unit.kind === "operator") visit(inner, unit.body);
    else for (const { value } of unit.substitutions) visit(inner, value);
  } else if (unit.kind === "function") visitBounds(names, unit.bounds, [unit.body], unit.span);
  else if (unit.kind === "assume") visit(names, unit.body);
  for (const name of namesOf(unit)) {
    names.defined.set(name, unit.span);
    names.recursive.delete(name);
  }
}

function demandFree({ defined, inherited, bound }: Names, name: string, span: Span): void {
  const before = defined.get(name);
  if (before !== undefined)
    throw new TlaError("resolve", `${name} is defined twice: it is already defined in ${describeSpan(before)}`, span);
  const owner = inherited.owner(name);
  if (owner !== undefined)
    throw new TlaError("resolve", `${name} is defined twice: module ${owner}, which is extended, defines it too`, span);
  if (bound.has(name)) throw new TlaError("resolve", `${name} is already bound here and cannot be redefined`, span);
}

/** Returns the scope with the `added` names bound. Throws if one of them shadows an existing name. */
function bind(names: Names, added: readonly string[], span: Span, isVariable: boolean): Names {
  if (added.length === 0) return names;
  const bound = new Map(names.bound);
  for (const name of added) {
    demandFree({ ...names, bound }, name, span);
    bound.set(name, isVariable);
  }
  return { ...names, bound };
}

function visitBounds(names: Names, bounds: readonly Bound[], inside: readonly Node[], span: Span): void {
  for (const { set } of bounds) visit(names, set);
  const inner = bind(names, boundNames(bounds), span, true);
  for (const node of inside) visit(inner, node);
}

function visit(names: Names, node: Node): void {
  if (node.label !== undefined) demandLabel(names, node);
  switch (node.kind) {
    case "apply":
      demandDefinedBefore(names, node.prefix[0]?.name ?? node.name, node.span);
      break;
    case "map":
    case "fcn":
    case "forall":
    case "exists":
      visitBounds(names, node.bounds, [node.body], node.span);
      return;
    case "filter":
      visitBounds(names, [node.bound], [node.body], node.span);
      return;
    case "choose":
      if (node.set !== undefined) visit(names, node.set);
      visit(bind(names, node.pattern.names, node.span, true), node.body);
      return;
    case "unboundedQuantifier":
    case "temporalQuantifier":
      visit(bind(names, node.names, node.span, true), node.body);
      return;
    case "lambda":
      visit(bind(names, node.params, node.span, false), node.body);
      return;
    case "let":
      visitLet(names, node.units, node.body);
      return;
    default:
  }
  for (const child of childrenOf(node)) visit(names, child);
}

function visitLet(names: Names, units: readonly Unit[], body: Node): void {
  const inner: Names = {
    ...names,
    defined: new Map(names.defined),
    later: new Map([
      ...names.later,
      ...units.flatMap((unit) => namesOf(unit).map((name) => [name, unit.span] as const)),
    ]),
    recursive: new Map(names.recursive),
  };
  for (const unit of units) visitUnit(inner, unit);
  demandDefined(inner, names.recursive);
  visit(inner, body);
}

function demandDefinedBefore({ bound, defined, recursive, later, inherited }: Names, name: string, span: Span): void {
  const place = later.get(name);
  if (place === undefined || bound.has(name) || defined.has(name) || recursive.has(name) || inherited.isKnown(name))
    return;
  throw new TlaError(
    "resolve",
    `${name} is used before it is defined (in ${describeSpan(place)}); move it before its use, or declare it with RECURSIVE if it refers to itself`,
    span,
  );
}

function demandLabel({ bound }: Names, { label, span }: Node): void {
  const unbound = label!.params.find((param) => bound.get(param) !== true);
  if (unbound !== undefined)
    throw new TlaError(
      "resolve",
      `the label ${label!.name} has the parameter ${unbound}, which is not bound here by a quantifier, CHOOSE or the like`,
      span,
    );
}
