/**
 * The stored definitions of tables, indexes, sequences and enums. The format is a version byte followed by JSON.
 * Columns are referred to by name, and expressions are parse trees without source positions.
 */
import type { Node } from "libpg-query";
import { type Bytes, bytesOfText, textOfBytes } from "../../kit/byte-string.ts";
import { SqlError } from "../errors.ts";

type Commented = { readonly comment?: string | undefined };

/** The definition of a SQL sequence. Its counter is stored under a separate key. */
export type Sequence = Commented & {
  readonly id: number;
  readonly name: string;
  /** `start`, `increment`, `min` and `max` are decimal strings, because JSON has no bigint. */
  readonly start: string;
  readonly increment: string;
  readonly min: string;
  readonly max: string;
  /**
   * Set by ALTER SEQUENCE or setval. The sequence then uses the new counter `counter`, and continues at `value`, or one
   * increment after it if `isCalled`.
   */
  readonly restart?: { readonly counter: number; readonly value: string; readonly isCalled: boolean } | undefined;
  /** OID of the sequence's data type. Defaults to the type of the column that owns the sequence. */
  readonly typeOid?: number;
};

export type ColumnDefinition = Commented & {
  readonly name: string;
  /** The column's position in stored rows, counted from 1. The position of a dropped column is never reused. */
  readonly attribute: number;
  readonly typeOid: number;
  readonly modifier: number;
  readonly isNotNull: boolean;
  readonly default: Node | null;
  /** The sequence that this column owns, or null. */
  readonly sequence: Sequence | null;
  /** True if the column owns a sequence, but its default value does not come from that sequence. */
  readonly isSequenceUnused?: true | undefined;
  readonly identity: "always" | "by default" | null;
  /** The encoded value that the column has in rows written before it was added. Null stands for SQL NULL. */
  readonly missing: Bytes | null;
};

export type IndexDefinition = Commented & {
  readonly id: number;
  readonly name: string;
  /** The index's keys, each a column name or an expression. */
  readonly keys: readonly (string | Node)[];
  /**
   * The sort options declared for each key, such as "DESC NULLS LAST", or "" for none. They are only for display: every
   * index is stored in ascending order.
   */
  readonly orders?: readonly string[] | undefined;
  readonly predicate: Node | null;
  readonly isUnique: boolean;
  /**
   * The kind of constraint that this index enforces, or null for a plain index. The constraint has the same name as the
   * index.
   */
  readonly constraint: "primary key" | "unique" | null;
  readonly constraintComment?: string | undefined;
  /** True if the table's rows are stored under this index's keys, so that the index has no entries of its own. */
  readonly isClustered: boolean;
};

export type Check = Commented & { readonly name: string; readonly condition: Node };

export type RelationName = { readonly schema: string; readonly name: string };

export type ReferentialAction = "no action" | "restrict" | "cascade" | "set null";

/** A foreign key constraint. The definitions of the child table and of the parent table each hold a copy. */
export type ForeignKey = Commented & {
  readonly name: string;
  readonly child: RelationName;
  readonly childColumns: readonly string[];
  readonly parent: RelationName;
  readonly parentColumns: readonly string[];
  /** The name of the parent table's unique index on `parentColumns`. */
  readonly index: string;
  readonly onDelete: ReferentialAction;
  readonly onUpdate: ReferentialAction;
};

export type TableDefinition = RelationName & {
  readonly kind: "table";
  /** The table's id, which is also its Postgres OID. */
  readonly id: number;
  /** The highest attribute number given to a column so far, including dropped columns. */
  readonly attributes: number;
  readonly columns: readonly ColumnDefinition[];
  /** The table's indexes in creation order, which is also the order in which uniqueness is checked. */
  readonly indexes: readonly IndexDefinition[];
  readonly checks: readonly Check[];
  readonly foreignKeys: readonly ForeignKey[];
  readonly referencedBy: readonly ForeignKey[];
  /**
   * Copies of the definitions of the enums that the table's columns and expressions use, so that the table lock also
   * protects them.
   */
  readonly enums?: readonly EnumDefinition[] | undefined;
  readonly comment?: string | undefined;
};

export type EnumDefinition = RelationName & {
  readonly kind: "enum";
  /** `id` is the OID of the enum type, and `arrayId` is the OID of its array type. */
  readonly id: number;
  readonly arrayId: number;
  /** The enum's labels in sort order. Rows and indexes store a label's `order`, which never changes. */
  readonly labels: readonly { readonly label: string; readonly order: number }[];
  readonly comment?: string | undefined;
};

/** A sequence that no column owns. */
export type FreeSequence = { readonly kind: "sequence"; readonly table: null; readonly sequence: Sequence };

/**
 * A catalogue entry. All kinds share the namespace of a schema. The entry of an index, or of a sequence that a column
 * owns, only names the table whose definition has the details.
 */
export type Definition =
  | TableDefinition
  | EnumDefinition
  | FreeSequence
  | { readonly kind: "index" | "sequence"; readonly table: string };

/**
 * The version bytes of stored definitions. Version 2 is written only for definitions that a reader of version 1 would
 * misinterpret.
 */
const VERSIONS = ["\x01", "\x02"];

export function encodeDefinition(definition: Definition): Bytes {
  return VERSIONS[Number(needsVersion2(definition))] + bytesOfText(textOfTree(definition));
}

function needsVersion2(definition: Definition): boolean {
  if (definition.kind !== "table") return definition.kind === "enum" || definition.table === null;
  const isAltered = ({ sequence, isSequenceUnused }: ColumnDefinition): boolean =>
    (isSequenceUnused ?? sequence?.restart ?? sequence?.typeOid) !== undefined;
  return definition.enums !== undefined || definition.columns.some(isAltered);
}

export function decodeDefinition(stored: Bytes): Definition {
  if (!VERSIONS.includes(stored[0]!)) throw unknownFormat("a table definition", stored);
  return JSON.parse(textOfBytes(stored.slice(1))) as Definition;
}

export function counterOf({ id, restart }: Sequence): number {
  return restart?.counter ?? id;
}

/**
 * True if the column is a serial column: its default is the next value of a sequence that it owns, and it is not an
 * identity column.
 */
export function isSerial({ sequence, isSequenceUnused, identity }: ColumnDefinition): boolean {
  return sequence !== null && !isSequenceUnused && identity === null;
}

/** Serialises a parse tree as JSON without its source positions, so that equal expressions have equal texts. */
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
