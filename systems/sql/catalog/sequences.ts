/**
 * Finds, locks and updates sequences by name. A sequence that a column owns is stored in its table's definition, and is
 * protected by that table's lock.
 */
import type { LockMode } from "../../transactions/index.ts";
import { SqlError } from "../errors.ts";
import type { Execution } from "../execution.ts";
import { counterKey } from "../storage/keys.ts";
import { counterOf, type RelationName, type Sequence } from "./definition.ts";
import type { Column, Table } from "./table.ts";

export type LocatedSequence = RelationName & {
  readonly sequence: Sequence;
  readonly typeOid: number;
  readonly owner: { readonly table: Table; readonly column: Column } | null;
};

export type SequenceState = { readonly value: bigint; readonly isCalled: boolean };

export function sequencesOf(table: Table): LocatedSequence[] {
  return table.columns.flatMap((column) => {
    const { sequence } = column;
    if (sequence === null) return [];
    const typeOid = sequence.typeOid ?? column.typeOid;
    return { schema: table.schema, name: sequence.name, sequence, typeOid, owner: { table, column } };
  });
}

export function freeSequence(schema: string, sequence: Sequence): LocatedSequence {
  return { schema, name: sequence.name, sequence, typeOid: sequence.typeOid!, owner: null };
}

/**
 * Locks the definition that stores the sequence `of`, and returns the sequence, or null if it does not exist. It loops
 * because the sequence's owner may change while it waits for the lock.
 */
export async function lockSequence(
  execution: Execution,
  of: RelationName,
  mode: LockMode,
): Promise<LocatedSequence | null> {
  const { tables, waiting } = execution;
  const { schema, name } = of;
  for (let entry = tables.entryOfSequence(of) ?? (await tables.peek(of)); ; entry = await tables.peek(of)) {
    if (entry === null || entry.kind === "enum") return null;
    if (entry.kind !== "sequence") throw new SqlError("42809", `"${name}" is not a sequence`);
    const holder = { schema, name: entry.table ?? name };
    const locked = await tables.lock(holder, mode, waiting);
    if (entry.table === null && locked?.kind === "sequence" && locked.table === null)
      return freeSequence(schema, locked.sequence);
    const found = locked?.kind === "table" && sequencesOf(tables.named(holder)!).find((one) => one.name === name);
    if (found) return found;
    await execution.checkpoint();
  }
}

export async function requireSequence(
  execution: Execution,
  of: RelationName,
  mode: LockMode,
): Promise<LocatedSequence> {
  const found = await lockSequence(execution, of, mode);
  if (found !== null) return found;
  throw new SqlError("42P01", `relation "${of.schema === "public" ? "" : `${of.schema}.`}${of.name}" does not exist`);
}

/**
 * Returns the sequence's current position, from its latest stored counter. No front end has handed out a value beyond
 * that position.
 */
export async function stateOf({ transaction, tables }: Execution, sequence: Sequence): Promise<SequenceState> {
  const reserved = await transaction.latest().get(counterKey(counterOf(sequence)));
  return tables.database.stateOf(sequence, Number(reserved ?? 0));
}

/**
 * Returns a copy of the sequence that continues from `state`, and deletes the old counter. The copy has a new counter,
 * so front ends stop using the blocks of values that they reserved earlier.
 */
export async function restarted(execution: Execution, sequence: Sequence, state: SequenceState): Promise<Sequence> {
  execution.transaction.delete(counterKey(counterOf(sequence)));
  const counter = await execution.tables.database.newId();
  return { ...sequence, restart: { counter, value: `${state.value}`, isCalled: state.isCalled } };
}

/**
 * Writes the new version of a locked sequence into the definition that stores it: its own, or that of the table that
 * owns it.
 */
export function storeSequence(
  { tables }: Execution,
  { schema, name, owner }: LocatedSequence,
  sequence: Sequence,
): void {
  if (owner === null) {
    tables.define({ schema, name: sequence.name }, { kind: "sequence", table: null, sequence });
    return;
  }
  const { definition } = tables.named(owner.table)!;
  const columns = definition.columns.map((column) =>
    column.sequence?.name === name ? { ...column, sequence } : column,
  );
  tables.define(definition, { ...definition, columns });
}
