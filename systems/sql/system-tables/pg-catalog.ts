/**
 * Produces the rows of the pg_catalog tables. A column that a row omits defaults to false for bool, 0 for int2, int4
 * and oid, "" for "char", and null otherwise.
 */
import type { Node } from "libpg-query";
import type { Column, Table } from "../catalog/table.ts";
import { namesOfKeys } from "../ddl/names.ts";
import type { SessionExecution } from "../session/context.ts";
import { millisecondsOf, PARAMETERS } from "../session/parameters.ts";
import { reference } from "../types/catalogue.ts";
import { type SqlType, TYPES } from "../types/index.ts";
import { attributesOf, constrainedColumns, defaultsOf, dependencies, descriptions } from "./links.ts";
import { bindKey, hasDefault, indexText, treeOf } from "./definitions.ts";
import {
  type Constraint,
  type Fields,
  type Sources,
  type IndexRelation,
  type NamedType,
  OWNER_OID,
  type Relation,
  type Snapshot,
} from "./snapshot.ts";

export const DATABASE_OWNER = { oid: 6_171, rolname: "pg_database_owner" } as const;
const ACCESS_METHODS = { r: 2, i: 403, S: 0 };
const DEFAULT_TABLESPACE = 1_663;
const UTF8 = 6;

/**
 * True if the catalogue must report that the table has triggers. Postgres enforces foreign keys with triggers, so
 * clients look for foreign keys only if this flag is set.
 */
const hasTriggers = ({ foreignKeys, referencedBy }: Table): boolean => foreignKeys.length + referencedBy.length > 0;

/** Returns the storage attributes that Postgres would report for a type in pg_type and pg_attribute. */
function storageOf(type: SqlType): { byval: boolean; align: string; storage: string; collation: number } {
  const { length, element } = type;
  const base = element ?? type;
  const isWide = base.length === 8 || base === TYPES.interval;
  return {
    byval: length > 0 && length <= 8,
    align: isWide ? "d" : length === 2 ? "s" : length < 0 || length === 4 ? "i" : "c",
    storage: length > 0 ? "p" : type === TYPES.numeric ? "m" : "x",
    collation: base === TYPES.name ? 950 : base.category === "S" ? 100 : 0,
  };
}

function prefixed(prefix: string, fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [prefix + name, value]));
}

function typeRow({ schemas }: Snapshot, { oid, schema, name, type }: NamedType): Fields {
  const fields = {
    ...storageOf(type),
    name,
    namespace: schemas.get(schema),
    owner: OWNER_OID,
    len: type.length,
    type: type.enumeration ? "e" : "PX".includes(type.category) ? "p" : "b",
    category: type.category,
    ispreferred: type.isPreferred,
    isdefined: true,
    delim: ",",
    elem: type.element?.oid,
    array: type.arrayOid,
    typmod: -1,
  };
  return { oid, ...prefixed("typ", fields) };
}

function classRow({ schemas }: Snapshot, relation: Relation): Fields {
  const { oid, name, schema, kind } = relation;
  const table = kind === "r" ? relation.table : undefined;
  const fields = {
    name,
    kind,
    namespace: schemas.get(schema),
    owner: OWNER_OID,
    am: ACCESS_METHODS[kind],
    filenode: oid,
    // A `reltuples` of -1 means that the rows have never been counted.
    tuples: -1,
    hasindex: table && table.indexes.length > 0,
    persistence: "p",
    natts: kind === "i" ? relation.index.keys.length : table?.attributes,
    checks: table?.checks.length,
    hastriggers: table && hasTriggers(table),
    ispopulated: true,
    replident: table ? "d" : "n",
  };
  return { oid, ...prefixed("rel", fields) };
}

