/** Lists, counts and prunes a server's sharded tables, which are all tables of one database. */
import { type IdRange, ServerError } from "../driver.ts";
import { dialectOf } from "./dialect.ts";
import { OWN_DATABASE } from "./fence.ts";
import { integer, quoteName, quoteText, type Session } from "./session.ts";

export const RESERVED_DATABASES: readonly string[] = [
  OWN_DATABASE,
  "mysql",
  "sys",
  "information_schema",
  "performance_schema",
];

export type Sharding = {
  /** The database whose tables are sharded. */
  readonly database: string;
  /** The integer column that holds the id by which a row is routed. */
  readonly shardKey: string;
  /** Overrides `shardKey` for individual tables: maps a table's name to the name of its shard key column. */
  readonly shardKeys?: { readonly [table: string]: string } | undefined;
};

export type Column = { readonly name: string; readonly type: string };

export type Table = {
  readonly name: string;
  /** The table's quoted name, qualified by its database. */
  readonly path: string;
  /** The quoted name of the table's shard key column. */
  readonly key: string;
  /** The table's columns, excluding generated columns. */
  readonly columns: readonly Column[];
};

/**
 * Lists the sharded tables. Throws if the database holds anything that a copy would lose, or a table that cannot be
 * split.
 */
export async function readTables(session: Session, { database, shardKey, shardKeys = {} }: Sharding): Promise<Table[]> {
  const refuse = (detail: string): ServerError => new ServerError("failed", session.server, detail);
  const from = (view: string, column: string = "TABLE_SCHEMA"): string =>
    `FROM information_schema.${view} WHERE ${column} = ${quoteText(database)}`;
  const other = await session.value(
    `SELECT CONCAT('trigger ', TRIGGER_NAME) ${from("TRIGGERS", "EVENT_OBJECT_SCHEMA")}
     UNION ALL SELECT CONCAT('routine ', ROUTINE_NAME) ${from("ROUTINES", "ROUTINE_SCHEMA")}
     UNION ALL SELECT CONCAT('event ', EVENT_NAME) ${from("EVENTS", "EVENT_SCHEMA")}`,
  );
  if (other !== null) throw refuse(`the database ${database} may hold only tables, and has the ${other}`);
  const tables = await session.rows(`SELECT TABLE_NAME, TABLE_TYPE, ENGINE ${from("TABLES")} ORDER BY 1`);
  const columns = await session.rows(
    `SELECT TABLE_NAME, COLUMN_NAME, DATA_TYPE, COLUMN_KEY, GENERATION_EXPRESSION ${from("COLUMNS")} ORDER BY ORDINAL_POSITION`,
  );
  return tables.map((table) => {
    const name = table["TABLE_NAME"]!;
    if (table["TABLE_TYPE"] !== "BASE TABLE" || table["ENGINE"] !== "InnoDB")
      throw refuse(`${database}.${name} is not a plain InnoDB table`);
    const own = columns.filter((column) => column["TABLE_NAME"] === name);
    const key = Object.hasOwn(shardKeys, name) ? shardKeys[name]! : shardKey;
    const keyType = own.find((column) => column["COLUMN_NAME"]!.toLowerCase() === key.toLowerCase())?.["DATA_TYPE"];
    if (!/^(tiny|small|medium|big)?int$/.test(keyType ?? ""))
      throw refuse(`${database}.${name} has no integer column ${key}. Name its sharding key in shardKeys`);
    if (!own.some((column) => column["COLUMN_KEY"] === "PRI")) throw refuse(`${database}.${name} has no primary key`);
    return {
      name,
      path: `${quoteName(database)}.${quoteName(name)}`,
      key: quoteName(key),
      columns: own
        .filter((column) => !column["GENERATION_EXPRESSION"])
        .map((column) => ({ name: column["COLUMN_NAME"]!, type: column["DATA_TYPE"]! })),
    };
  });
}

/**
 * Throws if the server has another user database. A copy contains only the sharded database but takes the whole
 * server's log position, so the next write to another database would break its replication.
 */
export async function checkOnlyDatabase(session: Session, { database }: Sharding): Promise<void> {
  const visible = await session.rows("SELECT SCHEMA_NAME AS NAME FROM information_schema.SCHEMATA");
  // Also list InnoDB's tables, because an account without SHOW DATABASES sees only its own databases. InnoDB encodes
  // unusual names, so those are skipped.
  const stored = (await session.rows(dialectOf(session).showTables))
    .flatMap((row) => /^([^/]+)\//.exec(row["NAME"]!)?.[1] ?? [])
    .filter((name) => /^\w+$/.test(name));
  const known = [database, ...RESERVED_DATABASES].map((name) => name.toLowerCase());
  const other = [...visible.map((row) => row["NAME"]!), ...stored].find(
    // Ignore directories such as lost+found, which the server lists with this prefix.
    (name) => !known.includes(name.toLowerCase()) && !name.startsWith("#mysql50#"),
  );
  if (other !== undefined) {
    const detail = `a copy holds only the database ${database}, and would lack ${other}. Drop it, or move it to other servers`;
    throw new ServerError("failed", session.server, detail);
  }
}

/**
 * Returns SQL conditions for the rows inside and outside an id range. The range that starts at 0 also includes negative
 * and NULL ids, so that a split loses no row.
 */
function conditionsOf({ key }: Table, { min, max }: IdRange): { readonly inside: string; readonly outside: string[] } {
  const outside = [
    ...(min === 0 ? [] : [`${key} IS NULL`, `${key} < ${integer(min)}`]),
    ...(max === null ? [] : [`${key} > ${integer(max)}`]),
  ];
  const upper = max === null ? "TRUE" : `${key} <= ${integer(max)}`;
  return { inside: min === 0 ? `${upper} OR ${key} IS NULL` : `${key} >= ${integer(min)} AND ${upper}`, outside };
}

export async function countRows(session: Session, tables: readonly Table[], range: IdRange): Promise<number> {
  let count = 0;
  for (const table of tables)
    count += Number(
      await session.value(`SELECT COUNT(*) FROM ${table.path} WHERE ${conditionsOf(table, range).inside}`),
    );
  return count;
}

export async function prune(
  session: Session,
  tables: readonly Table[],
  keep: IdRange,
  rowsMax: number,
): Promise<number> {
  let count = 0;
  // READ COMMITTED takes no gap locks, so the application's inserts next to the boundary do not wait.
  await session.run("SET sql_log_bin = 1", "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
  try {
    for (const table of tables) {
      for (const condition of conditionsOf(table, keep).outside) {
        if (count === rowsMax) return count;
        count += await session.change(`DELETE FROM ${table.path} WHERE ${condition} LIMIT ${integer(rowsMax - count)}`);
      }
    }
    return count;
  } finally {
    await session.run("SET sql_log_bin = 0").catch(() => session.close());
  }
}
