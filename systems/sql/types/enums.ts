/**
 * SQL enum types. In memory, a value is its label. Stored rows and keys hold the label's sort order instead, so that a
 * label can be renamed without rewriting them.
 */
import type { TypeName } from "libpg-query";
import type { EnumDefinition, RelationName } from "../catalog/definition.ts";
import { SqlError } from "../errors.ts";
import { namesOf } from "../syntax.ts";
import { quoted } from "../system-tables/identifiers.ts";
import { defineArray } from "./arrays.ts";
import { textOfWire } from "./binary.ts";
import { TYPES, typeByName } from "./registry.ts";
import { TEXT_LIKE } from "./strings.ts";
import { defineType, type SqlType, unchanged, type Value } from "./type.ts";

export function enumTypeOf(enumeration: EnumDefinition): SqlType {
  const { schema, name, id, arrayId, labels } = enumeration;
  const displayName = schema === "public" ? quoted(name) : `${quoted(schema)}.${quoted(name)}`;
  const orders = new Map(labels.map(({ label, order }) => [label, order]));
  const byStored = new Map(labels.map(({ label, order }) => [String(order), label]));
  const parse = (label: string): string => {
    if (orders.has(label)) return label;
    throw new SqlError("22P02", `invalid input value for enum ${displayName}: "${label}"`);
  };
  const plain = defineType<string>({
    ...TEXT_LIKE,
    ...{ name, displayName, oid: id, arrayOid: arrayId, length: 4, category: "E", parse },
    decode: (bytes) => parse(textOfWire(bytes)),
    compare: (a, b) => orders.get(a)! - orders.get(b)!,
    key: (label) => TYPES.float8.key(orders.get(label)!),
    store: (label) => String(orders.get(parse(label))),
    load(stored) {
      if (byStored.has(stored)) return byStored.get(stored)!;
      throw new SqlError("XX001", `invalid internal value for enum ${displayName}: ${stored}`);
    },
  });
  const type: SqlType = { ...plain, enumeration };
  const array: SqlType = {
    ...defineArray(type),
    store: (items) => (items as Value[]).map((item) => `${item === null ? "" : type.store(item)},`).join(""),
    load: (stored) =>
      stored
        .split(",")
        .slice(0, -1)
        .map((item) => (item === "" ? null : type.load(item))),
  };
  return Object.assign(type, { array });
}

export function hasLabels(type: SqlType): boolean {
  return (type.element ?? type).category === "E";
}

/**
 * Returns a variant of an enum type (or an array of it) that accepts any label. Parameters use it, because a label may
 * be added after the statement is prepared.
 */
export function withAnyLabel(type: SqlType): SqlType {
  if (!hasLabels(type)) return type;
  if (type.element !== null) return defineArray(withAnyLabel(type.element));
  return { ...type, parse: unchanged, decode: textOfWire };
}

/**
 * If `node` is a type name that is not built in, and so may name an enum, returns that name with its schema. Otherwise
 * returns null.
 */
export function enumNameOf(node: object): RelationName | null {
  if (!("typemod" in node)) return null;
  const [name, schema, database] = namesOf((node as TypeName).names).reverse() as [string, string?, string?];
  const isBuiltIn = typeByName(name) !== null || /^(small|big)?serial[248]?$/.test(name);
  if (database !== undefined || (schema === undefined ? isBuiltIn : schema === "pg_catalog")) return null;
  return { schema: schema ?? "public", name };
}
