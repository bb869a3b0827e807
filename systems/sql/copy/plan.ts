/** Plans COPY FROM STDIN and COPY TO STDOUT. Both stream their rows in batches. */
import type { CopyStmt, Node } from "libpg-query";
import { type Bytes, bytesOfArray } from "../../kit/byte-string.ts";
import { positionOf, type Table } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import type { Batches, Execution, Row, Statement } from "../execution.ts";
import { frameOf } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { batchesOfCursor } from "../query/batches.ts";
import { checkRow } from "../storage/bound-table.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import { fitterOf, type Value } from "../types/index.ts";
import { bindDefault } from "../write/assignments.ts";
import { after, bindWritten, inTurn, writeStatement } from "../write/statement.ts";
import { formatOf, lineWriter } from "./format.ts";
import { CopyReader, malformedCopy } from "./reader.ts";

const BATCH_SIZE = 256;
/**
 * COPY FROM writes a batch once its input lines total this many bytes, even if the batch has fewer than BATCH_SIZE
 * rows.
 */
const BATCH_BYTES = 1 << 20;

export function checkCopy(node: CopyStmt): void {
  const server = "COPY with a file or a program of the server; use STDIN, STDOUT or psql's \\copy";
  const features = { filename: server, is_program: server, whereClause: "COPY with WHERE" };
  refuseOtherFields("COPY", node, ["relation", "query", "attlist", "is_from", "options"], features);
}

function positionsOf({ attlist }: CopyStmt, table: Table): number[] {
  if (attlist === undefined) return [...table.columns.keys()];
  return namesOf(attlist).map((name, at, all) => {
    const position = positionOf(table, name);
    if (position < 0) throw new SqlError("42703", `column "${name}" of relation "${table.name}" does not exist`);
    if (all.indexOf(name) < at) throw new SqlError("42701", `column "${name}" specified more than once`);
    return position;
  });
}

/** Returns the query whose rows COPY TO outputs. For a table, that is a SELECT of the listed columns. */
export function queryOf(node: CopyStmt, { binder }: Scope): Node {
  if (node.query !== undefined) return node.query;
  const table = binder.catalog.table(node.relation!);
  const targetList = positionsOf(node, table).map((at) => ({
    ResTarget: { val: { ColumnRef: { fields: [{ String: { sval: table.columns[at]!.name } }] } } },
  }));
  return { SelectStmt: { targetList, fromClause: [{ RangeVar: node.relation! }], op: "SETOP_NONE" } };
}

export function copyingOut(node: CopyStmt, query: Statement): Statement {
  const { columns, outline } = query;
  if (columns === null) throw new SqlError("0A000", "COPY query must have a RETURNING clause");
  const names = columns.map(({ name }) => name);
  const format = formatOf(node, names);
  const lineOf = lineWriter(format);
  const run = (execution: Execution) => {
    const { zoneUs } = execution.environment;
    const textsOf = (row: Row) =>
      columns.map(({ type }, at) => (row[at] === null ? null : type.format(row[at]!, zoneUs)));
    let count = 0;
    async function* lines(): Batches<string> {
      if (format.hasHeader) yield [lineWriter({ ...format, forceQuote: [] })(names)];
      for await (const rows of batchesOfCursor(query.run(execution))) {
        count += rows.length;
        yield rows.map((row) => lineOf(textsOf(row)));
      }
    }
    const next = () =>
      execution.copy!()
        .write(names.length, lines())
        .then(() => null);
    return { next, close: async () => {}, tag: () => `COPY ${count}` };
  };
  return { columns: null, outline, run };
}

export function planCopyIn(node: CopyStmt, scope: Scope): Statement {
  const table = scope.binder.catalog.table(node.relation!);
  const positions = positionsOf(node, table);
  const given = positions.map((at) => table.columns[at]!);
  const format = formatOf(
    node,
    given.map(({ name }) => name),
  );
  const fitters = given.map(({ type, modifier }) => fitterOf(type, modifier, false));
  const defaults = [...table.columns.entries()].flatMap(([at, column]) =>
    positions.includes(at) ? [] : { at, value: bindDefault(column, scope) },
  );
  const bound = bindWritten(table, scope);

  const rowOf = async (fields: readonly (string | null)[], execution: Execution): Promise<Row> => {
    if (fields.length > given.length) throw malformedCopy("extra data after last expected column");
    const row: Value[] = table.columns.map(() => null);
    for (const [at, { name, type }] of given.entries()) {
      const text = fields[at];
      if (text === undefined) throw malformedCopy(`missing data for column "${name}"`);
      const value = text === null ? null : type.parse(text, execution.environment.zoneUs);
      row[positions[at]!] = value === null ? null : (fitters[at]?.(value) ?? value);
    }
    for (const { at, value } of defaults) row[at] = await value.evaluate(frameOf(execution));
    await checkRow(execution, bound, row);
    return row;
  };

  return writeStatement("COPY", bound, { text: "Client" }, scope, null, async (execution, writer, report) => {
    const reader = new CopyReader(format);
    const frame = frameOf(execution);
    let rows: Row[] = [];
    let bytes = 0;
    let read = 0;
    /** The number of the input line being processed, for error messages. */
    let line = 1;
    const flush = async (): Promise<void> => {
      const insert = await writer.claimAhead(rows);
      await inTurn(rows.length, (at) => {
        line = read - rows.length + at + 1;
        return after(insert?.(at) ?? writer.insert(rows[at]!), () => report(frame));
      });
      [rows, bytes] = [[], 0];
      await execution.checkpoint();
    };
    const take = async (chunk: Bytes | null): Promise<void> => {
      for (const text of reader.lines(chunk)) {
        if (read++ > 0 || !format.hasHeader)
          rows.push(await rowOf(given.length + text.length === 0 ? [] : reader.fields(text), execution));
        if ((bytes += text.length) >= BATCH_BYTES || rows.length === BATCH_SIZE) await flush();
        line = read + 1;
      }
    };
    try {
      for await (const chunk of execution.copy!().read(given.length)) {
        execution.signal.check();
        await take(bytesOfArray(chunk));
      }
      await take(null);
      await flush();
    } catch (error) {
      if (!(error instanceof SqlError) || !/^2[23]/.test(error.code)) throw error;
      throw new SqlError(error.code, error.message, { ...error.fields, where: `COPY ${table.name}, line ${line}` });
    }
  });
}
