/** Parses and prints the names of relations, types and schemas, for the types regclass, regtype and regnamespace. */
import type { RelationName } from "../catalog/definition.ts";
import { isSystemName } from "../catalog/open-tables.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { reference, regclass, regnamespace, regtype } from "../types/catalogue.ts";
import { formatType, type SqlType, TYPES } from "../types/index.ts";
import { BUILT_IN_TYPES } from "../types/registry.ts";
import { quoted, unquoted } from "./identifiers.ts";
import { LAYOUTS } from "./layouts.ts";
import type { Snapshot } from "./snapshot.ts";

const PART = /\s*("(?:[^"]|"")+"|[^\s."]+)\s*(?:\.(?!$)|$)/gy;
/** Alternative SQL names of types, in addition to the names that format_type prints. */
const ALIASES: ReadonlyMap<string, SqlType> = new Map([
  ["int", TYPES.int4],
  ["decimal", TYPES.numeric],
  ["float", TYPES.float8],
  ["char", TYPES.bpchar],
]);

export function isVisible({ path }: Snapshot, { schema }: RelationName): boolean {
  return schema === "pg_catalog" || path.includes(schema);
}

export function qualified({ schema, name }: RelationName): string {
  return `${quoted(schema)}.${quoted(name)}`;
}

/** Returns an object's quoted name, qualified by its schema only if that schema is not on the search path. */
export function shownName(snapshot: Snapshot, object: RelationName): string {
  return isVisible(snapshot, object) ? quoted(object.name) : qualified(object);
}

/**
 * Returns a type's name as format_type prints it. A modifier of -1 differs from null: with -1, bpchar is printed as
 * "bpchar", because `character` would mean character(1).
 */
export function typeName(snapshot: Snapshot, type: SqlType, modifier: number | null): string {
  if (type.element !== null && type.name[0] === "_") return `${typeName(snapshot, type.element, modifier)}[]`;
  if (type.enumeration) return shownName(snapshot, type.enumeration);
  if (type === TYPES.bpchar && modifier !== null && modifier < 0) return "bpchar";
  return formatType(type, modifier ?? -1);
}

function partsOf(text: string): string[] {
  const matches = [...text.matchAll(PART)];
  if (text === "" || matches.map(([whole]) => whole).join("") !== text)
    throw new SqlError("42602", "invalid name syntax");
  return matches.map(([, part]) => TYPES.name.parse(unquoted(part!)) as string);
}

/** Returns the schema-qualified names that `text` may refer to, in search-path order. */
function candidates({ path, execution }: Snapshot, text: string): RelationName[] {
  const [name, schema, database, more] = partsOf(text).reverse();
  if (more !== undefined) throw new SqlError("42601", `improper qualified name (too many dotted names): ${text}`);
  if (database !== undefined && database !== execution.environment.database)
    throw new SqlError("0A000", `cross-database references are not implemented: ${text}`);
  return (schema === undefined ? ["pg_catalog", ...path] : [schema]).map((each) => ({ schema: each, name: name! }));
}

function relationOid(snapshot: Snapshot, text: string): number | undefined {
  const [found] = candidates(snapshot, text).flatMap<{ readonly oid: number }>(
    (wanted) =>
      snapshot.relationNamed(wanted) ??
      LAYOUTS.filter(({ schema, name }) => name === wanted.name && schema === wanted.schema),
  );
  const [name, schema = "public"] = partsOf(text).reverse();
  if (found === undefined && isSystemName({ schema, name: name! }))
    throw new UnsupportedError(`the system relation ${text}`);
  return found?.oid;
}

function typeOid(snapshot: Snapshot, text: string): number | undefined {
  const types = [...snapshot.types.values()];
  const bare = text.trim().replace(/\[\d*\]$/, "");
  const words = bare.replace(/\([\d, ]+\)/, "").trim();
  const keywords = words.toLowerCase().replace(/\s+/g, " ");
  const type =
    ALIASES.get(keywords) ??
    BUILT_IN_TYPES.find(({ displayName }) => displayName === keywords) ??
    candidates(snapshot, words).flatMap((wanted) =>
      types.filter(({ schema, name }) => name === wanted.name && schema === wanted.schema),
    )[0]?.type;
  return bare === text.trim() ? type?.oid : type?.arrayOid || undefined;
}

function nameOfOid(snapshot: Snapshot, type: SqlType, oid: number): string | undefined {
  if (type === regclass) {
    const relation = snapshot.relations.get(oid) ?? LAYOUTS.find((layout) => layout.oid === oid);
    return relation && shownName(snapshot, relation);
  }
  if (type === regtype)
    return snapshot.types.has(oid) ? typeName(snapshot, snapshot.types.get(oid)!.type, null) : undefined;
  if (type !== regnamespace) throw new UnsupportedError("regproc");
  const [name] = [...snapshot.schemas].find(([, each]) => each === oid) ?? [];
  return name && quoted(name);
}

/**
 * Looks up an object by name, and returns it as a value of `type`: regclass, regtype or regnamespace. Returns null if
 * there is no such object.
 */
export function findReference(snapshot: Snapshot, type: SqlType, text: string): string | null {
  return snapshot.once(`${type.name} ${text}`, () => {
    if (![regclass, regtype, regnamespace].includes(type)) throw new UnsupportedError(type.name);
    const find = type === regclass ? relationOid : type === regtype ? typeOid : null;
    const oid = find === null ? snapshot.schemas.get(partsOf(text).join("\0")) : find(snapshot, text);
    return oid === undefined ? null : reference(oid, nameOfOid(snapshot, type, oid));
  });
}

/** Casts an OID or a name to `type`, such as regclass. Throws if no object has that name. */
export function referenceTo(snapshot: Snapshot, type: SqlType, given: string | number): string {
  if (typeof given === "number") return reference(given, given === 0 ? "-" : nameOfOid(snapshot, type, given));
  if (/^(\d+|-)$/.test(given))
    return referenceTo(snapshot, type, given === "-" ? 0 : (TYPES.oid.parse(given) as number));
  const found = findReference(snapshot, type, given);
  if (found !== null) return found;
  // Report an unknown type name as unsupported rather than missing, because Postgres may have that type.
  if (type === regtype) throw new UnsupportedError(`type ${given}`);
  const parts = partsOf(given);
  const schema = parts.at(type === regclass ? -2 : -1);
  if (schema !== undefined && !snapshot.schemas.has(schema))
    throw new SqlError("3F000", `schema "${schema}" does not exist`);
  throw new SqlError("42P01", `relation "${parts.join(".")}" does not exist`);
}
