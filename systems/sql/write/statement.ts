/**
 * The parts that INSERT, UPDATE and DELETE share: RETURNING, the row count, and the foreign key checks at the end of
 * the statement.
 */
import type { ReturningClause } from "libpg-query";
import type { Table } from "../catalog/table.ts";
import type { Execution, Outline, Row, Statement } from "../execution.ts";
import { evaluateAll, type Frame } from "../expressions/expression.ts";
import { Scope } from "../expressions/scope.ts";
import { bindTargets } from "../expressions/targets.ts";
import { sizeOfRow } from "../query/batches.ts";
import { reportRead } from "../row-access.ts";
import { type BoundTable, bindTable } from "../storage/bound-table.ts";
import { refuseOtherFields } from "../syntax.ts";
import { enforceForeignKeys } from "./foreign-keys.ts";
import { type Change, RowWriter } from "./row-writer.ts";

/**
 * The part of a write statement that writes its rows. It calls `report` for each written row, with a frame on which
 * RETURNING is evaluated.
 */
export type Body = (
  execution: Execution,
  writer: RowWriter,
  report: (frame: Frame) => Promise<void> | undefined,
) => Promise<void>;

export type Returning = ReturnType<typeof bindTargets> | null;

const BATCH_SIZE = 256;

export function bindReturning(clause: ReturningClause | undefined, scope: Scope): Returning {
  if (clause === undefined) return null;
  refuseOtherFields("RETURNING", clause, ["exprs"], { options: "RETURNING WITH" });
  return bindTargets(clause.exprs!, scope, "RETURNING");
}

export function bindWritten(table: Table, { binder }: Scope): BoundTable {
  return bindTable(table, new Scope(binder, null));
}

/**
 * Builds a write statement from `body`. The statement runs to completion before it returns its first row. Its command
 * tag is `tag` followed by the row count.
 */
export function writeStatement(
  tag: string,
  bound: BoundTable,
  input: Outline,
  scope: Scope,
  returning: Returning,
  body: Body,
): Statement {
  const cascaded = new WeakMap([[bound.table, bound]]);
  const bind = (table: Table): BoundTable => {
    if (!cascaded.has(table)) cascaded.set(table, bindWritten(table, scope));
    return cascaded.get(table)!;
  };
  const outline = {
    text: `${tag[0]}${tag.split(" ")[0]!.slice(1).toLowerCase()} on ${bound.table.name}`,
    inputs: [input],
  };
  scope.binder.outlines.push(outline);
  return {
    columns: returning?.columns ?? null,
    outline,
    run(execution) {
      const rows: Row[] = [];
      let count = 0;
      /** Number of RETURNING rows handed out so far, or null before the statement has run. */
      let sent: number | null = null;
      const keep = (row: Row): undefined => {
        execution.charge(sizeOfRow(row));
        rows.push(row);
      };
      const report = (frame: Frame): Promise<void> | undefined => {
        count += 1;
        if (returning === null) return undefined;
        if (execution.onAccess) reportRead(frame, scope, returning.expressions);
        const row = evaluateAll(returning.expressions, frame);
        return row instanceof Promise ? row.then(keep) : keep(row);
      };
      return {
        async next() {
          if (sent === null) {
            sent = 0;
            const changes: Change[] = [];
            await body(execution, new RowWriter(execution, bound, changes), report);
            if (changes.length > 0) {
              const enforce = () => enforceForeignKeys(execution, changes, bind);
              const postponed = scope.binder.postponed.get(execution);
              if (postponed === undefined) await enforce();
              else postponed.push(enforce);
            }
          }
          return sent < rows.length ? rows.slice(sent, (sent += BATCH_SIZE)) : null;
        },
        close: async () => {},
        tag: () => `${tag} ${count}`,
      };
    },
  };
}

/**
 * Calls `step` for 0 to `count - 1` in order. It awaits only the results that are promises, so that synchronous steps
 * stay fast.
 */
export async function inTurn(count: number, step: (at: number) => unknown): Promise<void> {
  for (let at = 0; at < count; at++) {
    const result = step(at);
    if (result instanceof Promise) await result;
  }
}

/** Calls `next` with `value`: synchronously, or once it resolves if it is a promise. */
export function after<T>(value: T | Promise<T>, next: (value: T) => unknown): unknown {
  return value instanceof Promise ? value.then(next) : next(value);
}
