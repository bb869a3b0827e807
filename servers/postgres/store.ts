/** The tables of the programs' database, on any engine of Postgres. */
import type { Collection } from "../../checkers/states/state.ts";
import type { CatalogEntry } from "../kit/statement.ts";
import { CATALOG_QUERY, ENGINE_CATALOG_QUERY } from "./statement.ts";
import { encoded, message, PROTOCOL_3_0 } from "./wire.ts";
import { Fields } from "./decoder.ts";
import type { ServerNode } from "../kind.ts";
import { Line } from "../kit/line.ts";
import { ROWS_MAX, type Snapshot, type Store, type StoreContext, StoreError, valueIn } from "../store.ts";

type Values = readonly (string | null)[];
/** Of one statement. `bytes` are its messages. */
type Result = { readonly bytes: Buffer };
type Table = Pick<Collection, "name" | "key" | "references"> & {
  readonly word: string;
  /** Quoted, with its schema. */
  readonly path: string;
  readonly generated: readonly string[];
};
type Contents = Result & { readonly collection: Collection; readonly columns: string[]; readonly rows: Values[] };
type Tables = Snapshot & { readonly contents: readonly Contents[] };

const OWN = "NOT IN ('pg_catalog', 'information_schema')";
const COLUMNS = (numbers: string, table: string): string =>
  `(SELECT json_agg(attname ORDER BY attnum) FROM pg_attribute WHERE attrelid = ${table} AND ${numbers})`;
const CATALOG = `SELECT nspname, relname, ${COLUMNS("attgenerated <> ''", "c.oid")},
  (SELECT ${COLUMNS("attnum = ANY (conkey)", "c.oid")} FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
  (SELECT json_agg(json_build_array(${COLUMNS("attnum = conkey[1]", "c.oid")} -> 0, replace(confrelid::regclass::text, '"', ''),
    ${COLUMNS("attnum = confkey[1]", "confrelid")} -> 0) ORDER BY conname) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f')
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p') AND NOT relispartition AND relpersistence <> 't' AND nspname ${OWN} ORDER BY 1, 2`;
/** For Seedbed's SQL engine. Its tables are taken to have the key `id` and no references. */
const NAMES = `SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema ${OWN} ORDER BY 1, 2`;

export class PostgresStore implements Store<Tables> {
  readonly #line: Line;
  readonly #engine: NonNullable<ServerNode["definition"]["engine"]>;
  readonly #context: StoreContext;
  #tables: Table[] | null = null;
  /** For Seedbed's engine: an order of the tables in which their foreign keys allow inserts. */
  #order: number[] = [];
  #last: readonly Contents[] = [];

  constructor(context: StoreContext, { address, definition }: ServerNode) {
    const startup = message("", PROTOCOL_3_0, "user", "postgres", "");
    this.#line = new Line(context.host, address, () => this.#line.ask(startup, resultsIn));
    this.#engine = definition.engine ?? "pglite";
    this.#context = context;
  }

