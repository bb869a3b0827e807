/**
 * Scopes, and the entities to which names resolve.
 *
 * A layout describes the frames of one operator: the number of slots, and the enclosing layout. Each definition records
 * its enclosing layout (`up`), so that a call can find the right enclosing frame.
 */
import type { Span } from "../errors.ts";
import type { Native } from "../modules/native.ts";
import type { Bound, InstanceUnit, Node, Param, Unit } from "../syntax/ast.ts";
import type { Value } from "../values/types.ts";
import type { Action, Evaluate } from "./machine.ts";

export type Layout = { readonly up: Layout | undefined; size: number };

export type Scope = {
  /** In a module instance, the original definitions that the configuration has overridden. `I!Name` refers to these. */
  originals?: Map<string, Entity>;
  readonly names: Map<string, Entity>;
  readonly parent: Scope | undefined;
  /** Only in a module's scope: its LOCAL names, which other modules cannot see. */
  readonly hidden?: Set<string>;
  /** Only in a module's scope: adds the names of an INSTANCE to the given scope. */
  readonly instantiate?: (scope: Scope, unit: InstanceUnit) => void;
};

/** A declared constant of the root module, to which the configuration gives a value or an operator. */
export type ConstantEntity = {
  readonly kind: "constant";
  readonly name: string;
  readonly arity: number;
  readonly module: string;
  value: Value | undefined;
  override: Entity | undefined;
};
export type VariableEntity = { readonly kind: "variable"; readonly name: string; readonly index: number };

/** The compiled forms of a definition, which are created at first use. */
export type Code = {
  readonly layout: Layout;
  /** True if the definition's result depends only on its arguments (see constant-operators.ts). */
  readonly isConstant?: boolean;
  evaluate: Evaluate;
  readonly action: { init: Action | undefined; next: Action | undefined };
  /** The body compiled as an action in which each disjunct gets its own action label. */
  readonly labelled: { init: Action | undefined; next: Action | undefined };
  /** True while the body is being compiled as an action. A recursive use must then look the action up at run time. */
  isPending: boolean;
};
export type DefinitionEntity = {
  readonly kind: "definition";
  readonly name: string;
  readonly params: readonly Param[];
  readonly body: Node;
  /** The bounds of a function definition `f[x \in S] == e`, whose `body` is e. Undefined for an operator. */
  readonly bounds: readonly Bound[] | undefined;
  readonly scope: Scope;
  readonly up: Layout | undefined;
  readonly module: string;
  readonly isLocal: boolean;
  readonly span: Span;
  value: Value | undefined;
  override: Entity | undefined;
  code: Code | undefined;
  level: number | undefined;
  isImpure: boolean | undefined;
  /**
   * True if this definition is the expression substituted for a variable of an instantiated module. Inside ENABLED, its
   * primed form has its own value (see `virtualIndex`).
   */
  standsForVariable: boolean;
  virtual: number | undefined;
};
export type NativeEntity = {
  readonly kind: "native";
  readonly name: string;
  readonly native: Native;
  readonly module: string;
  override: Entity | undefined;
};
export type InstanceEntity = {
  readonly kind: "instance";
  readonly name: string;
  readonly params: readonly Param[];
  /** The layout of the frames that hold the instance's arguments. Undefined if it has no parameters. */
  readonly layout: Layout | undefined;
  readonly up: Layout | undefined;
  readonly names: () => Scope;
  readonly isLocal: boolean;
};
/** A bound variable (always a value) or a parameter (a value or a thunk). */
export type SlotEntity = {
  readonly kind: "bound" | "param";
  readonly name: string;
  readonly layout: Layout;
  readonly slot: number;
  readonly arity: number;
  /** The TLA+ level of the parameter's argument, if it is known. By default it counts as constant (see levels.ts). */
  level?: number;
};
/** A LET definition without parameters. Its value is cached in a frame slot. */
export type LetEntity = {
  readonly kind: "let";
  readonly name: string;
  readonly layout: Layout;
  readonly slot: number;
  readonly body: Node;
  readonly bounds: readonly Bound[] | undefined;
  readonly scope: Scope;
  level: number | undefined;
  isImpure: boolean | undefined;
  evaluate: Evaluate | undefined;
};
export type Entity =
  | ConstantEntity
  | VariableEntity
  | DefinitionEntity
  | NativeEntity
  | InstanceEntity
  | SlotEntity
  | LetEntity;

export function lookup(scope: Scope, name: string): Entity | undefined {
  for (let at: Scope | undefined = scope; at !== undefined; at = at.parent) {
    const found = at.names.get(name);
    if (found !== undefined) return follow(found);
  }
  return undefined;
}

/** Looks up the name after `I!` in the instance's scope. It ignores LOCAL names and enclosing scopes. */
export function lookupInInstance(scope: Scope, name: string): Entity | undefined {
  const found = scope.hidden?.has(name) === true ? undefined : (scope.originals?.get(name) ?? scope.names.get(name));
  return found && follow(found);
}

/**
 * Follows the configuration's overrides (`Name <- Other`), and returns the entity that replaces this one, or the entity
 * itself.
 */
export function follow(entity: Entity): Entity {
  let at = entity;
  while ((at.kind === "constant" || at.kind === "definition" || at.kind === "native") && at.override !== undefined)
    at = at.override;
  return at;
}

export function childScope(parent: Scope): Scope {
  return { names: new Map(), parent };
}

export function reserve(layout: Layout): number {
  return layout.size++;
}

export function define(
  unit: {
    readonly name: string;
    readonly params: readonly Param[];
    readonly body: Node;
    readonly bounds?: readonly Bound[];
    readonly span: Span;
  },
  place: { readonly scope: Scope; readonly up: Layout | undefined; readonly module: string; readonly isLocal: boolean },
): DefinitionEntity {
  return {
    kind: "definition",
    name: unit.name,
    params: unit.params,
    body: unit.body,
    bounds: unit.bounds,
    scope: place.scope,
    up: place.up,
    module: place.module,
    isLocal: place.isLocal,
    span: unit.span,
    value: undefined,
    override: undefined,
    code: undefined,
    level: undefined,
    isImpure: undefined,
    standsForVariable: false,
    virtual: undefined,
  };
}

export type AssumeUnit = Extract<Unit, { kind: "assume" }>;
