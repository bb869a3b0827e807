/**
 * The file `snapshot`: the page table as of one address of the log. Its presence makes a directory a database.
 *
 *     u32 CRC-32 of the rest   u32 "BLNK"   u32 format version   u48 address   u48 id limit   the rows of the table
 */
import { getU48, setU48 } from "../storage/u48.ts";
import { getU32, setU32 } from "../kit/bytes.ts";
import { StorageError } from "../storage/store.ts";
import type { Context } from "./context.ts";
import { corruption, readRange, withFile } from "./files.ts";
import { ROW_BYTES, Table } from "./table.ts";

export const SNAPSHOT = "snapshot";
const MAGIC = 0x424c4e4b;
/** The format version of all files in a database's directory. */
export const FORMAT_VERSION = 1;
const ROWS_AT = 24;

export type Snapshot = { readonly table: Table; readonly address: number };

export function snapshotBytes(table: Table): number {
  return ROWS_AT + table.size * ROW_BYTES;
}

/**
 * Encodes the page table as a snapshot file. Reuses the buffer of `spare`, an earlier result, if it is large enough.
 */
export function encodeSnapshot(context: Context, { table, address }: Snapshot, spare?: Uint8Array): Uint8Array {
  const length = snapshotBytes(table);
  const buffer = spare !== undefined && spare.buffer.byteLength >= length ? spare.buffer : new ArrayBuffer(2 * length);
  const bytes = new Uint8Array(buffer, 0, length);
  setU32(bytes, 4, MAGIC);
  setU32(bytes, 8, FORMAT_VERSION);
  setU48(bytes, 12, address);
  setU48(bytes, 18, table.idLimit);
  table.encode(bytes, ROWS_AT);
  setU32(bytes, 0, context.checksum(bytes, 0));
  return bytes;
}

export async function readSnapshot(context: Context): Promise<Snapshot> {
  const path = context.pathOf(SNAPSHOT);
  const bytes = await withFile(context.host.disk.open(path), async (file) => readRange(file, 0, await file.size()));
  if (getU32(bytes, 4) !== MAGIC || getU32(bytes, 0) !== context.checksum(bytes, 0))
    throw corruption(`${path} is damaged, or is not a snapshot of a B-link tree.`);
  const version = getU32(bytes, 8);
  if (version !== FORMAT_VERSION)
    throw new StorageError(
      "UNSUPPORTED_VERSION",
      `${path} has format ${version}, but only ${FORMAT_VERSION} is supported.`,
    );
  const table = new Table();
  table.decode(bytes, ROWS_AT);
  table.idLimit = getU48(bytes, 18);
  return { table, address: getU48(bytes, 12) };
}
