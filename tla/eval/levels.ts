/**
 * Computes the level of an expression (Specifying Systems, section 17.2): 0 constant, 1 state, 2 action, 3 temporal.
 *
 * The level decides what may be cached: constants forever, state-level LETs during one evaluation, and actions never.
 * Names bound inside an expression count as constants. So do parameters with unknown arguments, whose reads of the next
 * state are detected at evaluation (`Universe.nextReads`). Otherwise the result may be too high, but never too low.
 */
import type { Node, NodeOf } from "../syntax/ast.ts";
import { childrenOf, boundSets, namesBoundBy } from "../syntax/walk.ts";
import {
  childScope,
  type DefinitionEntity,
  type Entity,
  type LetEntity,
  lookup,
  lookupInInstance,
  type Scope,
} from "./scope.ts";

export function levelOf(node: Node, scope: Scope): number {
  switch (node.kind) {
    case "prime":
    case "unchanged":
    case "boxAction":
    case "angleAction":
      return 2;
    case "always":
    case "eventually":
    case "fairness":
    case "temporalQuantifier":
      return 3;
    case "enabled":
      return 1;
    case "apply": {
      if (node.name === "~>" || node.name === "-+->") return 3;
      if (node.name === "\\cdot") return 2;
      let level = entityLevel(resolve(node.prefix, node.name, scope));
      for (const child of childrenOf(node)) level = Math.max(level, levelOf(child, scope));
      return level;
    }
    default: {
      const inside = node.kind === "let" ? letScope(node, scope) : binderScope(node, scope);
      let level = 0;
      for (const child of childrenOf(node)) level = Math.max(level, levelOf(child, inside));
      return level;
    }
  }
}

/**
 * Returns the scope for the body of a quantifier or LAMBDA. Its bound variables hide state variables of the same name,
 * which a module may declare later.
 */
function binderScope(node: Node, scope: Scope): Scope {
  const hiding = namesBoundBy(node).filter((name) => lookup(scope, name)?.kind === "variable");
  if (hiding.length === 0) return scope;
  const inside = childScope(scope);
  for (const name of hiding)
    inside.names.set(name, { kind: "bound", name, layout: { up: undefined, size: 0 }, slot: 0, arity: 0 });
  return inside;
}

const letScopes = new WeakMap<Node, WeakMap<Scope, Scope>>();

/**
 * Returns a LET's scope for computing levels. It adds only the LET's instances, whose definitions are not in its syntax
 * tree. The other definitions count through their bodies.
 */
function letScope(node: NodeOf<"let">, scope: Scope): Scope {
  if (!node.units.some((unit) => unit.kind === "instance")) return scope;
  const made = letScopes.get(node) ?? new WeakMap<Scope, Scope>();
  letScopes.set(node, made);
  const known = made.get(scope);
  if (known !== undefined) return known;
  const inside = childScope(scope);
  made.set(scope, inside);
  let home: Scope | undefined = scope;
  while (home !== undefined && home.instantiate === undefined) home = home.parent;
  for (const unit of node.units) if (unit.kind === "instance") home?.instantiate?.(inside, unit);
  return inside;
}

/** Whether an expression has the same value wherever and whenever it is evaluated. */
export function isClosed(node: Node, scope: Scope): boolean {
  if (node.kind === "at" || node.kind === "lambda") return false;
  return levelOf(node, scope) === 0 && mentionsNoSlot(node, scope);
}

function mentionsNoSlot(node: Node, scope: Scope): boolean {
  if (node.kind === "at" || node.kind === "let") return false;
  if (node.kind === "apply") {
    if (node.prefix.length > 0) return false;
    const entity = lookup(scope, node.name);
    if (entity?.kind === "param" || entity?.kind === "bound" || entity?.kind === "let") return false;
    if (
      entity?.kind === "definition" &&
      (entity.up !== undefined || (entity.params.length > 0 && node.args.length === 0))
    )
      return false;
    if (entity?.kind === "native" && entity.native.arity > 0 && node.args.length === 0) return false;
    if (entity?.kind === "constant" && entity.arity > 0) return false;
  }
  return childrenOf(node).every((child) =>
    child.kind === "lambda" ? mentionsNoSlot(child.body, scope) : mentionsNoSlot(child, scope),
  );
}

/**
 * Resolves a name through its instance prefix. If a part of the prefix is not an instance, returns that part's entity
 * instead.
 */
function resolve(prefix: readonly { readonly name: string }[], name: string, scope: Scope): Entity | undefined {
  let inside = scope;
  for (const step of prefix) {
    const entity = lookup(inside, step.name);
    if (entity === undefined || entity.kind !== "instance") return entity;
    inside = entity.names();
  }
  return prefix.length === 0 ? lookup(inside, name) : lookupInInstance(inside, name);
}

export function entityLevel(entity: Entity | undefined): number {
  switch (entity?.kind) {
    case "variable":
      return 1;
    case "native":
      return entity.native.isImpure ? 1 : 0;
    case "definition":
      return entity.standsForVariable ? Math.max(1, bodyLevel(entity)) : bodyLevel(entity);
    case "let":
      return bodyLevel(entity);
    case "param":
      return entity.level ?? 0;
    default:
      return 0;
  }
}

/**
 * True if a definition may have side effects or depend on more than the state (randomness, registers, printing), so
 * that its value must not be cached. The result is memoized and conservative.
 */
export function isImpure(definition: DefinitionEntity | LetEntity): boolean {
  if (definition.isImpure !== undefined) return definition.isImpure;
  definition.isImpure = false; // provisional: a recursive use does not make it impure
  definition.isImpure =
    mentionsImpure(definition.body, definition.scope) ||
    boundSets(definition.bounds ?? []).some((set) => mentionsImpure(set, definition.scope));
  return definition.isImpure;
}

/** True if an expression may use an impure operator, such as randomness, registers or printing. */
export function mentionsImpure(node: Node, scope: Scope): boolean {
  if (node.kind === "apply") {
    const entity = resolve(node.prefix, node.name, scope);
    if (entity?.kind === "native" && entity.native.isImpure) return true;
    if ((entity?.kind === "definition" || entity?.kind === "let") && isImpure(entity)) return true;
    if (entity === undefined && node.prefix.length > 0) return true;
  }
  const inside = node.kind === "let" ? letScope(node, scope) : scope;
  return childrenOf(node).some((child) => mentionsImpure(child, inside));
}

function bodyLevel(entity: DefinitionEntity | LetEntity): number {
  if (entity.level !== undefined) return entity.level;
  entity.level = 0; // provisional: a recursive use does not raise the level
  let level = levelOf(entity.body, entity.scope);
  for (const set of boundSets(entity.bounds ?? [])) level = Math.max(level, levelOf(set, entity.scope));
  entity.level = level;
  return level;
}
