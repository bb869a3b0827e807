/** Reads and restores the tables of one database, on any engine of Postgres. */
import { engineOf } from "./engine.ts";
import type { Collection } from "../../checkers/states/state.ts";
import { encoded, message, messagesIn, PROTOCOL_3_0 } from "./wire.ts";
import { Fields } from "./decoder.ts";
import type { ServerNode } from "../kind.ts";
import { STORE_CLIENT } from "./real/catalog.ts";
import { PersistentConnection } from "../kit/persistent-connection.ts";
import { ROWS_MAX, type Snapshot, type StoreContext, StoreError, valueIn } from "../store.ts";

type Values = readonly (string | null)[];
/** The result of one SQL statement, as the raw bytes of its protocol messages. */
type Result = { readonly bytes: Buffer };
type Table = {
  readonly about: Omit<Collection, "rows">;
  /** The table's quoted name, qualified with its schema. */
  readonly path: string;
  /** The table's name for use in queries, with ONLY if needed to exclude the tables that inherit from it. */
  readonly only: string;
  readonly generated: readonly string[];
  /** Set only for a materialized view: true if it has been populated. */
  readonly isPopulated?: boolean;
};
type Contents = Result & {
  readonly table: Table;
  readonly collection: Collection;
  readonly columns: string[];
  readonly rows: Values[];
};
/**
 * A snapshot of a Postgres database. `objects` has a DROP statement for each table, type, function and so on.
 * `contents` is keyed by the table's qualified name.
 */
export type Tables = Snapshot & {
  readonly objects: readonly string[];
  readonly contents: ReadonlyMap<string, Contents>;
};

export const EMPTY: Tables = { state: [], objects: [], contents: new Map() };

const CLOSE_US = 1_000;
const OWN = "NOT IN ('pg_catalog', 'information_schema')";
const COLUMNS = (numbers: string, table: string): string =>
  `(SELECT json_agg(attname ORDER BY attnum) FROM pg_attribute WHERE attrelid = ${table} AND ${numbers})`;
const CATALOG = `SELECT nspname, relname, ${COLUMNS("attgenerated <> ''", "c.oid")},
  (SELECT ${COLUMNS("attnum = ANY (conkey)", "c.oid")} FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
  (SELECT json_agg(json_build_array(${COLUMNS("attnum = conkey[1]", "c.oid")} -> 0, replace(confrelid::regclass::text, '"', ''),
    ${COLUMNS("attnum = confkey[1]", "confrelid")} -> 0) ORDER BY conname) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f'),
  relkind, relispopulated, ${COLUMNS("CASE WHEN NOT attisdropped THEN pg_get_serial_sequence(c.oid::regclass::text, attname) <> '' END", "c.oid")} ->> 0
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p', 'm') AND NOT relispartition AND relpersistence <> 't' AND nspname ${OWN} ORDER BY 1, 2`;
/**
 * A query that lists the user-defined objects, except those that are dropped along with another object. Object ids
 * below 12000 are built in.
 */
const OBJECTS = `SELECT type, identity, filled FROM (
    SELECT tableoid, oid, relnamespace, relispopulated FROM pg_class WHERE relkind IN ('r', 'p', 'm', 'v', 'S')
    UNION ALL SELECT tableoid, oid, typnamespace, true FROM pg_type WHERE typtype IN ('e', 'd')
    UNION ALL SELECT tableoid, oid, pronamespace, true FROM pg_proc
    UNION ALL SELECT tableoid, oid, oid, true FROM pg_namespace) o (class, id, space, filled), pg_identify_object(class, id, 0)
  WHERE id >= 12000 AND space = ANY (ARRAY(SELECT oid FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)'))
    AND (SELECT count(*) = 0 FROM pg_depend WHERE classid = class AND objid = id AND objsubid = 0
      AND (deptype IN ('e', 'i') OR deptype = 'a' AND refobjsubid > 0)) ORDER BY 1, 2`;
/**
 * A query that finds an exclusively locked table. Reading that table would block until a program's transaction ends.
 */
const LOCKED = `SELECT 1 FROM pg_locks JOIN pg_class c ON c.oid = relation
  WHERE mode = 'AccessExclusiveLock' AND relpersistence <> 't' LIMIT 1`;
/**
 * The catalogue query for Seedbed's SQL engine. It lists only names, so each table is assumed to have the key `id` and
 * no foreign keys.
 */
const NAMES = `SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema ${OWN} ORDER BY 1, 2`;

