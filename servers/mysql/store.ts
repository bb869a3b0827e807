/** Reads and restores the tables of all databases on a MySQL server. */
import type { Collection } from "../../checkers/states/state.ts";
import type { CatalogEntry } from "../kit/statement.ts";
import { NAMED_LOCKS, SYSTEM_DATABASES } from "./real/server.ts";
import { type Result, valuesIn } from "./reply.ts";
import { CATALOG_QUERIES } from "./statement.ts";
import { identifier } from "./wire.ts";
import type { ServerNode } from "../kind.ts";
import { isBytes, loginRequest, queryRequest, resultsIn } from "./query.ts";
import { PersistentConnection } from "../kit/persistent-connection.ts";
import { type Counts, ROWS_MAX, type Snapshot, type Store, type StoreContext, StoreError, valueIn } from "../store.ts";

type Field = { readonly name: string; readonly isFloat: boolean; readonly isGenerated: boolean };
/** A trigger. `sql` recreates it with its original `sql_mode`. */
type Trigger = { readonly path: string; readonly sql: string };
type Table = {
  readonly about: Omit<Collection, "rows">;
  /** The table's quoted name, qualified with its database. */
  readonly path: string;
  readonly fields: readonly Field[];
  readonly triggers: readonly Trigger[];
};
type Contents = {
  readonly table: Table;
  readonly bytes: Buffer;
  readonly result: Result;
  readonly collection: Collection;
};
/**
 * A snapshot of a MySQL server. `objects` has a DROP statement for each table and database. `contents` is keyed by the
 * table's qualified name.
 */
type Tables = Snapshot & { readonly objects: readonly string[]; readonly contents: ReadonlyMap<string, Contents> };

const LOCK_TIMEOUT = 1205;
/**
 * The settings of the store's session: no foreign key checks, times in UTC, and a short timeout for tables that a
 * program has locked.
 */
const SETTINGS = `SET NAMES utf8mb4; SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO', time_zone = '+00:00', foreign_key_checks = 0,
  lock_wait_timeout = 1, wait_timeout = 31536000; SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED`;
const USER_LOCKS = `SELECT concat_ws('', object_schema, object_name) FROM performance_schema.metadata_locks
  WHERE object_type = 'USER LEVEL LOCK' AND lock_status = 'GRANTED'`;
const OWN = `NOT IN (${SYSTEM_DATABASES.map(literal)})`;
/** Queries that list the databases and tables. The full catalogue is read again only when their results change. */
const NAMES = [
  `SELECT schema_name FROM information_schema.schemata WHERE schema_name ${OWN} ORDER BY 1`,
  `SELECT table_schema, table_name, count(*) FROM information_schema.columns WHERE table_schema ${OWN} GROUP BY 1, 2 ORDER BY 1, 2`,
];
const COUNTERS = `SELECT table_schema, table_name, auto_increment FROM information_schema.tables
  WHERE auto_increment IS NOT NULL AND table_schema ${OWN}`;
const CATALOG = [
  "SELECT database()",
  `SELECT table_schema, table_name, table_type FROM information_schema.tables
    WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND table_schema ${OWN} ORDER BY 1, 2`,
  `SELECT table_schema, table_name, column_name, data_type, extra FROM information_schema.columns WHERE table_schema ${OWN}
    ORDER BY 1, 2, ordinal_position`,
  `SELECT table_schema, table_name, column_name, constraint_name, referenced_table_schema, referenced_table_name,
    referenced_column_name FROM information_schema.key_column_usage WHERE table_schema ${OWN} ORDER BY 1, 2, 4, ordinal_position`,
  `SELECT event_object_schema, event_object_table, trigger_name, action_timing, event_manipulation, action_statement, sql_mode
    FROM information_schema.triggers WHERE trigger_schema ${OWN} ORDER BY 1, 2, action_order, 3`,
];

export class MysqlStore implements Store<Tables> {
  readonly #connection: PersistentConnection;
  readonly #locksQuery: string;
  readonly #context: StoreContext;
  /**
   * For each table, as determined when it was first seen: whether it is too large to snapshot, and whether it was
   * created after the first snapshot.
   */
  readonly #seen: Map<string, { readonly isLarge: boolean; readonly isLate: boolean }> = new Map();
  #schema: { readonly names: string; readonly tables: Table[] } | null = null;
  #main: string | undefined;
  #last: Tables["contents"] = new Map();

