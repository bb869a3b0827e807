/** Generates INSERT, UPDATE and DELETE statements whose outcome does not depend on the order of a scan. */
import type { Column, Draft, Table } from "./draft.fixture.ts";
import { condition, expression, joinCondition, keyCondition, termsOf } from "./expressions.fixture.ts";
import { listOf, outputs } from "./queries.fixture.ts";
import { samplesOf } from "./values.fixture.ts";

function textFor(draft: Draft, column: Column, edgePercent: number = column.isConstrained ? 5 : 20): string | null {
  const { type, name, parent, isRequired } = column;
  if (draft.chance(isRequired ? 1 : 12)) return null;
  const ids = draft.tables.find((table) => table.name === parent)?.ids ?? [];
  if (ids.length > 0 && draft.chance(95)) return draft.pick(ids);
  if (name === "part") return draft.oneOf("1|1|1|2");
  if (name !== "id" || draft.chance(5)) return draft.sample(type, edgePercent);
  const number = draft.random.between(1, 99);
  return type === "uuid" ? String(number).padStart(2, "0").repeat(16) : String(number);
}

function valueFor(draft: Draft, column: Column): string {
  const { invalid } = samplesOf(column.type);
  if (invalid.length > 0 && draft.random.below(300) === 0) return draft.untyped(column.type, draft.pick(invalid));
  const text = textFor(draft, column);
  return draft.chance(70) ? draft.untyped(column.type, text, true) : draft.typed(column.type, text);
}

function returning(draft: Draft, table: Table, percent: number): string {
  const terms = termsOf(table.columns, table.name);
  return draft.maybe(percent, () => ` RETURNING ${draft.chance(50) ? "*" : outputs(draft, { terms })}`);
}

function writable(table: Table): Column[] {
  return table.columns.filter((column) => column.isGenerated !== true);
}

function insertValues(draft: Draft, table: Table, columns: readonly Column[], row: () => string[]): string {
  const rows = draft.several(1, draft.chance(60) ? 1 : 4, () => `(${row().join(", ")})`);
  const isAll = columns.length === table.columns.length && draft.chance(50);
  return `INSERT INTO ${table.name}${isAll ? "" : ` (${listOf(termsOf(columns))})`} VALUES ${rows.join(", ")}`;
}

export function insert(draft: Draft, table: Table = draft.pick(draft.tables)): string {
  const columns = writable(table).filter((column, index) => index === 0 || draft.chance(column.isRequired ? 99 : 85));
  const row = () =>
    columns.map((column) => (!column.isRequired && draft.chance(5) ? "DEFAULT" : valueFor(draft, column)));
  return insertValues(draft, table, columns, row) + returning(draft, table, 60);
}

export function upsert(draft: Draft): string {
  const table = draft.pick(draft.tables);
  const columns = writable(table);
  const row = () =>
    columns.map((column) =>
      valueFor(draft, column.name === "id" && draft.chance(60) ? { ...column, parent: table.name } : column),
    );
  const values = insertValues(draft, table, columns, row);
  const target =
    table.uniques.length > 0 && draft.chance(95) ? draft.pick(table.uniques) : `(${draft.pick(columns).name})`;
  if (draft.chance(35))
    return `${values} ON CONFLICT ${draft.maybe(50, () => target)} DO NOTHING${returning(draft, table, 60)}`;
  const terms = [...termsOf(table.columns, table.name), ...termsOf(table.columns, "excluded")];
  const assignments = draft.some(columns, 2).map(({ name, type }) => {
    return `${name} = ${draft.chance(60) ? `excluded.${name}` : expression(draft, { terms }, type, 1)}`;
  });
  const where = draft.maybe(25, () => ` WHERE ${condition(draft, { terms })}`);
  return `${values} ON CONFLICT ${target} DO UPDATE SET ${assignments.join(", ")}${where}${returning(draft, table, 70)}`;
}

