/**
 * What the store holds about a relation: a version byte, then JSON. Columns are referred to by name, and expressions
 * are parse trees without positions.
 */
import type { Node } from "libpg-query";
import { type Bytes, bytesOfText, textOfBytes } from "../../kit/byte-string.ts";
import { SqlError } from "../errors.ts";

/** The generator of a serial or identity column. Its counter is a key of its own. */
export type Sequence = {
  readonly id: number;
  readonly name: string;
  /** Decimal integers, since JSON has no bigint. */
  readonly start: string;
  readonly increment: string;
  readonly min: string;
  readonly max: string;
};

export type ColumnDefinition = {
  readonly name: string;
  /** Its place in stored rows, from 1. The place of a dropped column is not used again. */
  readonly attribute: number;
  readonly typeOid: number;
  readonly modifier: number;
  readonly isNotNull: boolean;
  readonly default: Node | null;
  readonly sequence: Sequence | null;
  readonly identity: "always" | "by default" | null;
  /** The stored form of its value in rows that were written before it was added. */
  readonly missing: Bytes | null;
};

export type IndexDefinition = {
  readonly id: number;
  readonly name: string;
  /** Names of columns, or expressions. */
  readonly keys: readonly (string | Node)[];
  readonly predicate: Node | null;
  readonly isUnique: boolean;
  /** The constraint, of the same name, that it belongs to. */
  readonly constraint: "primary key" | "unique" | null;
  /** It has no entries: the table's rows are stored under its keys. */
  readonly isClustered: boolean;
};

export type Check = { readonly name: string; readonly condition: Node };

export type RelationName = { readonly schema: string; readonly name: string };

export type ReferentialAction = "no action" | "restrict" | "cascade" | "set null";

/** Both tables hold a copy. */
export type ForeignKey = {
  readonly name: string;
  readonly child: RelationName;
  readonly childColumns: readonly string[];
  readonly parent: RelationName;
  readonly parentColumns: readonly string[];
  /** The name of the parent's unique index on these columns. */
  readonly index: string;
  readonly onDelete: ReferentialAction;
  readonly onUpdate: ReferentialAction;
};

export type TableDefinition = RelationName & {
  readonly kind: "table";
  /** Also its OID. */
  readonly id: number;
  /** The highest attribute number so far. */
  readonly attributes: number;
  readonly columns: readonly ColumnDefinition[];
  /** In the order of their creation, which is the order in which they are checked. */
  readonly indexes: readonly IndexDefinition[];
  readonly checks: readonly Check[];
  readonly foreignKeys: readonly ForeignKey[];
  readonly referencedBy: readonly ForeignKey[];
};

/** Indexes and sequences share the names of a schema with tables. Their entries name their table. */
export type Definition = TableDefinition | { readonly kind: "index" | "sequence"; readonly table: string };

const VERSION = "\x01";

export function encodeDefinition(definition: Definition): Bytes {
  return VERSION + bytesOfText(textOfTree(definition));
}

export function decodeDefinition(stored: Bytes): Definition {
  if (stored[0] !== VERSION) throw unknownFormat("a table definition", stored);
  return JSON.parse(textOfBytes(stored.slice(1))) as Definition;
}

/** JSON without the positions of a parse tree, so that equal expressions have equal texts. */
export function textOfTree(tree: unknown): string {
  return JSON.stringify(tree, (field, value) => (/(location|list_start|list_end)$/.test(field) ? undefined : value));
}

export function unknownFormat(what: string, stored: Bytes): SqlError {
  return new SqlError("XX001", `${what} has format ${stored.charCodeAt(0)}, which this version cannot read`);
}

export function isSameRelation(a: RelationName, b: RelationName): boolean {
  return a.name === b.name && a.schema === b.schema;
}

export function hasConstraint(
  table: Pick<TableDefinition, "checks" | "foreignKeys" | "indexes">,
  name: string,
): boolean {
  const indexes = table.indexes.filter(({ constraint }) => constraint !== null);
  return [...table.checks, ...table.foreignKeys, ...indexes].some((constraint) => constraint.name === name);
}
