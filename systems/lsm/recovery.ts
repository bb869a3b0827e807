/**
 * Recovers an LSM tree from its directory. Afterwards all visible data is durable in tables, and no log is left, unless
 * the database is opened read-only.
 */
import { makeDirectory } from "../storage/make-directory.ts";
import { invalid } from "../storage/arguments.ts";
import { flush } from "./compaction/rewrite.ts";
import {
  type Context,
  corruption,
  hasCode,
  MANIFEST,
  numberedFiles,
  numberedPath,
  pathOf,
  readWhole,
} from "./files.ts";
import { checkReceipts, createReceipt } from "./log/receipts.ts";
import { replayLogs } from "./log/replay.ts";
import { decodeManifest, type Manifest, writeManifest } from "./manifest.ts";
import { DEFAULT_FAMILY, FAMILIES_MAX, LEVELS } from "./options.ts";
import { Tree } from "./tree.ts";

const EMPTY: Manifest = {
  flushedSequence: 0,
  logNumber: 1,
  families: [],
  levels: Array.from({ length: LEVELS }, () => []),
  rangeDeletes: [],
};

export async function recover(context: Context, isReadOnly: boolean = false): Promise<Tree> {
  const { host, directory, settings } = context;
  const names = await host.disk.list(directory).catch((error: unknown): readonly string[] => {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  });
  const files = numberedFiles(names);
  const path = pathOf(directory, MANIFEST);
  let stored = EMPTY;
  if (names.includes(MANIFEST)) stored = decodeManifest(path, await readWhole(host, path));
  else if (files.length > 0) throw corruption(directory, "it has tables or logs, but no manifest");
  else if (!isReadOnly) await makeDirectory(host.disk, directory);

  const live = new Set(stored.levels.flat().map(({ number }) => number));
  const present = new Set(files.filter(({ kind }) => kind === "table").map(({ number }) => number));
  for (const number of live)
    if (!present.has(number))
      throw corruption(directory, `the table ${numberedPath(directory, number, "table")} is missing`);
  const families = [...new Set([DEFAULT_FAMILY, ...stored.families, ...Object.keys(settings.families)])];
  if (families.length > FAMILIES_MAX) throw invalid(`A database may have at most ${FAMILIES_MAX} families.`);

  const receipts = files.filter(({ kind }) => kind === "receipt");
  const logs = files.filter(({ kind, number }) => (kind === "log" || kind === "new") && number >= stored.logNumber);
  checkReceipts(directory, receipts, logs, stored.logNumber);

  const tree = new Tree(context, { ...stored, families }, Math.max(stored.logNumber, (files.at(-1)?.number ?? 0) + 1));
  const { memtable } = tree;
  await replayLogs(context, logs, memtable);
  if (isReadOnly)
    return Object.assign(tree, { isReadOnly, failure: invalid("The database is open for reading only.") });

  // Before changing any file, make the manifest's rename durable: the previous process may have ended before its sync.
  await host.disk.syncDir(directory);
  if (names.includes(`${MANIFEST}.tmp`)) await host.disk.unlink(`${path}.tmp`);
  const obsolete = files.filter((file) =>
    file.kind === "table" ? !live.has(file.number) : file.kind !== "receipt" && !logs.includes(file),
  );
  host.sometimes(obsolete.length > 0, "lsm: recovery removes an obsolete file");
  if (obsolete.some(({ kind }) => kind === "table")) host.mark("lsm.stray-table-found");
  for (const { number, kind } of obsolete) await host.disk.unlink(numberedPath(directory, number, kind));
  if (stored === EMPTY) await writeManifest(host, directory, tree.manifest);
  else if (logs.length > 0 || families.length > stored.families.length) {
    // Flush to a table instead of continuing a log: after a failed sync, the log's data may be readable but never
    // durable. Adding a family also raises `logNumber`, so that the receipt below detects an older manifest that lacks
    // the family.
    if (logs.length > 0) host.mark("lsm.logs-replayed");
    tree.freeze();
    await flush(tree, memtable);
  }
  const lastObsolete = tree.manifest.logNumber - 1;
  if (lastObsolete > 0 && !receipts.some(({ number }) => number === lastObsolete)) {
    await createReceipt(context, lastObsolete);
    await host.disk.syncDir(directory);
  }
  for (const { number, kind } of [...logs, ...receipts])
    if (number !== lastObsolete) await host.disk.unlink(numberedPath(directory, number, kind));
  return tree;
}