  async read(): Promise<Tables | null> {
    if (this.#engine !== "installed" && this.#context.hasOpenTransaction()) return null;
    this.#tables ??= await this.#findTables();
    const tables = this.#tables;
    const results = await this.#query(tables.map(({ path }) => `SELECT * FROM ${path}`));
    this.#last = results.map(({ bytes }, i) => {
      if (this.#last[i]?.bytes.equals(bytes)) return this.#last[i];
      const { path: _path, generated: _generated, ...about } = tables[i]!;
      const { columns, rows } = rowsIn(bytes);
      const named = rows.map((row) => Object.fromEntries(columns.map((name, j) => [name, valueIn(row[j] ?? null)])));
      return { bytes, columns, rows, collection: { ...about, rows: named } };
    });
    return { contents: this.#last, state: this.#last.map(({ collection }) => collection) };
  }

  async restore(wanted: Tables, now: Tables): Promise<void> {
    const tables = this.#tables!; // they were read
    const stale = [...tables.keys()].filter((i) => !wanted.contents[i]!.bytes.equals(now.contents[i]!.bytes));
    if (stale.length === 0) return;
    const statementsOf = (order: readonly number[]): string[] => [
      ...order.toReversed().map((i) => `DELETE FROM ${tables[i]!.path}`),
      ...order.flatMap((i) => insertOf(tables[i]!, wanted.contents[i]!)),
    ];
    this.#last = wanted.contents;
    if (this.#engine !== "seedbed") {
      // Neither foreign keys nor triggers act in this role.
      await this.#query(["BEGIN", "SET LOCAL session_replication_role = replica", ...statementsOf(stale), "COMMIT"]);
      return;
    }
    if (this.#order.length === 0) this.#order = [...tables.keys()];
    for (let tries = tables.length * tables.length; ; tries--) {
      const answer = await this.#ask(statementsOf(this.#order));
      if (typeof answer !== "string") return;
      // The last table in the message is the one with the foreign key.
      const child = [...answer.matchAll(/table "([^"]+)"/g)].at(-1)?.[1];
      const at = this.#order.findIndex((i) => tables[i]!.word === child);
      if (at < 0 || tries === 0) throw new StoreError(`The tables cannot be restored: ${answer}`);
      this.#order.push(...this.#order.splice(at, 1));
    }
  }

  async catalog(): Promise<readonly CatalogEntry[]> {
    const [result] = await this.#query([this.#engine === "seedbed" ? ENGINE_CATALOG_QUERY : CATALOG_QUERY]);
    return rowsIn(result!.bytes).rows;
  }

  async locks(): Promise<readonly string[]> {
    if (this.#engine !== "installed") return [];
    const [result] = await this.#query([
      "SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND granted ORDER BY 1",
    ]);
    return rowsIn(result!.bytes).rows.map(([key]) => `the advisory lock ${key}`);
  }

  async #findTables(): Promise<Table[]> {
    const [listed] = await this.#query([this.#engine === "seedbed" ? NAMES : CATALOG]);
    const tables = rowsIn(listed!.bytes).rows.map(([schema, word, generated, key, foreign]): Table => {
      const references = (JSON.parse(foreign ?? "[]") as string[][]).map(([field, ...target]) => [field, target]);
      return {
        name: schema === "public" ? word! : `${schema}.${word}`,
        word: word!,
        path: `${quoted(schema!)}.${quoted(word!)}`,
        generated: JSON.parse(generated ?? "[]"),
        key: JSON.parse(key ?? '["id"]'),
        references: Object.fromEntries(references),
      };
    });
    const counts = await this.#query(tables.map(({ path }) => `SELECT count(*) FROM ${path}`));
    return tables.filter(({ name }, i) => {
      const isSmall = Number(rowsIn(counts[i]!.bytes).rows[0]![0]) <= ROWS_MAX;
      if (!isSmall)
        this.#context.onGap(`the table ${name} has more than ${ROWS_MAX} rows, and is neither compared nor restored`);
      return isSmall;
    });
  }

  async #query(statements: readonly string[]): Promise<Result[]> {
    const answer = await this.#ask(statements);
    if (typeof answer !== "string") return answer;
    this.#line.close();
    throw new StoreError(`Postgres rejected Seedbed's own query: ${answer}`);
  }

  #ask(statements: readonly string[]): Promise<Result[] | string> {
    return this.#line.ask(message("Q", encoded(statements.join(";\n"))), resultsIn);
  }
}

function insertOf({ path, generated }: Table, { columns, rows }: Contents): string[] {
  const given = <T>(values: readonly T[]): T[] => values.filter((_, i) => !generated.includes(columns[i]!));
  const literal = (value: string | null): string => (value === null ? "NULL" : `'${value.replaceAll("'", "''")}'`);
  const tuples = rows.map((row) => `(${given(row).map(literal)})`);
  return rows.length === 0
    ? []
    : [`INSERT INTO ${path} (${given(columns).map(quoted)}) OVERRIDING SYSTEM VALUE VALUES ${tuples}`];
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

function* messagesIn(bytes: Buffer): Generator<readonly [type: string, start: number, end: number]> {
  for (let at = 0; at + 5 <= bytes.length && at + 1 + bytes.readInt32BE(at + 1) <= bytes.length; ) {
    const end = at + 1 + Math.max(4, bytes.readInt32BE(at + 1));
    yield [String.fromCharCode(bytes[at]!), at + 5, end];
    at = end;
  }
}

/** The result of each statement, or the message of an error. Undefined until the server is ready again. */
function resultsIn(bytes: Buffer): Result[] | string | undefined {
  const results: Result[] = [];
  let [from, error] = [0, undefined as string | undefined];
  for (const [type, start, end] of messagesIn(bytes)) {
    if (type === "E") error = /(?:^|\0)M([^\0]*)/.exec(bytes.toString("utf8", start, end))?.[1] ?? "unknown error";
    if (type === "C") results.push({ bytes: bytes.subarray(from, end) });
    if (type === "C") from = end;
    if (type === "Z") return error ?? results;
  }
  return undefined;
}

function rowsIn(bytes: Buffer): Pick<Contents, "columns" | "rows"> {
  const found = { columns: [] as string[], rows: [] as Values[] };
  for (const [type, start, end] of messagesIn(bytes)) {
    if (type === "T") found.columns = new Fields(bytes.subarray(start, end)).columns();
    if (type === "D") found.rows.push(new Fields(bytes.subarray(start, end)).row());
  }
  return found;
}
