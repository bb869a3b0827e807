/** Locks the tables of a statement, and finds a plan that fits their current definitions. */
import type { Waiting } from "../../transactions/index.ts";
import { type OpenTables, usesOf } from "../catalog/open-tables.ts";
import type { Catalog } from "../expressions/scope.ts";
import { planStatement, relationsOf } from "../plan.ts";
import { catalogueFunctionOf } from "../system-tables/functions.ts";
import { systemTableOf } from "../system-tables/tables.ts";
import type { SqlType } from "../types/index.ts";
import { sessionFunctionOf } from "./functions.ts";
import type { Compiled, Statement } from "./statements.ts";

/** The types of the first parameters, with null for one to infer. Null if the statement may have no parameters. */
export type Declared = readonly (SqlType | null)[] | null;

export function catalogOf(tables: OpenTables): Catalog {
  return {
    table: (name) => tables.table(name),
    virtualTable: systemTableOf,
    routine: (name, types) => sessionFunctionOf(name, types) ?? catalogueFunctionOf(name, types),
  };
}

/** Returns a promise only if the transaction lacks a lock. */
export function openTables(statement: Statement, tables: OpenTables, waiting: Waiting): Promise<void> | undefined {
  statement.uses ??= usesOf(statement.node, relationsOf(statement.node)).filter(
    ({ relation }) => systemTableOf(relation) === null,
  );
  return tables.hasOpened(statement.uses) ? undefined : tables.open(statement.uses, waiting);
}

export function isCurrent(compiled: Compiled, { uses }: Statement, tables: OpenTables): boolean {
  return uses!.every(({ relation }, i) => tables.find(relation) === compiled.tables[i]);
}

/** The statement's tables must be open. */
export function compile(statement: Statement, tables: OpenTables, types: Declared): Compiled {
  const declared = types?.map((type) => type?.oid ?? 0).join() ?? "none";
  const known = statement.compiled;
  if (known?.declared === declared && isCurrent(known, statement, tables)) return known;
  const plan = planStatement(statement.node, catalogOf(tables), types);
  statement.compiled = { plan, declared, tables: statement.uses!.map(({ relation }) => tables.find(relation)) };
  return statement.compiled;
}