export function insertSelect(draft: Draft): string {
  const [table, source] = [draft.pick(draft.tables), draft.pick(draft.tables)];
  const terms = termsOf(source.columns, "s");
  const columns = writable(table);
  const list = columns.map((column) => {
    if (column.name === "id" && /^int[48]/.test(column.type) && /^int[48]/.test(source.key[0]!.type))
      return "s.id % 100 + 100";
    // Whether a constant that does not fit fails a query without rows depends on the plan.
    if (column.isConstrained) return draft.typed(column.type, textFor(draft, column, 0));
    return expression(draft, { terms }, column.type, 1);
  });
  const order = `ORDER BY ${listOf(termsOf(source.key, "s"))} LIMIT 4`;
  const query = `SELECT ${list.join(", ")} FROM ${source.name} s WHERE ${condition(draft, { terms })} ${order}`;
  const onConflict = draft.maybe(70, () => " ON CONFLICT DO NOTHING");
  return `INSERT INTO ${table.name} (${listOf(termsOf(columns))}) ${query}${onConflict}${returning(draft, table, 60)}`;
}

export function updateByKey(draft: Draft): string {
  const table = draft.pick(draft.tables);
  const context = { terms: termsOf(table.columns, table.name), mayFail: !draft.hasParameters };
  const assignments = draft.some(writable(table), 3).map((column) => {
    if (draft.chance(5)) return `${column.name} = DEFAULT`;
    return `${column.name} = ${draft.chance(55) ? valueFor(draft, column) : expression(draft, context, column.type, 1)}`;
  });
  return `UPDATE ${table.name} SET ${assignments.join(", ")} WHERE ${keyCondition(draft, table)}${returning(draft, table, 60)}`;
}

/** A WHERE clause, perhaps after a second table. Only its condition may use that table, which can match many times. */
function targetRows(draft: Draft, table: Table, keyword: "FROM" | "USING"): string {
  const terms = termsOf(table.columns, table.name);
  if (draft.chance(80)) return ` WHERE ${condition(draft, { terms, hasSubqueries: true })}`;
  const other = draft.pick(draft.tables);
  const joined = termsOf(other.columns, "o");
  return ` ${keyword} ${other.name} o WHERE ${joinCondition(draft, terms, joined)} AND ${condition(draft, { terms: joined })}`;
}

function returningOwn(draft: Draft, table: Table): string {
  return returning(draft, table, 60).replace(/^ RETURNING \*$/, ` RETURNING ${table.name}.*`);
}

export function updateMany(draft: Draft): string {
  const table = draft.pick(draft.tables);
  const column = draft.pick(writable(table).filter((one) => !table.key.includes(one)));
  const context = { terms: termsOf(table.columns, table.name), hasSubqueries: true };
  const value = column.isConstrained ? valueFor(draft, column) : expression(draft, context, column.type, 2);
  const rows = draft.maybe(90, () => targetRows(draft, table, "FROM"));
  return `UPDATE ${table.name} SET ${column.name} = ${value}${rows}${returningOwn(draft, table)}`;
}

export function deleteRows(draft: Draft): string {
  const table = draft.pick(draft.tables);
  const rows = draft.chance(70) ? ` WHERE ${keyCondition(draft, table)}` : targetRows(draft, table, "USING");
  return `DELETE FROM ${table.name}${rows}${returningOwn(draft, table)}`;
}

/** How a job queue claims work. */
export function claim(draft: Draft): string {
  const table = draft.pick(draft.tables);
  const key = listOf(termsOf(table.key));
  const next = `SELECT id FROM ${table.name} WHERE ${condition(draft, { terms: termsOf(table.columns) })} ORDER BY ${key} LIMIT 2 FOR UPDATE SKIP LOCKED`;
  const column = draft.pick(writable(table).filter((one) => !table.key.includes(one)));
  const update = `UPDATE ${table.name} SET ${column.name} = ${valueFor(draft, column)}`;
  const statement = draft.chance(50)
    ? `${update} WHERE id IN (${next})`
    : `WITH next AS (${next}) ${update} FROM next WHERE ${table.name}.id = next.id`;
  return statement + returningOwn(draft, table);
}
