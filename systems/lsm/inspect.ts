/** Reads a database from copies of its files, without a host: for monitors that check what is really stored. */
import { arrayOfBytes, type Bytes, bytesOfArray } from "../kit/byte-string.ts";
import { crc32OfRange as checksum } from "../kit/checksum.ts";
import { corruption, type LsmHost, MANIFEST, numberedFiles, numberedPath, pathOf } from "./files.ts";
import { storedKey } from "./keys.ts";
import { firstSequenceOf, frameAt } from "./log/batch.ts";
import { LOG_HEADER } from "./log/header.ts";
import { decodeManifest } from "./manifest.ts";
import { DEFAULT_FAMILY, settingsOf } from "./options.ts";
import { Scan } from "./read/scan.ts";
import { SyncFiles } from "./table/sync-files.ts";
import { Tree } from "./tree.ts";

export type FileCopy = { readonly path: string; readonly bytes: Uint8Array };

/** Returns a family's entries from `start` (inclusive) to `end` (exclusive), in key order. */
export type ReadSpan = (start: Bytes, end: Bytes, family?: string) => Map<Bytes, Uint8Array>;

/**
 * Loads the database in `directory` from file copies, and returns a function that reads key ranges. Both calls throw
 * StorageError or DecodeError if a file is missing or damaged.
 */
export function inspectLsm(all: readonly FileCopy[], directory: string): ReadSpan {
  const files = all.filter(({ path }) => path.startsWith(`${directory}/`));
  const contents = new Map<string, Uint8Array>();
  const read = (path: string): Uint8Array => {
    const bytes = contents.get(path) ?? files.find((file) => file.path === path)?.bytes;
    if (bytes === undefined) throw corruption(directory, `${path} is missing`);
    contents.set(path, bytes);
    return bytes;
  };
  const readSync: LsmHost["disk"]["readSync"] = (path, { offset, length }) =>
    read(path).subarray(offset, offset + length);
  // A partial host is enough, because synchronous reads use only `disk.readSync`.
  const host = { disk: { readSync } } as LsmHost;
  const context = { host, directory, checksum, settings: settingsOf({ cacheBytes: 0, memtableBytes: 4_096 }) };
  const manifest = decodeManifest(directory, read(pathOf(directory, MANIFEST)));
  const tree = new Tree(context, manifest, manifest.logNumber);
  const { memtable } = tree;
  for (const { number, kind } of numberedFiles(files.map(({ path }) => path.slice(directory.length + 1)))) {
    if ((kind !== "log" && kind !== "new") || number < manifest.logNumber) continue;
    const log = read(numberedPath(directory, number, kind));
    for (let at = LOG_HEADER; ; ) {
      const frame = frameAt(log, at, number, checksum);
      if (frame === null || firstSequenceOf(frame) !== memtable.lastSequence + 1) break;
      memtable.apply(frame);
      at += frame.length;
    }
  }
  const tables = new SyncFiles(context, tree.files.cache);
  return (start, end, family = DEFAULT_FAMILY) => {
    const keyOf = (key: Bytes): Uint8Array => storedKey(tree.families.numberOf(family), arrayOfBytes(key));
    const scan = new Scan(tree, tree.view, memtable.lastSequence, {
      start: keyOf(start),
      end: keyOf(end),
      isReverse: false,
    });
    const entries = new Map<Bytes, Uint8Array>();
    for (let page = scan.readSync(tables, Infinity); page.length > 0; page = scan.readSync(tables, Infinity))
      for (const [key, value] of page) entries.set(bytesOfArray(key), value);
    return entries;
  };
}
