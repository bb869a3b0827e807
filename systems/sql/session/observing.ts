/** Builds the record of a finished statement for the channel "sql.statement". */
import type { Row } from "../execution.ts";
import type { StatementRecord } from "../records.ts";
import type { SqlType } from "../types/index.ts";
import type { Block } from "./block.ts";
import type { Context } from "./context.ts";
import { sqlErrorOf } from "./failures.ts";
import type { Portal } from "./portals.ts";

export type Outcome = { readonly tag: string; readonly rows: readonly Row[] } | { readonly error: unknown };

export function textsOf(row: Row, types: readonly SqlType[]): (string | null)[] {
  return types.map((type, i) => ((row[i] ?? null) === null ? null : type.format(row[i]!)));
}

export function statementRecord(
  { id, options, shared }: Context,
  { number, level }: Block,
  sql: string,
  startUs: number,
  portal: Portal | null,
  outcome: Outcome,
): StatementRecord {
  const types = (portal?.prepared.columns ?? []).map(({ type }) => type);
  return {
    session: id,
    client: options.client ?? null,
    transaction: number,
    isolation: level === "repeatable read" || level === "serializable" ? level : "read committed",
    sql,
    parameters: portal === null ? [] : textsOf(portal.parameters, portal.prepared.parameterTypes),
    ...("error" in outcome
      ? { tag: null, code: sqlErrorOf(outcome.error)?.code ?? "XX000", rows: [] }
      : { tag: outcome.tag, code: null, rows: outcome.rows.map((row) => textsOf(row, types)) }),
    startUs,
    endUs: shared.host.clock.monotonicUs(),
  };
}
