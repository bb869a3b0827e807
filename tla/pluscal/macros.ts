/** Replaces each call of a macro by its body, with the arguments in place of the parameters. */
import type { Node, Pattern } from "../syntax/ast.ts";
import {
  type Algorithm,
  type Assignment,
  type Block,
  findCallee,
  type Routine,
  refuse,
  type Statement,
  statementsOf,
} from "./ast.ts";
import { mapObjects, plainName } from "./nodes.ts";

/** Maximum total size of macro expansions, in syntax nodes. Macros that call macros can grow exponentially. */
const EXPANDED_NODES_MAX = 500_000;

export function expandMacros(algorithm: Algorithm): Algorithm {
  const { macros } = algorithm;
  for (const macro of macros) {
    if (macros.find(({ name }) => name === macro.name) !== macro)
      refuse(macro, `the macro ${macro.name} is defined twice`);
    for (const statement of statementsOf(macro.body)) {
      if (statement.label !== undefined) refuse(statement.label, "a macro cannot contain a label; use a procedure");
      if (statement.kind === "while") refuse(statement, 'a macro cannot contain "while"; use a procedure');
    }
  }
  let size = 0;
  const expand = (block: Block, open: readonly Routine[]): Block =>
    block.flatMap((statement): Statement | Block => {
      if ("blocks" in statement) return { ...statement, blocks: statement.blocks.map((inner) => expand(inner, open)) };
      if (statement.kind !== "macro") return statement;
      const macro = findCallee(macros, statement);
      if (open.includes(macro)) refuse(statement, `the macro ${macro.name} calls itself; use a procedure`);
      const count = (part: object): object =>
        ++size > EXPANDED_NODES_MAX
          ? refuse(statement, `the macros expand to more than the limit of ${EXPANDED_NODES_MAX} syntax nodes`)
          : part;
      const args = new Map(macro.params.map(({ name }, i) => [name, statement.args[i]!]));
      const argumentOf = (name: string): Node | undefined => mapObjects(args.get(name), count);
      const copy = mapObjects(macro.body, (part) => substitute(count(part), argumentOf));
      const body = expand(copy, [...open, macro]);
      // Give the expanded statements the call's location, so that a missing label is reported where the user can add
      // it.
      for (const inner of statementsOf(body)) Object.assign(inner, { span: statement.span });
      return body.with(0, { ...body[0]!, label: statement.label });
    });
  return {
    ...algorithm,
    routines: algorithm.routines.map((routine) => ({ ...routine, body: expand(routine.body, []) })),
  };
}

/**
 * Replaces a macro's parameters in one syntax node. The substitution is textual, so it also applies where a parameter
 * is bound or applied as an operator, but not to field names.
 */
function substitute(part: object, argumentOf: (name: string) => Node | undefined): object {
  const rename = (name: string): string => {
    const argument = argumentOf(name);
    if (argument === undefined) return name;
    return (
      plainName(argument) ?? refuse(argument, `the macro binds or applies ${name}, so this argument must be a name`)
    );
  };
  if ("names" in part) return { ...part, names: (part as Pattern).names.map(rename) };
  const node = part as Node;
  if (node.kind === "lambda") return { ...node, params: node.params.map(rename) };
  if (!("name" in part) || typeof part.name !== "string" || ("value" in part && !("span" in part))) return part;
  if (node.kind === "apply" && node.prefix.length > 0) return part;
  if (plainName(node) !== undefined) return argumentOf(part.name) ?? part;
  if (!("path" in part)) return { ...part, name: rename(part.name) };
  const target = argumentOf(part.name);
  return target === undefined ? part : assignTo(target, part as Assignment);
}

function assignTo(target: Node, assignment: Assignment): Assignment {
  const { name, path } = assignment;
  if (target.kind === "index")
    return assignTo(target.fcn, { ...assignment, path: [{ kind: "index", index: target.index }, ...path] });
  if (target.kind === "field")
    return assignTo(target.record, { ...assignment, path: [{ kind: "field", field: target.field }, ...path] });
  const variable =
    plainName(target) ?? refuse(target, `the macro assigns to ${name}, so this argument must be a variable`);
  return { ...assignment, name: variable };
}
