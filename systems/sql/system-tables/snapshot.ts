/**
 * A snapshot of the catalogue as one statement sees it, with an OID for each object. The system tables are computed
 * from it.
 */
import { arrayOfBytes, bytesOfText } from "../../kit/byte-string.ts";
import { crc32 } from "../../kit/checksum.ts";
import type { Check, ForeignKey, RelationName, Sequence } from "../catalog/definition.ts";
import { listRelations, listSchemas } from "../catalog/listing.ts";
import type { Column, Index, Table } from "../catalog/table.ts";
import type { Execution } from "../execution.ts";
import type { SqlType, Value } from "../types/index.ts";
import { BUILT_IN_TYPES } from "../types/registry.ts";

type Named = RelationName & { readonly oid: number; readonly comment?: string | undefined };

export type TableRelation = Named & { readonly kind: "r"; readonly table: Table };
export type IndexRelation = Named & { readonly kind: "i"; readonly table: Table; readonly index: Index };
export type SequenceRelation = Named & {
  readonly kind: "S";
  readonly sequence: Sequence;
  readonly typeOid: number;
  readonly owner: { readonly table: Table; readonly column: Column } | null;
};
export type Relation = TableRelation | IndexRelation | SequenceRelation;

export type Constraint = Named & { readonly table: Table } & (
    | { readonly kind: "p" | "u"; readonly index: Index }
    | { readonly kind: "c"; readonly check: Check }
    | { readonly kind: "f"; readonly key: ForeignKey; readonly parent: Table; readonly index: Index }
  );

export type NamedType = Named & { readonly type: SqlType };

export type Snapshot = {
  readonly execution: Execution;
  /** The search path: the schemas in which an unqualified name is looked up, after pg_catalog. */
  readonly path: readonly string[];
  readonly schemas: ReadonlyMap<string, number>;
  readonly tables: readonly Table[];
  readonly indexes: readonly IndexRelation[];
  readonly sequences: readonly SequenceRelation[];
  readonly relations: ReadonlyMap<number, Relation>;
  readonly constraints: ReadonlyMap<number, Constraint>;
  readonly types: ReadonlyMap<number, NamedType>;
  relationNamed(name: RelationName): Relation | undefined;
  /**
   * Returns an OID for an object that has no id in the store, by hashing `identity`. The OID is the same in every
   * statement, unless two hashes collide.
   */
  derivedOid(identity: string): number;
  /** Returns the result of `compute`, cached under `key` for the rest of the statement. */
  once<Result>(key: string, compute: () => Result): Result;
};

/** One row of a system relation, as a map from column names to values. */
export type Fields = { readonly [column: string]: Value | undefined };
export type Sources = { readonly [relation: string]: (snapshot: Snapshot) => readonly Fields[] };

/**
 * The OID of the role that owns all objects. There are no real roles, so it always stands for the current session's
 * user.
 */
export const OWNER_OID = 10;
const SCHEMA_OIDS = { pg_catalog: 11, public: 2_200, information_schema: 13_207 };

export function snapshotOf(execution: Execution): Promise<Snapshot> {
  execution.catalogue ??= read(execution);
  return execution.catalogue;
}

const byOid = <Item extends Named>(items: readonly Item[]): Map<number, Item> =>
  new Map(items.map((item) => [item.oid, item]));
const keyOf = ({ schema, name }: RelationName): string => `${schema}\0${name}`;

async function read(execution: Execution): Promise<Snapshot> {
  const results = new Map<string, unknown>();
  const once: Snapshot["once"] = (key, compute) =>
    (results.has(key) ? results : results.set(key, compute())).get(key) as ReturnType<typeof compute>;
  const taken = new Set<number>();
  const derivedOid = (identity: string): number =>
    once(`oid ${identity}`, () => {
      let oid = (crc32(arrayOfBytes(bytesOfText(identity))) | 0x8000_0000) >>> 0;
      while (taken.size === taken.add(oid).size) oid = ((oid + 1) | 0x8000_0000) >>> 0;
      return oid;
    });
  const schemas = new Map(Object.entries(SCHEMA_OIDS));
  for (const name of await listSchemas(execution)) if (!schemas.has(name)) schemas.set(name, derivedOid(name));
  const listing = await listRelations(execution);
  const tables = listing.tables.sort((a, b) => a.id - b.id);
  const named = (schema: string, { id, name, comment }: Table | Index | Sequence): Named => ({
    oid: id,
    schema,
    name,
    comment,
  });
  const indexes = tables.flatMap((table) =>
    table.indexes.map((index) => ({ ...named(table.schema, index), kind: "i" as const, table, index })),
  );
  const sequences = listing.sequences.map((one) => ({
    ...one,
    ...named(one.schema, one.sequence),
    kind: "S" as const,
  }));
  const relations: Relation[] = [
    ...tables.map((table) => ({ ...named(table.schema, table), kind: "r" as const, table })),
    ...indexes,
    ...sequences,
  ];
  const names = new Map(relations.map((relation) => [keyOf(relation), relation]));
  const relationNamed: Snapshot["relationNamed"] = (name) => names.get(keyOf(name));
  const types = [
    ...BUILT_IN_TYPES.map((type) => ({ oid: type.oid, schema: "pg_catalog", name: type.name, type })),
    ...listing.enums.flatMap((type) => {
      const { schema, name, comment } = type.enumeration!;
      return [
        { oid: type.oid, schema, name, comment, type },
        { oid: type.arrayOid, schema, name: `_${name}`, type: type.array! },
      ];
    }),
  ];
  return {
    execution,
    path: execution.environment.path ?? [],
    schemas,
    tables,
    indexes,
    sequences,
    relations: byOid(relations),
    get constraints() {
      return once("constraints", () =>
        byOid(tables.flatMap((table) => constraintsOf(table, { relationNamed, derivedOid }))),
      );
    },
    types: byOid(types),
    relationNamed,
    derivedOid,
    once,
  };
}

function constraintsOf(table: Table, found: Pick<Snapshot, "relationNamed" | "derivedOid">): Constraint[] {
  const named = (name: string, comment: string | undefined): Named & { table: Table } => {
    return { oid: found.derivedOid(`${keyOf(table)}\0${name}`), schema: table.schema, name, comment, table };
  };
  return [
    ...table.checks.map((check): Constraint => ({ ...named(check.name, check.comment), kind: "c", check })),
    ...table.indexes.flatMap((index): Constraint[] => {
      const kind = index.constraint === "unique" ? "u" : "p";
      return index.constraint === null ? [] : [{ ...named(index.name, index.constraintComment), kind, index }];
    }),
    ...table.foreignKeys.map((key): Constraint => {
      const { table: parent, index } = found.relationNamed({ ...key.parent, name: key.index }) as IndexRelation;
      return { ...named(key.name, key.comment), kind: "f", key, parent, index };
    }),
  ];
}