function attributeRow(
  relid: number,
  num: number,
  name: string,
  of: Pick<Column, "type" | "modifier"> | null,
  more?: Fields,
): Fields {
  const typed = of && {
    ...storageOf(of.type),
    typid: of.type.oid,
    len: of.type.length,
    ndims: Number(of.type.element !== null),
  };
  const usual = { stattarget: -1, cacheoff: -1, typmod: of?.modifier ?? -1, islocal: true };
  return prefixed("att", {
    relid,
    num,
    name,
    ...usual,
    ...(typed ?? { isdropped: true, align: "i", storage: "p" }),
    ...more,
  });
}

function attributesOfTable({ id, attributes, columns }: Table): Fields[] {
  const present = new Map(columns.map((column) => [column.attribute, column]));
  return Array.from({ length: attributes }, (_, at) => {
    const column = present.get(at + 1);
    if (column === undefined) return attributeRow(id, at + 1, `........pg.dropped.${at + 1}........`, null);
    const identity = column.identity === null ? "" : column.identity === "always" ? "a" : "d";
    return attributeRow(id, at + 1, column.name, column, {
      notnull: column.isNotNull,
      hasdef: hasDefault(column),
      identity,
    });
  });
}

function attributesOfIndex(snapshot: Snapshot, { oid, table, index }: IndexRelation): Fields[] {
  return namesOfKeys(index.keys).map((name, at) =>
    attributeRow(
      oid,
      at + 1,
      name,
      table.columns[index.columns[at]!] ?? bindKey(snapshot, table, index.keys[at] as Node),
    ),
  );
}

function indexRow({ oid, table, index }: IndexRelation): Fields {
  const expressions = index.keys.filter((key) => typeof key !== "string");
  const optionOf = (order = ""): number => (order.startsWith("DESC") ? 1 : 0) + (/^DESC$|FIRST/.test(order) ? 2 : 0);
  const fields = {
    relid: table.id,
    natts: index.keys.length,
    nkeyatts: index.keys.length,
    isunique: index.isUnique,
    isprimary: index.constraint === "primary key",
    ...{ immediate: true, isvalid: true, isready: true, islive: true },
    key: attributesOf(table, index.keys),
    option: index.keys.map((_, at) => optionOf(index.orders?.[at])),
    pred: index.predicate && treeOf({ condition: index.predicate }),
  };
  return {
    indexrelid: oid,
    indexprs: expressions.length > 0 ? treeOf({ keys: expressions }) : null,
    ...prefixed("ind", fields),
  };
}

function constraintRow({ schemas }: Snapshot, constraint: Constraint): Fields {
  const { oid, name, schema, table, kind } = constraint;
  const key = attributesOf(table, constrainedColumns(constraint));
  const codeOf = (action: string): string => (action === "no action" ? "a" : action === "set null" ? "n" : action[0]!);
  const fields = {
    name,
    namespace: schemas.get(schema),
    type: kind,
    validated: true,
    relid: table.id,
    islocal: true,
    noinherit: kind !== "c",
    key: key.length > 0 ? key : null,
    ...(kind === "c" ? { bin: treeOf({ condition: constraint.check.condition }) } : { indid: constraint.index.id }),
    ...(kind === "f"
      ? {
          frelid: constraint.parent.id,
          fupdtype: codeOf(constraint.key.onUpdate),
          fdeltype: codeOf(constraint.key.onDelete),
          fmatchtype: "s",
          fkey: attributesOf(constraint.parent, constraint.key.parentColumns),
        }
      : { fupdtype: " ", fdeltype: " ", fmatchtype: " " }),
  };
  return { oid, ...prefixed("con", fields) };
}

