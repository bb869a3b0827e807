/** Checksums of the values of tables. They do not use the literals of a copy, whose mistakes they must find. */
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

/** The sum of the rows' hashes. They are streamed, so that the time limit does not bound the size of a table. */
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
    // The hash of a row above max_allowed_packet is NULL.
    const [hash] = result as unknown as [string | Buffer | null];
    if (hash === null)
      failure ??= new ServerError("failed", session.server, `a row of ${name} exceeds max_allowed_packet`);
    else sum += BigInt(`0x${hash}`);
    onProgress();
  });
  query.on("error", (error) => {
    [failure, isDone] = [session.errorOf(error), true];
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
