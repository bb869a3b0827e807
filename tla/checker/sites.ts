/**
 * Keeps the context of a subformula that is extracted from its enclosing definitions. A site is the subformula's scope,
 * and a frame with the arguments of the operators and instances that were expanded to reach it.
 *
 * Such a frame is reused for many states, so it must cache no value: its thunks are not cacheable, and its LET slots
 * are cleared.
 */
import { bodyPlace, compileFrame, resolve } from "../eval/calls.ts";
import { type Compiler, hopsTo, outer, type Place } from "../eval/compiler.ts";
import { compile, openLet } from "../eval/expressions.ts";
import type { Formula, Model } from "../eval/model.ts";
import { levelOf } from "../eval/levels.ts";
import type { Frame, Slot, Thunk } from "../eval/machine.ts";
import { eachBinding, openBounds } from "../eval/quantifiers.ts";
import { type Layout, lookup, type Scope, type SlotEntity } from "../eval/scope.ts";
import type { Node, NodeOf } from "../syntax/ast.ts";

type Clear = { readonly frame: Frame; readonly slots: readonly number[] };
export type Site = {
  readonly place: Place;
  readonly frame: Frame;
  /** The slots of cached LET values, which must be cleared before each evaluation. */
  readonly clears: readonly Clear[];
  /** The argument expression for each parameter of the operators that were expanded to reach this site. */
  readonly standsFor: ReadonlyMap<SlotEntity, PlacedFormula>;
};
/** A formula together with the scope and frame in which to evaluate it. */
export type PlacedFormula = { readonly node: Node; readonly site: Site };
export type Junction = { readonly kind: "and" | "or"; readonly parts: readonly PlacedFormula[] };

export function rootSite(scope: Scope): Site {
  const place: Place = { scope, layout: { up: undefined, size: 1 }, isPrimed: false };
  return { place, frame: [undefined], clears: [], standsFor: new Map() };
}

/** Returns a copy of a site's frame for one evaluation, so that values cached in it do not leak into the next. */
export function freshFrame({ frame, clears }: Site): Frame {
  for (const clear of clears) for (const slot of clear.slots) clear.frame[slot] = undefined;
  return frame.slice();
}

/**
 * Compiles a formula for evaluation in the machine's current state, and in its next state if the formula has primes.
 */
export function formulaOf(model: Model, name: string, { node, site }: PlacedFormula): Formula {
  const evaluate = compile(model.compiler, node, site.place);
  return { name, node, place: site.place, evaluate: () => evaluate(freshFrame(site)) };
}

export function levelAt({ node, site }: PlacedFormula): number {
  return levelOf(node, site.place.scope);
}

/**
 * Splits a formula one level into its conjuncts or disjuncts. It expands names, parameters, LET, and quantifiers over
 * constant sets. Undefined if the formula cannot be split.
 */
export function openFormula(c: Compiler, { node, site }: PlacedFormula): Junction | undefined {
  switch (node.kind) {
    case "and":
    case "or":
      return { kind: node.kind, parts: node.items.map((item) => ({ node: item, site })) };
    case "forall":
    case "exists":
      return openQuantifier(c, node, site);
    case "let": {
      const { place, slots } = openLet(c, node.units, site.place);
      const clears = [...site.clears, { frame: site.frame, slots }];
      return only({ node: node.body, site: { ...site, place, clears } });
    }
    case "apply":
      return openName(c, node, site);
    default:
      return undefined;
  }
}

function only(part: PlacedFormula): Junction {
  return { kind: "and", parts: [part] };
}

/**
 * Expands a bounded quantifier into one part per element. Undefined if the set is not constant, since the parts would
 * differ between states.
 */
function openQuantifier(c: Compiler, node: NodeOf<"forall"> | NodeOf<"exists">, site: Site): Junction | undefined {
  const { frame, clears } = site;
  if (node.bounds.some(({ set }) => levelOf(set, site.place.scope) > 0)) return undefined;
  const { place, binders } = openBounds(c, node.bounds, site.place);
  const parts: PlacedFormula[] = [];
  eachBinding(c, binders, frame, () => {
    const copy = frame.slice();
    // The copied frame's LET slots must be cleared too, because the operators of an enclosing LET cache their values
    // there.
    const more = clears.filter((clear) => clear.frame === frame).map(({ slots }) => ({ frame: copy, slots }));
    parts.push({ node: node.body, site: { ...site, place, frame: copy, clears: [...clears, ...more] } });
    return false;
  });
  return { kind: node.kind === "forall" ? "and" : "or", parts };
}

function openName(c: Compiler, node: NodeOf<"apply">, site: Site): Junction | undefined {
  const { place, frame } = site;
  const named = lookup(place.scope, node.prefix[0]?.name ?? node.name);
  if (named === undefined) return undefined;
  if (named.kind === "param" && node.prefix.length === 0 && node.args.length === 0) {
    const meant = site.standsFor.get(named);
    return meant && only(meant);
  }
  if (named.kind === "let" && named.bounds === undefined && node.prefix.length === 0) {
    const home = outer(frame, hopsTo(place.layout, named.layout));
    const inner: Place = { scope: named.scope, layout: named.layout, isPrimed: false };
    return only({ node: named.body, site: { ...site, place: inner, frame: home } });
  }
  if (node.prefix.length > 0 && named.kind !== "instance") return undefined;
  const { entity, place: inner, enter } = resolve(c, node, place);
  if (entity.kind !== "definition" || entity.bounds !== undefined || entity.value !== undefined) return undefined;
  const layout: Layout = { up: entity.up, size: 1 };
  const own = compileFrame(c, node, entity, { inner, place, enter })(frame);
  forget(own);
  const body = bodyPlace(entity, layout);
  const standsFor = new Map(site.standsFor);
  entity.params.forEach((param, i) => {
    const slot = body.scope.names.get(param.name);
    if (slot?.kind !== "param" || param.arity > 0) return;
    const meant: PlacedFormula = { node: node.args[i]!, site };
    slot.level = levelAt(meant);
    standsFor.set(slot, meant);
  });
  return only({ node: entity.body, site: { place: body, frame: own, clears: site.clears, standsFor } });
}

/** Disables caching in the thunks of a frame and of its enclosing frames, such as those of instances. */
function forget(frame: Frame): void {
  for (let at: Slot = frame; Array.isArray(at); at = at[0])
    for (let i = 1; i < at.length; i++) at[i] = forgetful(at[i]);
}

function forgetful(slot: Slot): Slot {
  if (typeof slot !== "object" || Array.isArray(slot) || slot.kind !== "thunk" || !slot.code.isCacheable) return slot;
  const thunk: Thunk = slot;
  return { ...thunk, code: { ...thunk.code, isCacheable: false }, value: undefined };
}