  constructor(context: StoreContext, { address, isStandalone }: ServerNode) {
    this.#locksQuery = isStandalone ? USER_LOCKS : NAMED_LOCKS;
    const login = Buffer.concat([loginRequest(), queryRequest(SETTINGS)]);
    this.#connection = new PersistentConnection(context.host, address, () =>
      this.#connection.ask(login, (bytes) => resultsIn(bytes, 2)),
    );
    this.#context = context;
  }

  async read(): Promise<Tables | null> {
    const listed = (await this.#query(NAMES)).map(textsOf);
    const names = JSON.stringify(listed);
    if (this.#schema?.names !== names) this.#schema = { names, tables: await this.#findTables() };
    const { tables } = this.#schema;
    const objects = [
      ...tables.map(({ path }) => `DROP TABLE ${path}`),
      ...listed[0]!.map(([name]) => `DROP DATABASE ${identifier(name!)}`),
    ];
    // Select FLOAT columns as DOUBLE, because MySQL prints a FLOAT with fewer digits than it stores.
    const shown = ({ name, isFloat }: Field): string => `${identifier(name)}${isFloat ? " + 0e0" : ""}`;
    const results = await this.#ask(tables.map(({ path, fields }) => `SELECT ${fields.map(shown)} FROM ${path}`));
    if (results.at(-1)?.error?.code === LOCK_TIMEOUT) return null;
    const all = this.#checked(results).map((result, i): Contents => {
      const bytes = Buffer.concat(result.rows);
      const { about, fields, path } = tables[i]!;
      if (this.#last.get(path)?.bytes.equals(bytes)) return this.#last.get(path)!;
      const textOf = (value: Buffer | null, j: number): string | null =>
        value?.toString(isBytes(result.columns[j]!) ? "hex" : "utf8") ?? null;
      const rows = result.rows.map((row) =>
        Object.fromEntries(valuesIn(row).map((value, j) => [fields[j]!.name, valueIn(textOf(value, j))])),
      );
      return { table: tables[i]!, bytes, result, collection: { ...about, rows } };
    });
    this.#last = new Map(all.map((each) => [each.table.path, each]));
    return { objects, contents: this.#last, state: all.map(({ collection }) => collection) };
  }

  /**
   * True if the set of tables or databases has changed. The programs must then be restarted, because they may remember
   * having created a table.
   */
  needsBoot(wanted: Tables, now: Tables): boolean {
    return wanted.objects.join() !== now.objects.join();
  }

  async restore(wanted: Tables, now: Tables): Promise<void> {
    const stale = [...wanted.contents.values()].filter(
      ({ table, bytes }) => !now.contents.get(table.path)?.bytes.equals(bytes),
    );
    const lost = stale.find(({ table }) => !now.contents.has(table.path));
    if (lost !== undefined)
      throw new StoreError(`The table ${lost.collection.name} was dropped, and cannot be restored.`);
    await this.#query(now.objects.filter((each) => !wanted.objects.includes(each)));
    if (stale.length === 0) return;
    // Drop the triggers during the restore and recreate them afterwards, because MySQL cannot disable triggers.
    const triggers = stale.flatMap(({ table }) => table.triggers);
    this.#last = wanted.contents;
    await this.#query([
      ...triggers.map(({ path }) => `DROP TRIGGER ${path}`),
      "BEGIN",
      ...stale.flatMap(({ table, result }) => [`DELETE FROM ${table.path}`, ...insertOf(table, result)]),
      "COMMIT",
    ]);
    for (const { sql } of triggers) await this.#query([sql, SETTINGS]);
  }

  async catalog(): Promise<readonly CatalogEntry[]> {
    return (await this.#query(CATALOG_QUERIES)).flatMap(textsOf);
  }

  async counters(): Promise<Counts> {
    const rows = textsOf((await this.#query([COUNTERS]))[0]!);
    return new Map(
      rows.map(([schema, table, next]) => [`${identifier(schema!)}.${identifier(table!)}`, BigInt(next!)]),
    );
  }

  async setCounters(counts: Counts): Promise<void> {
    await this.#query([...counts].map(([path, next]) => `ALTER TABLE ${path} AUTO_INCREMENT = ${next}`));
  }

  async locks(): Promise<readonly string[]> {
    const [result] = await this.#query([this.#locksQuery]);
    return textsOf(result!).map(([name]) => `the named lock ${name}`);
  }

  async #findTables(): Promise<Table[]> {
    const [main, listed, columns, keys, triggers] = (await this.#query(CATALOG)).map(textsOf);
    this.#main ??= main![0]![0];
    const nameOf = (schema: string, word: string): string => (schema === this.#main ? word : `${schema}.${word}`);
    const isLate = this.#schema !== null;
    const tables = listed!.map(([schema = "", word = "", type]): Table => {
      if (type !== "BASE TABLE") this.#context.onLeftOut(`the history of ${nameOf(schema, word)} (system versioning)`);
      const own = (rows: string[][] = []): string[][] =>
        rows.filter((row) => row[0] === schema && row[1] === word).map((row) => row.slice(2));
      const path = `${identifier(schema)}.${identifier(word)}`;
      const key = own(keys).flatMap(([field, constraint]) => (constraint === "PRIMARY" ? [field!] : []));
      const counter = own(columns).find(([, , extra]) => extra!.includes("auto_increment"))?.[0];
      const references = own(keys).flatMap(([field, , to, table, target]) =>
        table ? [[field, [nameOf(to!, table), target]]] : [],
      );
      return {
        about: {
          name: nameOf(schema, word),
          word,
          key: key.length > 0 ? key : ["id"],
          references: Object.fromEntries(references),
          // Report the auto-increment column of a table created after the first snapshot: a restore drops that table,
          // so its counter restarts.
          ...(counter && (this.#seen.get(path)?.isLate ?? isLate) ? { counter } : {}),
        },
        path,
        fields: own(columns).map(([name, type, extra]) => ({
          name: name!,
          isFloat: type === "float",
          isGenerated: /\bGENERATED/.test(extra!),
        })),
        triggers: own(triggers).map(([name, timing, event, body, mode]) => {
          const trigger = `${identifier(schema)}.${identifier(name!)}`;
          const create = `CREATE TRIGGER ${trigger} ${timing} ${event} ON ${path} FOR EACH ROW ${body}\n`;
          return { path: trigger, sql: `SET sql_mode = ${literal(mode!)}; ${create}` };
        }),
      };
    });
    const counts = await this.#query(tables.map(({ path }) => `SELECT count(*) FROM ${path}`));
    return tables.filter(({ about, path }, i) => {
      if (!this.#seen.has(path))
        this.#seen.set(path, { isLarge: Number(textsOf(counts[i]!)[0]![0]) > ROWS_MAX, isLate });
      const { isLarge } = this.#seen.get(path)!;
      if (isLarge) this.#context.onLarge?.(about.word!);
      if (isLarge)
        this.#context.onGap(
          about.name,
          `the table has more than ${ROWS_MAX} rows, and is neither compared nor restored`,
        );
      return !isLarge;
    });
  }

  async #query(statements: readonly string[]): Promise<Result[]> {
    return this.#checked(await this.#ask(statements));
  }

  async #ask(statements: readonly string[]): Promise<Result[]> {
    return statements.length === 0
      ? []
      : this.#connection.ask(queryRequest(statements.join(";\n")), (bytes) => resultsIn(bytes));
  }

  #checked(results: Result[]): Result[] {
    const error = results.at(-1)?.error;
    if (!error) return results;
    this.#connection.close();
    throw new StoreError(`MySQL rejected Seedbed's own query: ${error.message}`);
  }
}

function insertOf({ path, fields }: Table, { columns, rows }: Result): string[] {
  const given = <T>(values: readonly T[]): T[] => values.filter((_, i) => !fields[i]!.isGenerated);
  const written = (value: Buffer | null, i: number): string =>
    value === null ? "NULL" : isBytes(columns[i]!) ? `x'${value.toString("hex")}'` : literal(value.toString());
  const tuples = rows.map((row) => `(${given(valuesIn(row).map(written))})`);
  return rows.length === 0
    ? []
    : [`INSERT INTO ${path} (${given(fields).map(({ name }) => identifier(name))}) VALUES ${tuples}`];
}

function literal(text: string): string {
  return `'${text.replace(/['\\]/g, "\\$&")}'`;
}

/** Returns a result's rows as strings, with "" for NULL. */
function textsOf({ rows }: Result): string[][] {
  return rows.map((row) => valuesIn(row).map((value) => value?.toString() ?? ""));
}
