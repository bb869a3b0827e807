/**
 * Optimizes calls of operators whose result depends only on their arguments.
 *
 * Such an operator cannot prime a parameter, so an argument that needs only a look-up is passed by value. If the
 * operator iterates or recurses, its results are memoized on the interned arguments.
 */
import type { Node } from "../syntax/ast.ts";
import { childrenOf } from "../syntax/walk.ts";
import type { Thing, Value } from "../values/types.ts";
import { hashAt } from "../values/universe.ts";
import { type Compiler, hopsTo, outer, type Place } from "./compiler.ts";
import type { Evaluate, Frame, Thunk } from "./machine.ts";
import { type DefinitionEntity, lookup } from "./scope.ts";

/** Size of each operator's memo table; a power of two. A new result overwrites the previous entry in its slot. */
const MEMO_SLOTS = 4096;
const LOOPS: ReadonlySet<Node["kind"]> = new Set(["forall", "exists", "choose", "filter", "map", "fcn"]);
const STEPS: ReadonlySet<Node["kind"]> = new Set(["prime", "unchanged", "enabled", "boxAction", "angleAction"]);

/**
 * Classifies an operator that depends only on its arguments and constants: "costly" if it iterates or recurses, and
 * otherwise "cheap". Undefined if it may read anything else, or has side effects.
 */
export function constantCost(operator: DefinitionEntity): "cheap" | "costly" | undefined {
  const seen = new Set<DefinitionEntity>();
  const open = new Set<DefinitionEntity>();
  let isCostly = false;
  const isConstant = (definition: DefinitionEntity): boolean => {
    isCostly ||= open.has(definition);
    if (seen.has(definition)) return true;
    seen.add(definition);
    if (definition.up !== undefined || definition.standsForVariable || definition.bounds !== undefined) return false;
    const isConstantNode = (node: Node): boolean => {
      isCostly ||= LOOPS.has(node.kind);
      if (STEPS.has(node.kind) || (node.kind === "let" && node.units.some(({ kind }) => kind === "instance")))
        return false;
      if (node.kind === "apply") {
        const entity = lookup(definition.scope, node.name);
        if (node.prefix.length > 0 || entity?.kind === "variable") return false;
        if (entity?.kind === "native" && (entity.native.isImpure || entity.name === "Assert")) return false;
        if (entity?.kind === "definition" && !isConstant(entity)) return false;
      }
      return childrenOf(node).every(isConstantNode);
    };
    open.add(definition);
    return isConstantNode(definition.body) && open.delete(definition);
  };
  if (!isConstant(operator)) return undefined;
  return isCostly ? "costly" : "cheap";
}

/** Memoizes the body of an operator. A call with an unevaluated or lazy argument bypasses the table. */
export function memoized(arity: number, evaluate: Evaluate): Evaluate {
  let table: (readonly Value[] | undefined)[] | undefined;
  return (frame) => {
    let hash = 0;
    for (let i = 1; i <= arity; i++) {
      const arg = frame[i] as Thing;
      if (typeof arg === "object" && arg.hash === undefined) return evaluate(frame);
      hash ^= hashAt(i, arg);
    }
    // An entry holds the result at index 0, and the arguments at the same indices as in the frame.
    const known = (table ??= new Array(MEMO_SLOTS))[hash & (MEMO_SLOTS - 1)];
    let same = 0;
    while (known !== undefined && same < arity && known[same + 1] === frame[same + 1]) same++;
    if (same === arity) return known[0];
    const entry = frame.slice(0, arity + 1) as Value[];
    entry[0] = evaluate(frame);
    table[hash & (MEMO_SLOTS - 1)] = entry;
    return entry[0];
  };
}

/** Returns an expression's value if that takes only look-ups, and undefined otherwise. It never throws. */
type Peek = (frame: Frame) => Value | undefined;

/**
 * Compiles an expression to a cheap look-up. Undefined unless it is a number, or a name followed by indexes and fields,
 * such as `log[i][n].term`.
 */
export function compilePeek(c: Compiler, node: Node, place: Place): Peek | undefined {
  const { m } = c;
  if (node.kind === "number") return () => node.value;
  if (node.kind === "index" || node.kind === "field") {
    const name = node.kind === "field" ? m.u.string(node.field) : undefined;
    const outside = compilePeek(c, node.kind === "field" ? node.record : node.fcn, place);
    const inside = node.kind === "field" ? () => name : compilePeek(c, node.index, place);
    if (outside === undefined || inside === undefined) return undefined;
    return (frame) => {
      const fcn = outside(frame);
      const key = name ?? inside(frame);
      if (typeof fcn !== "object" || fcn.kind !== "fcn" || key === undefined) return undefined;
      const at = m.u.position(fcn.domain, key);
      return at < 0 ? undefined : fcn.values[at];
    };
  }
  if (node.kind !== "apply" || node.prefix.length > 0 || node.args.length > 0) return undefined;
  const entity = lookup(place.scope, node.name);
  if (entity?.kind === "variable") return () => m.current[entity.index];
  if (entity?.kind !== "bound" && entity?.kind !== "param") return undefined;
  const hops = hopsTo(place.layout, entity.layout);
  const { slot } = entity;
  const { isPrimed } = place;
  return (frame) => {
    const value = outer(frame, hops)[slot] as Value | Thunk;
    if (typeof value !== "object" || value.kind !== "thunk") return value;
    return isPrimed ? undefined : value.value;
  };
}
