/**
 * What the store holds about a relation: a version byte, then JSON. Columns are referred to by name, and expressions
 * are parse trees without positions.
 */
import type { Node } from "libpg-query";
import { type Bytes, bytesOfText, textOfBytes } from "../../kit/byte-string.ts";
import { SqlError } from "../errors.ts";

type Commented = { readonly comment?: string | undefined };

/** Its counter is a key of its own. */
export type Sequence = Commented & {
  readonly id: number;
  readonly name: string;
  /** Decimal integers, since JSON has no bigint. */
  readonly start: string;
  readonly increment: string;
  readonly min: string;
  readonly max: string;
  /** After ALTER SEQUENCE or setval, a new counter goes on from `value`, or from its successor if it `isCalled`. */
  readonly restart?: { readonly counter: number; readonly value: string; readonly isCalled: boolean } | undefined;
  /** Default: the type of the column that owns it. */
  readonly typeOid?: number;
};

export type ColumnDefinition = Commented & {
  readonly name: string;
  /** Its place in stored rows, from 1. The place of a dropped column is not used again. */
  readonly attribute: number;
  readonly typeOid: number;
  readonly modifier: number;
  readonly isNotNull: boolean;
  readonly default: Node | null;
  /** The sequence that it owns. */
  readonly sequence: Sequence | null;
  /** It owns a sequence, which is not its default. */
  readonly isSequenceUnused?: true | undefined;
  readonly identity: "always" | "by default" | null;
  /** The stored form of its value in rows that were written before it was added. */
  readonly missing: Bytes | null;
};

export type IndexDefinition = Commented & {
  readonly id: number;
  readonly name: string;
  /** Names of columns, or expressions. */
  readonly keys: readonly (string | Node)[];
  /** For each key, "" or what followed it, such as "DESC NULLS LAST". It is only shown: every index ascends. */
  readonly orders?: readonly string[] | undefined;
  readonly predicate: Node | null;
  readonly isUnique: boolean;
  /** The constraint, of the same name, that it belongs to. */
  readonly constraint: "primary key" | "unique" | null;
  readonly constraintComment?: string | undefined;
  /** It has no entries: the table's rows are stored under its keys. */
  readonly isClustered: boolean;
};

export type Check = Commented & { readonly name: string; readonly condition: Node };

export type RelationName = { readonly schema: string; readonly name: string };

export type ReferentialAction = "no action" | "restrict" | "cascade" | "set null";

/** Both tables hold a copy. */
export type ForeignKey = Commented & {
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
  /** Copies of the enumerations that its columns and expressions use, so that its lock covers them. */
  readonly enums?: readonly EnumDefinition[] | undefined;
  readonly comment?: string | undefined;
};

export type EnumDefinition = RelationName & {
  readonly kind: "enum";
  /** Its OID, and that of its array type. */
  readonly id: number;
  readonly arrayId: number;
  /** In their order. Rows and indexes hold a label's `order`, which never changes. */
  readonly labels: readonly { readonly label: string; readonly order: number }[];
  readonly comment?: string | undefined;
};

/** A sequence that no column owns. */
export type FreeSequence = { readonly kind: "sequence"; readonly table: null; readonly sequence: Sequence };

/** They all share the names of a schema. The entry of an index or an owned sequence names its table. */
export type Definition =
  | TableDefinition
  | EnumDefinition
  | FreeSequence
  | { readonly kind: "index" | "sequence"; readonly table: string };

/** Version 2 is written only where a reader of version 1 would go wrong. */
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

/** Whether the column's default is the next value of its own sequence, without being an identity. */
export function isSerial({ sequence, isSequenceUnused, identity }: ColumnDefinition): boolean {
  return sequence !== null && !isSequenceUnused && identity === null;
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
