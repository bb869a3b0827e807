/**
 * Parses and builds the sequence names that occur in expressions such as `nextval('public.orders_id_seq'::regclass)`.
 */
import type { A_Const, FuncCall, Node } from "libpg-query";
import { SqlError } from "../errors.ts";
import { namesOf } from "../syntax.ts";
import { quoted, unquoted } from "../system-tables/identifiers.ts";
import type { RelationName } from "./definition.ts";

const QUALIFIED_NAME = /^\s*(?:([^\s."]+|"(?:[^"]|"")+")\.)?([^\s."]+|"(?:[^"]|"")+")\s*$/;

export function parseName(text: string): RelationName {
  const [, schema = "public", name] = QUALIFIED_NAME.exec(text) ?? [];
  if (name === undefined) throw new SqlError("42602", "invalid name syntax");
  return { schema: unquoted(schema), name: unquoted(name) };
}

/**
 * Returns the string literal that names the sequence in a call of nextval, currval or setval. Returns null for any
 * other node.
 */
export function sequenceLiteralOf(node: object): A_Const | null {
  const { funcname, args } = node as FuncCall;
  if (args === undefined || !/^(pg_catalog\.)?(next|curr|set)val$/.test(namesOf(funcname).join("."))) return null;
  let name = args[0]!;
  while ("TypeCast" in name && /^(regclass|text)$/.test(namesOf(name.TypeCast.typeName!.names).at(-1)!))
    name = name.TypeCast.arg!;
  return "A_Const" in name && name.A_Const.sval !== undefined ? name.A_Const : null;
}

export function sequenceNameOf(node: object): RelationName | null {
  const literal = sequenceLiteralOf(node);
  return literal && parseName(literal.sval!.sval ?? "");
}

export function argumentOf({ schema, name }: RelationName): Node {
  const arg = { A_Const: { sval: { sval: `${quoted(schema)}.${quoted(name)}` } } };
  return { TypeCast: { arg, typeName: { names: [{ String: { sval: "regclass" } }], typemod: -1 } } };
}

export function nextvalOf(sequence: RelationName): Node {
  const funcname = [{ String: { sval: "nextval" } }];
  return { FuncCall: { funcname, args: [argumentOf(sequence)], funcformat: "COERCE_EXPLICIT_CALL" } };
}
