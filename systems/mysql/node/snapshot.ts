/**
 * Copies tables. The source formats each row as a tuple of SQL literals, so no value passes through a JavaScript number,
 * date or character set.
 */
import { type Chunk, ServerError, type Snapshot } from "../driver.ts";
import { checksumsOf } from "./checksum.ts";
import { type WithSession, dialectOf } from "./dialect.ts";
import { buildMarkedJson, jsonLiteralOf } from "./json.ts";
import { definitionOf } from "./schema.ts";
import { quoteName, quoteText, type Session } from "./session.ts";
import { type Column, checkOnlyDatabase, readTables, type Sharding, type Table } from "./tables.ts";

/**
 * Maximum size of a chunk of rows, unless it has only one row. The reader pauses when it has buffered twice this size.
 */
const CHUNK_BYTES = 1 << 20;

/** Inserts a chunk of rows. `table` is the quoted table name with its column list, and each row is an SQL tuple. */
export async function load(session: Session, { table, rows }: Chunk): Promise<void> {
  await session.run(`REPLACE INTO ${table} VALUES ${rows.join()}`);
}

export async function reset(session: Session, { database }: Sharding, schema: readonly string[]): Promise<void> {
  const name = quoteName(database);
  await session.run(`DROP DATABASE IF EXISTS ${name}`, `CREATE DATABASE ${name}`, `USE ${name}`, ...schema);
  await dialectOf(session).setPosition(session, []);
}

/** Starts a consistent snapshot of the sharded tables. The snapshot takes ownership of `session`, and closes it. */
export async function openSnapshot(session: Session, sharding: Sharding, withSession: WithSession): Promise<Snapshot> {
  await session.run(`USE ${quoteName(sharding.database)}`);
  await checkOnlyDatabase(session, sharding);
  const position = await dialectOf(session).beginSnapshot(session, await readTables(session, sharding), withSession);
  const tables = await readTables(session, sharding);
  const schema = [`ALTER DATABASE COLLATE ${quoteText((await session.value("SELECT @@collation_database"))!)}`];
  for (const table of tables) {
    // Reading the table takes a metadata lock, which keeps its definition unchanged until the snapshot ends.
    await session.run(`SELECT 1 FROM ${table.path} LIMIT 1`);
    schema.push(await definitionOf(session, table));
  }
  const left = [...tables];
  let reader: TableReader | null = null;
  return {
    position,
    schema,
    next: async (rowsMax) => {
      for (; left[0] !== undefined; left.shift(), reader = null) {
        reader ??= new TableReader(session, left[0]);
        const rows = await reader.take(rowsMax);
        const columns = left[0].columns.map(({ name }) => quoteName(name));
        if (rows.length > 0) return { table: `${left[0].path} (${columns.join()})`, rows };
      }
      return null;
    },
    checksums: () => checksumsOf(session, tables),
    close: async () => session.close(),
  };
}

function literalOf({ name, type }: Column): string {
  const column = quoteName(name);
  if (/^((tiny|small|medium|big)?int|decimal|year)$/.test(type)) return `IFNULL(CONCAT(${column}), 'NULL')`;
  // Cast to DOUBLE, because a FLOAT prints with only six digits, which loses precision.
  if (/^(float|double)$/.test(type)) return `IFNULL(CONCAT(CAST(${column} AS DOUBLE)), 'NULL')`;
  if (/^(bit|enum|set)$/.test(type)) return `IFNULL(CONCAT(CAST(${column} AS UNSIGNED)), 'NULL')`;
  if (/^(date|time|datetime|timestamp|inet4|inet6|uuid)$/.test(type)) return `QUOTE(CAST(${column} AS CHAR))`;
  // Only MySQL has this type. MariaDB reports a JSON column as text, which the next case handles.
  if (type === "json") return `IF(${column} IS NULL, 'NULL', ${jsonLiteralOf(column)})`;
  // Test the column itself for NULL: a result above max_allowed_packet is also NULL, and must not be copied as one.
  return `IF(${column} IS NULL, 'NULL', CONCAT('x''', HEX(${column}), ''''))`;
}

/** Streams the rows of one table, and pauses the connection while its buffer is full. */
class TableReader {
  readonly #session: Session;
  readonly #rows: string[] = [];
  #bytes = 0;
  #isDone = false;
  #error: ServerError | null = null;
  #onChange = (): void => {};

  constructor(session: Session, { name, path, columns }: Table) {
    this.#session = session;
    const sql = `SELECT CONCAT('(', ${columns.map(literalOf).join(", ',', ")}, ')') FROM ${path}`;
    const hasJson = columns.some(({ type }) => type === "json");
    const query = session.connection.query({ sql, rowsAsArray: true, typeCast: true });
    query.on("result", (result) => {
      const [row] = result as unknown as [string | Buffer | null];
      if (row === null) {
        const detail = `a row of ${name} is larger than half of max_allowed_packet. Raise it on all servers`;
        session.close(new ServerError("failed", session.server, detail));
        return;
      }
      const text = hasJson ? buildMarkedJson(row.toString()) : row.toString();
      this.#rows.push(text);
      this.#bytes += text.length;
      if (this.#bytes >= 2 * CHUNK_BYTES) session.connection.pause();
      this.#onChange();
    });
    query.on("error", (error) => {
      this.#error = session.errorOf(error);
      this.#onChange();
    });
    query.on("end", () => {
      this.#isDone = true;
      this.#onChange();
    });
  }

  /** Returns the next rows, at most `rowsMax`. An empty result means the end of the table. */
  async take(rowsMax: number): Promise<string[]> {
    await this.#session.within((done) => {
      this.#onChange = () => {
        if (this.#isDone || this.#error !== null || this.#rows.length >= rowsMax || this.#bytes >= CHUNK_BYTES)
          done(null);
      };
      this.#onChange();
    });
    this.#onChange = () => {};
    if (this.#error !== null) throw this.#error;
    let count = 0;
    let bytes = 0;
    for (const row of this.#rows) {
      if (count === rowsMax || (count > 0 && bytes + row.length > CHUNK_BYTES)) break;
      count++;
      bytes += row.length;
    }
    const rows = this.#rows.splice(0, count);
    this.#bytes -= bytes;
    if (this.#bytes < CHUNK_BYTES) this.#session.connection.resume();
    return rows;
  }
}