export class Database {
  /** The database to name in the next login, or null to let the server choose. */
  name: string | null;
  readonly #connection: PersistentConnection;
  readonly #engine: NonNullable<ServerNode["definition"]["engine"]>;
  readonly #context: StoreContext;
  /**
   * For each table, as determined when it was first seen: whether it is too large to snapshot, and whether it was
   * created after the first snapshot.
   */
  readonly #seen: Map<string, { readonly isLarge: boolean; readonly isLate: boolean }> = new Map();
  #schema: { readonly bytes: Buffer; readonly objects: string[]; readonly tables: Table[] } | null = null;
  /** For Seedbed's SQL engine: an order in which the tables can be refilled without violating foreign keys. */
  #order: string[] = [];
  #last: Tables["contents"] = new Map();

  /** The connection logs in as the superuser, so that row security hides no rows. */
  constructor(context: StoreContext, { address, definition }: ServerNode, name: string | null) {
    this.name = name;
    this.#connection = new PersistentConnection(context.host, address, () => {
      const named = this.name === null ? [] : ["database", encoded(this.name), "application_name", STORE_CLIENT];
      return this.#connection.ask(message("", PROTOCOL_3_0, "user", "postgres", ...named, ""), resultsIn);
    });
    this.#engine = engineOf(definition);
    this.#context = context;
  }

  /** Returns a snapshot of the database, or null if a program has locked a table exclusively. */
  async read(): Promise<Tables | null> {
    if (
      this.#engine === "installed" &&
      this.#context.hasOpenTransaction() &&
      (await this.rows([LOCKED]))[0]!.length > 0
    )
      return null;
    const { bytes } = (await this.#query([this.#engine === "seedbed" ? NAMES : OBJECTS]))[0]!;
    if (this.#schema?.bytes.equals(bytes) !== true) {
      const objects = rowsIn(bytes).rows.map(([x, y]) =>
        this.#engine === "seedbed"
          ? `DROP TABLE IF EXISTS ${quoted(x!)}.${quoted(y!)} CASCADE`
          : `DROP ${x} IF EXISTS ${y} CASCADE`,
      );
      this.#schema = { bytes, objects, tables: await this.#findTables() };
    }
    const { objects, tables } = this.#schema;
    const results = await this.#query(tables.map((table) => selectOf("*", table)));
    const all = results.map(({ bytes }, i): Contents => {
      const table = tables[i]!;
      const last = this.#last.get(table.path);
      if (last?.bytes.equals(bytes)) return last;
      const { columns, rows } = rowsIn(bytes);
      const named = rows.map((row) => Object.fromEntries(columns.map((name, j) => [name, valueIn(row[j] ?? null)])));
      return { table, bytes, columns, rows, collection: { ...table.about, rows: named } };
    });
    this.#last = new Map(all.map((each) => [each.table.path, each]));
    return { objects, contents: this.#last, state: all.map(({ collection }) => collection) };
  }

  async restore(wanted: Tables, now: Tables): Promise<void> {
    const drops = now.objects.filter((each) => !wanted.objects.includes(each));
    const stale = [...wanted.contents.values()].filter(
      ({ table, bytes }) => !now.contents.get(table.path)?.bytes.equals(bytes),
    );
    const lost = stale.find(({ table }) => !now.contents.has(table.path));
    if (lost !== undefined)
      throw new StoreError(`The table ${lost.collection.name} was dropped, and cannot be restored.`);
    if (drops.length > 0) await this.#query(drops);
    if (stale.length === 0) return;
    this.#last = wanted.contents;
    if (this.#engine !== "seedbed") return void (await this.#query(refillingWithoutTriggers(stale)));
    this.#order = [...new Set([...this.#order, ...wanted.contents.keys()])].filter((path) => wanted.contents.has(path));
    for (let tries = this.#order.length * this.#order.length; ; tries--) {
      const all = this.#order.map((path) => wanted.contents.get(path)!);
      const answer = await this.#ask(refilling(all));
      if (typeof answer !== "string") return;
      // In a foreign key error, the last table named is the referencing table. Move it to the end of the order, and
      // retry.
      const child = [...answer.matchAll(/table "([^"]+)"/g)].at(-1)?.[1];
      const at = all.findIndex(({ collection }) => collection.word === child);
      if (at < 0 || tries === 0) throw new StoreError(`The tables cannot be restored: ${answer}`);
      this.#order.push(...this.#order.splice(at, 1));
    }
  }

  async rows(statements: readonly string[]): Promise<Values[][]> {
    return (await this.#query(statements)).map(({ bytes }) => rowsIn(bytes).rows);
  }

  /** Closes the connection, and waits briefly for the server to notice. The next query reconnects. */
  close(): Promise<void> {
    this.#connection.close();
    return this.#context.host.timers.sleep(CLOSE_US);
  }

  async #findTables(): Promise<Table[]> {
    const [listed] = await this.rows([this.#engine === "seedbed" ? NAMES : CATALOG]);
    const isLate = this.#schema !== null;
    const tables = listed!.map(([schema, word, generated, key, foreign, kind, filled, counter]): Table => {
      const references = (JSON.parse(foreign ?? "[]") as string[][]).map(([field, ...target]) => [field, target]);
      const path = `${quoted(schema!)}.${quoted(word!)}`;
      return {
        about: {
          name: schema === "public" ? word! : `${schema}.${word}`,
          word: word!,
          key: JSON.parse(key ?? '["id"]'),
          references: Object.fromEntries(references),
          // Report the serial column of a table created after the first snapshot: a restore drops that table, so its
          // sequence restarts.
          ...(counter && (this.#seen.get(path)?.isLate ?? isLate) ? { counter } : {}),
        },
        path,
        only: kind === "r" ? `ONLY ${path}` : path,
        generated: JSON.parse(generated ?? "[]"),
        ...(kind === "m" ? { isPopulated: filled === "t" } : {}),
      };
    });
    const counts = await this.rows(tables.map((table) => selectOf("count(*)", table)));
    return tables.filter(({ about, path }, i) => {
      if (!this.#seen.has(path)) this.#seen.set(path, { isLarge: Number(counts[i]![0]?.[0]) > ROWS_MAX, isLate });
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
    const answer = await this.#ask(statements);
    if (typeof answer !== "string") return answer;
    this.#connection.close();
    throw new StoreError(`Postgres rejected Seedbed's own query: ${answer}`);
  }

  #ask(statements: readonly string[]): Promise<Result[] | string> {
    return this.#connection.ask(message("Q", encoded(statements.join(";\n"))), resultsIn);
  }
}

function selectOf(what: string, { only, isPopulated }: Table): string {
  return isPopulated === false ? "SELECT WHERE false" : `SELECT ${what} FROM ${only}`;
}

function refilling(all: readonly Contents[]): string[] {
  return [...all.toReversed().map(({ table }) => `DELETE FROM ${table.only}`), ...all.flatMap(insertOf)];
}

/**
 * Returns the SQL that refills tables with foreign keys and triggers disabled. It temporarily turns materialized views
 * into tables, because REFRESH cannot restore stale rows. Editing the catalogue is safe because only Seedbed uses this
 * server.
 */
function refillingWithoutTriggers(all: readonly Contents[]): string[] {
  const guards = (isOn: boolean): string[] => [
    `UPDATE pg_class SET relhastriggers = ${isOn} WHERE oid IN (SELECT tgrelid FROM pg_trigger WHERE tgenabled IN ('A', 'R'))`,
    ...all.flatMap(({ table: { path, isPopulated } }) =>
      isPopulated === undefined
        ? []
        : `UPDATE pg_class SET relkind = '${isOn ? "m" : "r"}', relhasrules = ${isOn}, relispopulated = ${!isOn || isPopulated}
            WHERE oid = ${literal(path)}::regclass`,
    ),
  ];
  return [
    "BEGIN",
    "SET LOCAL session_replication_role = replica",
    ...guards(false),
    ...refilling(all),
    ...guards(true),
    "COMMIT",
  ];
}

export function literal(value: string | null): string {
  return value === null ? "NULL" : `'${value.replaceAll("'", "''")}'`;
}

function insertOf({ table: { path, generated }, columns, rows }: Contents): string[] {
  const given = <T>(values: readonly T[]): T[] => values.filter((_, i) => !generated.includes(columns[i]!));
  const tuples = rows.map((row) => `(${given(row).map(literal)})`);
  return rows.length === 0
    ? []
    : [`INSERT INTO ${path} (${given(columns).map(quoted)}) OVERRIDING SYSTEM VALUE VALUES ${tuples}`];
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/**
 * Returns the result of each statement, or the error message as a string. Returns undefined until ReadyForQuery has
 * arrived.
 */
function resultsIn(bytes: Buffer): Result[] | string | undefined {
  const results: Result[] = [];
  let from = 0;
  let error = undefined as string | undefined;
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
