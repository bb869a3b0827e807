/** The types that only the system catalogue's columns and functions have. No table can store them. */
import { SqlError, UnsupportedError } from "../errors.ts";
import { defineArray } from "./arrays.ts";
import { int2, oid } from "./numbers.ts";
import { TEXT_LIKE } from "./strings.ts";
import { defineType, type SqlType, type Value } from "./type.ts";

/**
 * Creates a value of regclass or a similar type: a string that holds an OID, a space, and the object's name at the time
 * of the lookup.
 */
export function reference(id: number, name: string = id === 0 ? "-" : String(id)): string {
  return `${id} ${name}`;
}

export function oidOfReference(value: Value): number {
  return Number.parseInt(value as string, 10);
}

/**
 * Throws for input of regclass and similar types. Resolving a name needs the catalogue, so only expressions/coerce.ts
 * can convert to these types.
 */
export function refuseLookup(): never {
  throw new UnsupportedError("regclass and its relatives in arrays and as declared parameters");
}

function defineReference(name: string, id: number, arrayOid: number): SqlType {
  return defineType<string>({
    name,
    oid: id,
    arrayOid,
    length: 4,
    category: "N",
    parse: refuseLookup,
    decode: refuseLookup,
    format: (value) => value.slice(value.indexOf(" ") + 1),
    encode: (value) => oid.encode(oidOfReference(value)),
    compare: (a, b) => oidOfReference(a) - oidOfReference(b),
    key: (value) => oid.key(oidOfReference(value)),
  });
}

/** Defines int2vector or oidvector: an array type whose first index is 0, and whose text is separated by spaces. */
function defineVector(element: SqlType, id: number): SqlType {
  const name = `${element.name}vector`;
  return {
    ...defineArray(element),
    name,
    displayName: name,
    oid: id,
    parse: (text) => (text.match(/\S+/g) ?? []).map((item) => element.parse(item)),
    format: (values) => (values as readonly Value[]).join(" "),
  };
}

function refuseTree(): never {
  throw new SqlError("0A000", "cannot accept a value of type pg_node_tree");
}

export const regclass: SqlType = defineReference("regclass", 2205, 2210);
export const regtype: SqlType = defineReference("regtype", 2206, 2211);
export const regnamespace: SqlType = defineReference("regnamespace", 4089, 4090);
export const REFERENCES: readonly SqlType[] = [regclass, regtype, regnamespace, defineReference("regproc", 24, 1008)];
export const VECTORS: readonly SqlType[] = [defineVector(int2, 22), defineVector(oid, 30)];

export const CATALOGUE_TYPES: readonly SqlType[] = [
  ...REFERENCES.flatMap((type) => [type, defineArray(type)]),
  ...VECTORS,
  // The values of pg_node_tree are JSON texts, which pg_get_expr reads.
  defineType({
    ...TEXT_LIKE,
    name: "pg_node_tree",
    oid: 194,
    arrayOid: 0,
    category: "Z",
    parse: refuseTree,
    decode: refuseTree,
  }),
];

export function firstIndexOf(array: SqlType): number {
  return VECTORS.includes(array) ? 0 : 1;
}
