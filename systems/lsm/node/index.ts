/** `seedbed/lsm`: an LSM tree on the real disk. See systems/lsm/docs/lsm.md. */
import { readdirSync } from "node:fs";
import { invalid } from "../../storage/arguments.ts";
import { nativeCrc32, openDirectory, openStore } from "../../storage/node/directory.ts";
import type { Destination } from "../checkpoint.ts";
import { FORMAT_VERSION } from "../files.ts";
import { openLsm } from "../lsm.ts";
import { type LsmOptions, settingsOf } from "../options.ts";
import type { Lsm } from "../types.ts";

export type { Cursor, Data, Entry, KeyRange, StorageErrorCode, Write, WriteOptions } from "../../storage/store.ts";
export { StorageError } from "../../storage/store.ts";
export type { LsmHost } from "../files.ts";
export { openLsm } from "../lsm.ts";
export type { LsmOptions } from "../options.ts";
export type {
  CompactionFilter,
  Family,
  FamilyOptions,
  Lsm,
  LsmStatistics,
  LsmWrite,
  MergeOperator,
  ReadOptions,
  Snapshot,
} from "../types.ts";

const FORMAT = { name: "lsm", version: FORMAT_VERSION };

/** Opens the database in a directory, or creates it. The directory is locked until `close`. */
export async function open(directory: string, options: LsmOptions = {}): Promise<Lsm> {
  settingsOf(options);
  return await openStore(directory, FORMAT, async (opened) => {
    const lsm = await openLsm(opened.host, "/", options, { checksum: nativeCrc32, openDestination });
    let closing: Promise<void> | null = null;
    return { ...lsm, close: () => (closing ??= lsm.close().finally(() => opened.close())) };
  });
}

async function openDestination(directory: string): Promise<Destination> {
  if (hasEntries(directory)) throw invalid(`The directory ${directory} is not empty.`);
  const opened = await openDirectory(directory, FORMAT);
  return { host: opened.host, directory: "/", close: () => opened.close() };
}

/** True if the directory is not empty. Errors are ignored here, because `openDirectory` reports them next. */
function hasEntries(directory: string): boolean {
  try {
    return readdirSync(directory).length > 0;
  } catch {
    return false;
  }
}
