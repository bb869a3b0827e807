/** Builds a CREATE TABLE statement that reproduces a table exactly, including its ENUM and SET members and defaults. */
import { ServerError } from "../driver.ts";
import { quoteName, type Session } from "./session.ts";
import type { Column, Table } from "./tables.ts";

const TEXT = String.raw`'(?:[^'\\]|''|\\.)*'`;
const MEMBERS = new RegExp(String.raw`^(?:enum|set)\((?:x?${TEXT},?)+\)`);
const DEFAULT = new RegExp(`^([^'\\n]* DEFAULT )(${TEXT})`);
/** Matches the placeholders that SHOW CREATE TABLE prints for four-byte UTF-8 characters and for non-text bytes. */
const MAY_BE_LOST = /[?\uFFFD]/;
const PROBE = "`seedbed probe`";

/**
 * Returns a table's CREATE TABLE statement. SHOW CREATE TABLE prints four-byte characters and binary data as question
 * marks, so the affected members and defaults are read from a temporary table.
 */
export async function definitionOf(session: Session, table: Table): Promise<string> {
  let text = (await session.rows(`SHOW CREATE TABLE ${table.path}`))[0]!["Create Table"]!;
  // In an expression, MySQL prints a four-byte character as four question marks, and the original cannot be recovered.
  if (/_utf8mb4'(?:[^'\\]|''|\\.)*\?{4}/.test(text)) {
    const detail = `an expression in the definition of ${table.name} has a four-byte character, which MySQL does not report. Write it in hexadecimal`;
    throw new ServerError("failed", session.server, detail);
  }
  for (const column of table.columns.filter(({ type }) => /^(enum|set|(var)?(char|binary))$/.test(type))) {
    const start = `\n  ${quoteName(column.name)} `;
    const at = text.indexOf(start) + start.length;
    text = text.slice(0, at) + (await restore(session, table, column, text.slice(at)));
  }
  return text;
}

/**
 * Replaces a column's garbled members and default with exact hex literals. `text` is the rest of the CREATE TABLE
 * statement, starting at the column's type.
 */
async function restore(session: Session, { path }: Table, { name, type }: Column, text: string): Promise<string> {
  const members = MEMBERS.exec(text)?.[0] ?? "";
  const rest = text.slice(members.length);
  const hasDefault = MAY_BE_LOST.test(DEFAULT.exec(rest)?.[2] ?? "");
  if (!hasDefault && !MAY_BE_LOST.test(members)) return text;
  const column = quoteName(name);
  const literalsOf = async (values: readonly string[]): Promise<string> => {
    await session.run(
      `CREATE TEMPORARY TABLE ${PROBE} ENGINE = InnoDB SELECT ${column} FROM ${path} LIMIT 0`,
      `INSERT INTO ${PROBE} (${column}) VALUES (${values.join("), (")})`,
    );
    const rows = await session.rows(`SELECT HEX(${column}) AS hex FROM ${PROBE} ORDER BY ${column}`);
    await session.run(`DROP TEMPORARY TABLE ${PROBE}`);
    return rows.map((row) => `x'${row["hex"]}'`).join();
  };
  const numbers = [...members.matchAll(new RegExp(TEXT, "g"))].map(
    (_, i) => `${type === "set" ? 1n << BigInt(i) : i + 1}`,
  );
  const exact = MAY_BE_LOST.test(members) ? `${type}(${await literalsOf(numbers)})` : members;
  return exact + (hasDefault ? rest.replace(DEFAULT, `$1${await literalsOf(["DEFAULT"])}`) : rest);
}
