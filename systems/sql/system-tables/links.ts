/** Produces the rows of pg_depend and pg_description, and finds the columns that constraints and indexes refer to. */
import type { Node } from "libpg-query";
import { isSerial } from "../catalog/definition.ts";
import { sequenceNameOf } from "../catalog/sequence-names.ts";
import { type Column, positionOf, type Table } from "../catalog/table.ts";
import { columnsIn } from "../ddl/names.ts";
import { nodesOf } from "../syntax.ts";
import { hasDefault } from "./definitions.ts";
import { classOid } from "./layouts.ts";
import type { Constraint, Fields, Snapshot } from "./snapshot.ts";

type Description = { objoid: number; classoid: number; objsubid: number; description: string };

export function attributesOf(table: Table, names: readonly (string | Node)[]): number[] {
  return names.map((name) => table.columns[positionOf(table, name)]?.attribute ?? 0);
}

/** Returns the names of the columns that a constraint covers in its own table. */
export function constrainedColumns(constraint: Constraint): readonly string[] {
  if (constraint.kind === "c") return columnsIn(constraint.check.condition);
  return constraint.kind === "f" ? constraint.key.childColumns : (constraint.index.keys as string[]);
}

export function defaultsOf({ tables, derivedOid }: Snapshot): { oid: number; table: Table; column: Column }[] {
  return tables.flatMap((table) =>
    table.columns
      .filter(hasDefault)
      .map((column) => ({ oid: derivedOid(`${table.id} ${column.attribute}`), table, column })),
  );
}

/**
 * Returns the rows of pg_depend. They include the dependencies that pg_dump needs to order its statements, and that
 * clients use to find a column's sequence.
 */
export function dependencies(snapshot: Snapshot): Fields[] {
  type Address = readonly [catalogue: string, oid: number, attribute?: number];
  const rows: Fields[] = [];
  const add = ([own, objid, objsubid]: Address, deptype: string, [other, refobjid, refobjsubid]: Address): void =>
    void rows.push({
      classid: classOid(own),
      objid,
      objsubid,
      refclassid: classOid(other),
      refobjid,
      refobjsubid,
      deptype,
    });
  for (const { oid, schema, kind } of snapshot.relations.values())
    if (kind !== "i") add(["pg_class", oid], "n", ["pg_namespace", snapshot.schemas.get(schema)!]);
  for (const { id, columns } of snapshot.tables)
    for (const { type, attribute } of columns)
      if ((type.element ?? type).enumeration) add(["pg_class", id, attribute], "n", ["pg_type", type.oid]);
  for (const { oid, owner } of snapshot.sequences)
    if (owner)
      add(["pg_class", oid], owner.column.identity ? "i" : "a", ["pg_class", owner.table.id, owner.column.attribute]);
  for (const { oid, table, index } of snapshot.indexes)
    for (const attribute of index.constraint ? [] : attributesOf(table, index.keys))
      add(["pg_class", oid], "a", ["pg_class", table.id, attribute]);
  for (const constraint of snapshot.constraints.values()) {
    const { oid, table, kind } = constraint;
    for (const attribute of attributesOf(table, constrainedColumns(constraint)))
      add(["pg_constraint", oid], "a", ["pg_class", table.id, attribute]);
    if (kind === "f")
      for (const { id } of [constraint.parent, constraint.index]) add(["pg_constraint", oid], "n", ["pg_class", id]);
    else if (kind !== "c") add(["pg_class", constraint.index.id], "i", ["pg_constraint", oid]);
  }
  for (const { oid, table, column } of defaultsOf(snapshot)) {
    add(["pg_attrdef", oid], "a", ["pg_class", table.id, column.attribute]);
    if (isSerial(column)) add(["pg_attrdef", oid], "n", ["pg_class", column.sequence!.id]);
    for (const name of nodesOf([column.default]).map(sequenceNameOf)) {
      const used = name && snapshot.relationNamed(name);
      if (used) add(["pg_attrdef", oid], "n", ["pg_class", used.oid]);
    }
  }
  return rows;
}

export function descriptions({ relations, constraints, types, tables, schemas }: Snapshot): Description[] {
  const of = (
    catalogue: string,
    objects: Iterable<{ oid: number; attribute?: number; comment?: string | undefined }>,
  ): Description[] =>
    [...objects].flatMap(({ oid, attribute = 0, comment }) =>
      comment === undefined
        ? []
        : { objoid: oid, classoid: classOid(catalogue), objsubid: attribute, description: comment },
    );
  return [
    ...of("pg_namespace", [{ oid: schemas.get("public")!, comment: "standard public schema" }]),
    ...of("pg_class", relations.values()),
    ...tables.flatMap(({ id, columns }) =>
      of(
        "pg_class",
        columns.map((column) => ({ ...column, oid: id })),
      ),
    ),
    ...of("pg_constraint", constraints.values()),
    ...of("pg_type", types.values()),
  ];
}
