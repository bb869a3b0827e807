/**
 * Resolves subexpression names (TLA+2). `Def!:` is the definition's right side, `Def!2` an operand, `Def!G(x)` a
 * definition in its LET, and `Def!lab(x)` a labelled expression. Selectors can be chained, as in `Def(a)!2!G(b)`.
 *
 * The selected part becomes a new definition. Its parameters are those of the original and of the selectors, and its
 * body is the part wrapped in its enclosing LETs.
 */
import { TlaError } from "../errors.ts";
import type { InstancePrefix, Node, NodeOf, Param, Unit } from "../syntax/ast.ts";
import { childrenOf } from "../syntax/walk.ts";
import { define, type DefinitionEntity, lookup, type Scope } from "./scope.ts";

export type SelectedCall = { readonly definition: DefinitionEntity; readonly node: NodeOf<"apply"> };

/**
 * The result of the selectors applied so far: the selected expression, its enclosing LETs, and the parameters with
 * their arguments.
 */
type At = {
  readonly body: Node;
  readonly lets: readonly (readonly Unit[])[];
  readonly params: readonly Param[];
  readonly args: readonly Node[];
};

/**
 * Converts a name with subexpression selectors into a call of a new definition. Undefined if it has no selectors.
 * Throws TlaError (resolve).
 */
export function selectedCall(node: NodeOf<"apply">, scope: Scope): SelectedCall | undefined {
  const [first, ...rest] = node.prefix;
  if (first === undefined) return undefined;
  const entity = lookup(scope, first.name);
  if (entity?.kind !== "definition") return undefined;
  demandCount(first, entity.params.length, node);
  let at: At = { body: entity.body, lets: [], params: entity.params, args: first.args };
  const path = [first.name];
  for (const step of [...rest, { name: node.name, args: node.args }]) {
    at = select(at, step, node, path.join("!"));
    path.push(step.name);
  }
  const body = at.lets.reduceRight<Node>(
    (inner, units) => ({ kind: "let", units, body: inner, span: inner.span }),
    at.body,
  );
  const name = path.join("!");
  const definition = define(
    { name, params: at.params, body, span: node.span },
    { scope: entity.scope, up: entity.up, module: entity.module, isLocal: true },
  );
  return { definition, node: { kind: "apply", prefix: [], name, args: at.args, span: node.span } };
}

function demandCount({ name, args }: InstancePrefix, wanted: number, node: Node): void {
  if (args.length !== wanted)
    throw new TlaError("resolve", `${name} takes ${wanted} arguments here, found ${args.length}`, node.span);
}

function select(at: At, step: InstancePrefix, node: Node, path: string): At {
  const { body } = at;
  if (step.name === ":") return at;
  if (/^\d+$/.test(step.name)) return operand(at, Number(step.name), node, path);
  if (body.kind === "let") {
    const unit = body.units.find((one) => one.kind === "operator" && one.name === step.name);
    if (unit?.kind === "operator") {
      demandCount(step, unit.params.length, node);
      return {
        body: unit.body,
        lets: [...at.lets, body.units],
        params: [...at.params, ...unit.params],
        args: [...at.args, ...step.args],
      };
    }
  }
  const found = labelled(body, step.name, []);
  if (found === undefined) return none(node, path, step.name);
  demandCount(step, found.node.label!.params.length, node);
  const params = found.node.label!.params.map((name) => ({ name, arity: 0 }));
  return {
    body: found.node,
    lets: [...at.lets, ...found.lets],
    params: [...at.params, ...params],
    args: [...at.args, ...step.args],
  };
}

function operand(at: At, index: number, node: Node, path: string): At {
  const { body } = at;
  if (body.kind === "let" && index === 1) return { ...at, body: body.body, lets: [...at.lets, body.units] };
  // Operands can be selected by number only in expressions that bind no variables, since those would be unbound in the
  // result.
  const open = [
    "apply",
    "and",
    "or",
    "tuple",
    "set",
    "times",
    "if",
    "index",
    "enabled",
    "prime",
    "always",
    "eventually",
  ];
  const operands = open.includes(body.kind) ? childrenOf(body) : [];
  const part = operands[index - 1];
  return part === undefined ? none(node, path, String(index)) : { ...at, body: part };
}

type LabelTarget = { readonly node: Node; readonly lets: readonly (readonly Unit[])[] };

/** Finds the subexpression with the label `name`. It does not search inside expressions that have another label. */
function labelled(node: Node, name: string, lets: readonly (readonly Unit[])[]): LabelTarget | undefined {
  if (node.label?.name === name) return { node, lets };
  const inside = node.kind === "let" ? [...lets, node.units] : lets;
  for (const child of node.kind === "let" ? [node.body] : childrenOf(node)) {
    if (child.label !== undefined && child.label.name !== name) continue;
    const found = labelled(child, name, inside);
    if (found !== undefined) return found;
  }
  return undefined;
}

function none(node: Node, path: string, part: string): never {
  throw new TlaError("resolve", `${path} has no supported subexpression ${part}`, node.span);
}
