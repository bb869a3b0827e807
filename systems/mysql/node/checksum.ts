/**
 * Computes checksums of tables, to verify a copy. It encodes values independently of the SQL literals that the copy
 * uses, so that it can detect mistakes in those.
 */
import { type Checksum, ServerError } from "../driver.ts";
import { quoteName, type Session } from "./session.ts";
import type { Column, Table } from "./tables.ts";

export async function checksumsOf(session: Session, tables: readonly Table[]): Promise<Checksum[]> {
  const checksums: Checksum[] = [];
  for (const table of tables) checksums.push(await checksumOf(session, table));
  return checksums;
}

function bytesOf({ name, type }: Column): string[] {
  const column = quoteName(name);
  if (type === "float") return [`CAST(${column} AS DOUBLE)`];
  return type === "enum" || type === "set" ? [column, `CAST(${column} AS UNSIGNED)`] : [column];
}

/**
 * Sums the hashes of a table's rows. The hashes are streamed, so that the statement timeout does not limit table size.
 */
async function checksumOf(session: Session, { name, path, columns }: Table): Promise<Checksum> {
  const values = columns.flatMap(bytesOf).map((value) => `IFNULL(HEX(CAST(${value} AS BINARY)), 'N')`);
  const sql = `SELECT LEFT(SHA2(CONCAT_WS(',', ${values.join()}), 256), 16) FROM ${path}`;
  let rows = 0;
  let sum = 0n;
  let isDone = false;
  let failure: ServerError | undefined;
  let onProgress = (): void => {};
  const query = session.connection.query({ sql, rowsAsArray: true, typeCast: true });
  query.on("result", (result) => {
    rows++;
    // The server returns NULL as the hash of a row that exceeds max_allowed_packet.
    const [hash] = result as unknown as [string | Buffer | null];
    if (hash === null)
      failure ??= new ServerError("failed", session.server, `a row of ${name} exceeds max_allowed_packet`);
    else sum += BigInt(`0x${hash}`);
    onProgress();
  });
  query.on("error", (error) => {
    failure = session.errorOf(error);
    isDone = true;
    onProgress();
  });
  query.on("end", () => {
    isDone = true;
    onProgress();
  });
  while (!isDone)
    await session.within((done) => {
      onProgress = () => done(null);
    });
  if (failure !== undefined) throw failure;
  return { table: name, rows, hash: BigInt.asUintN(64, sum).toString(16) };
}