export const PG_CATALOG: Sources = {
  pg_am: () => [
    { oid: ACCESS_METHODS.r, amname: "heap", amhandler: reference(3, "heap_tableam_handler"), amtype: "t" },
    { oid: ACCESS_METHODS.i, amname: "btree", amhandler: reference(330, "bthandler"), amtype: "i" },
  ],
  pg_attrdef: (snapshot) =>
    defaultsOf(snapshot).map(({ oid, table, column: { attribute } }) => ({
      oid,
      adrelid: table.id,
      adnum: attribute,
      adbin: treeOf({ attribute }),
    })),
  pg_attribute: (snapshot) => [
    ...snapshot.tables.flatMap(attributesOfTable),
    ...snapshot.indexes.flatMap((index) => attributesOfIndex(snapshot, index)),
  ],
  pg_class: (snapshot) => [...snapshot.relations.values()].map((relation) => classRow(snapshot, relation)),
  pg_collation: () =>
    Object.entries({ default: 100, C: 950, POSIX: 951 }).map(([name, oid]) => ({
      oid,
      ...prefixed("coll", { name, namespace: 11, owner: OWNER_OID, encoding: -1 }),
    })),
  pg_constraint: (snapshot) => [...snapshot.constraints.values()].map((one) => constraintRow(snapshot, one)),
  pg_database: ({ execution }) => {
    const fields = { dba: OWNER_OID, locprovider: "c", allowconn: true, connlimit: -1, collate: "C", ctype: "C" };
    const name = execution.environment.database;
    return [{ oid: 5, encoding: UTF8, ...prefixed("dat", { name, tablespace: DEFAULT_TABLESPACE, ...fields }) }];
  },
  pg_depend: dependencies,
  pg_description: descriptions,
  pg_enum: ({ types, derivedOid }) =>
    [...types.values()].flatMap(({ oid, type }) =>
      (type.enumeration?.labels ?? []).map(({ label, order }) => ({
        oid: derivedOid(`${oid} ${order}`),
        ...prefixed("enum", { typid: oid, sortorder: Math.fround(order), label }),
      })),
    ),
  pg_index: ({ indexes }) => indexes.map(indexRow),
  pg_indexes: (snapshot) =>
    snapshot.indexes.map(({ schema, name, table, index }) => ({
      schemaname: schema,
      tablename: table.name,
      indexname: name,
      indexdef: indexText(snapshot, table, index),
    })),
  pg_namespace: ({ schemas }) =>
    [...schemas].map(([nspname, oid]) => {
      const role = DATABASE_OWNER.rolname;
      if (nspname !== "public") return { oid, nspname, nspowner: OWNER_OID };
      return { oid, nspname, nspowner: DATABASE_OWNER.oid, nspacl: [`${role}=UC/${role}`, `=U/${role}`] };
    }),
  pg_roles: ({ execution }) => [
    { oid: OWNER_OID, rolname: execution.environment.user, rolsuper: true, rolcanlogin: true },
    DATABASE_OWNER,
  ],
  pg_sequence: ({ sequences }) =>
    sequences.map(({ oid, typeOid, sequence }) => {
      const bounds = (["start", "increment", "min", "max"] as const).map((name) => [name, BigInt(sequence[name])]);
      return prefixed("seq", { relid: oid, typid: typeOid, cache: 1n, ...Object.fromEntries(bounds) });
    }),
  pg_settings: ({ execution }) => {
    const { context } = execution as SessionExecution;
    return PARAMETERS.map(({ name }) => {
      const text = context.setting(name)!;
      return { name, setting: name.endsWith("_timeout") ? String(millisecondsOf(text)) : text };
    });
  },
  pg_statio_all_tables: ({ tables }) =>
    tables.map(({ id, schema, name }) => ({ relid: id, schemaname: schema, relname: name })),
  pg_tables: ({ tables, execution }) =>
    tables.map((table) => ({
      schemaname: table.schema,
      tablename: table.name,
      tableowner: execution.environment.user,
      hasindexes: table.indexes.length > 0,
      hastriggers: hasTriggers(table),
    })),
  pg_tablespace: () => [{ oid: DEFAULT_TABLESPACE, spcname: "pg_default", spcowner: OWNER_OID }],
  pg_type: (snapshot) => [...snapshot.types.values()].map((type) => typeRow(snapshot, type)),
};
