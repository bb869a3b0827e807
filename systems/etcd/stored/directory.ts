/**
 * The directory of an on-disk store. It has databases in numbered folders, and the file `current`, which names the one
 * in use as a CRC-32 (4 bytes) and a number (4 bytes). A snapshot is received into a new database, and installed by
 * replacing that file.
 */
import { ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { type DiskHost, listFolder, readFile, removeFile, replaceFile } from "../../kit/files.ts";
import { removeTree } from "../../kit/folders.ts";
import { corruption, MANIFEST } from "../../lsm/files.ts";

export const STORE_DIRECTORY = "/store" as const;
const PLACE = { folder: STORE_DIRECTORY, name: "current" };

export function folderOf(number: number): string {
  return `${STORE_DIRECTORY}/${number}`;
}

/**
 * Returns the number of the current database, or null if there is none. Rejects with DecodeError or StorageError if the
 * file or its database is damaged.
 */
export async function readCurrent(host: DiskHost): Promise<number | null> {
  const bytes = await readFile(host, `${PLACE.folder}/${PLACE.name}`);
  if (bytes === null) return null;
  const number = openChecksum(bytes).u32();
  if ((await listFolder(host.disk, folderOf(number)))?.includes(MANIFEST) === true) return number;
  throw corruption(folderOf(number), "it has no manifest");
}

export function writeCurrent(host: DiskHost, number: number): Promise<void> {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.u32(number);
  return replaceFile(host, PLACE, sealChecksum(writer.finish()));
}

/** Durably deletes the file `current`, so that the next boot finds no store. */
export async function removeCurrent(host: DiskHost): Promise<void> {
  await removeFile(host.disk, `${PLACE.folder}/${PLACE.name}`);
  await host.disk.syncDir(PLACE.folder);
}

export async function listDatabases(host: DiskHost): Promise<readonly number[]> {
  return ((await listFolder(host.disk, STORE_DIRECTORY)) ?? []).filter((name) => /^\d+$/.test(name)).map(Number);
}

/** Deletes a database's folder. Lets other events run between files. */
export async function removeDatabase(host: DiskHost, number: number): Promise<void> {
  for (const name of (await listFolder(host.disk, folderOf(number))) ?? []) {
    await removeFile(host.disk, `${folderOf(number)}/${name}`);
    await host.timers.sleep(0);
  }
  await removeTree(host, folderOf(number));
}
