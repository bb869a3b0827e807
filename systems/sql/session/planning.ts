/** Locks the tables of a statement, and finds a plan that fits their current definitions. */
import type { Waiting } from "../../transactions/index.ts";
import { type OpenTables, usesOf } from "../catalog/open-tables.ts";
import type { Catalog } from "../expressions/scope.ts";
import { namesIn, planStatement } from "../plan.ts";
import { catalogueFunctionOf } from "../system-tables/functions.ts";
import { systemTableOf } from "../system-tables/tables.ts";
import type { SqlType } from "../types/index.ts";
import { sessionFunctionOf } from "./functions.ts";
import { sequenceFunctionOf, sequenceTableOf } from "./sequences.ts";
import type { Compiled, Statement } from "./statements.ts";

/**
 * The declared types of a statement's first parameters, with null for a type to infer. Null as a whole if the statement
 * may not have parameters.
 */
export type Declared = readonly (SqlType | null)[] | null;

export const routineOf: Catalog["routine"] = (name, types) =>
  sessionFunctionOf(name, types) ?? sequenceFunctionOf(name, types) ?? catalogueFunctionOf(name, types);

export function catalogOf(tables: OpenTables, zoneUs: number): Catalog {
  return catalogIn({ tables }, zoneUs);
}

/**
 * Returns a catalogue that looks names up in `source.tables`. It must not be used after `source.tables` is set to null.
 */
function catalogIn(source: { tables: OpenTables | null }, zoneUs: number): Catalog {
  return {
    zoneUs,
    type: (name) => source.tables!.enumeration(name),
    table: (name) => source.tables!.table(name),
    virtualTable: (name) => systemTableOf(name) ?? sequenceTableOf(name, source.tables!),
    routine: routineOf,
  };
}

/**
 * Plans a statement, and then detaches the plan's catalogue from `tables`. Plans are cached, and must not keep a
 * transaction and its locks in memory.
 */
function planDetached({ node }: Statement, tables: OpenTables, types: Declared, zoneUs: number): Compiled["plan"] {
  const source: { tables: OpenTables | null } = { tables };
  const plan = planStatement(node, catalogIn(source, zoneUs), types);
  source.tables = null;
  return plan;
}

/**
 * Locks the tables that a statement uses, and reads the enum types that it names. Returns undefined instead of a
 * promise if all locks are already held and it names no enum.
 */
export function openTables(statement: Statement, tables: OpenTables, waiting: Waiting): Promise<void> | undefined {
  if (statement.uses === null) {
    const { relations, enums } = namesIn(statement.node);
    statement.uses = usesOf(statement.node, relations).filter(({ relation }) => systemTableOf(relation) === null);
    statement.enums = enums;
  }
  const { uses, enums = [] } = statement;
  if (enums.length > 0) return tables.open(uses, waiting).then(() => tables.readEnums(enums, waiting.signal));
  return tables.hasOpened(uses) ? undefined : tables.open(uses, waiting);
}

export function isCurrent(compiled: Compiled, { uses }: Statement, tables: OpenTables): boolean {
  return uses!.every(({ relation }, i) => tables.find(relation) === compiled.tables[i]);
}

export function isValid(compiled: Compiled, statement: Statement, tables: OpenTables, zoneUs: number): boolean {
  if (compiled.zoneUs !== zoneUs || !isCurrent(compiled, statement, tables)) return false;
  return statement.enums!.every((name, i) => tables.enumeration(name) === compiled.enums![i]);
}

/**
 * Returns the statement's cached plan if it is still valid, and otherwise plans it again. The statement's tables must
 * be locked.
 */
export function compile(statement: Statement, tables: OpenTables, types: Declared, zoneUs: number): Compiled {
  const declared = types?.map((type) => type?.oid ?? 0).join() ?? "none";
  const known = statement.compiled;
  if (known?.declared === declared && isValid(known, statement, tables, zoneUs)) return known;
  statement.compiled = {
    plan: planDetached(statement, tables, types, zoneUs),
    declared,
    zoneUs,
    tables: statement.uses!.map(({ relation }) => tables.find(relation)),
    enums: statement.enums!.map((name) => tables.enumeration(name)),
  };
  return statement.compiled;
}
