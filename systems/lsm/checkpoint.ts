/** Copies the current tables and their manifest to another directory. */
import { makeDirectory } from "../storage/make-directory.ts";
import { invalid } from "../storage/arguments.ts";
import { corruption, type LsmHost, numberedPath, readExactly, withFile } from "./files.ts";
import { writeManifest } from "./manifest.ts";
import type { Table } from "./table/table.ts";
import type { Tree } from "./tree.ts";

/** The host and directory to which a checkpoint is written. `close` is called when the checkpoint ends or fails. */
export type Destination = { readonly host: LsmHost; readonly directory: string; close(): Promise<unknown> };

/**
 * Copies the database's tables to `destination`. The manifest is written last, so an interrupted copy cannot be opened
 * with some of its data missing.
 */
export async function writeCheckpoint(tree: Tree, destination: Destination): Promise<void> {
  const { host, directory } = destination;
  const { manifest } = tree;
  const { version } = tree.view;
  version.retain();
  try {
    await makeDirectory(host.disk, directory);
    if ((await host.disk.list(directory)).length > 0) throw invalid(`The directory ${directory} is not empty.`);
    for (const table of version.levels.flat()) await copyTable(tree, table, destination);
    await host.disk.syncDir(directory);
    await writeManifest(host, directory, manifest);
  } finally {
    version.release();
    await destination.close();
  }
}

/** Copies one table file, and verifies the checksums of its blocks and index on the way. */
async function copyTable({ context, files }: Tree, table: Table, destination: Destination): Promise<void> {
  const { host, settings, checksum } = context;
  const { number, bytes, indexStart, indexChecksum } = table.info;
  const index = await files.loadIndex(table);
  const path = numberedPath(context.directory, number, "table");
  const copyPath = numberedPath(destination.directory, number, "table");
  await withFile(destination.host.disk.open(copyPath, { create: true, exclusive: true }), async (copy) => {
    for (let first = 0, end = 1; end <= index.blocks; end++) {
      if (end < index.blocks && index.startOf(end) - index.startOf(first) < settings.sliceBytes) continue;
      await copy.write(index.startOf(first), await files.readBlocks(table, first, end));
      await host.timers.sleep(0);
      first = end;
    }
    const tail = await withFile(host.disk.open(path), (file) => readExactly(file, indexStart, bytes - indexStart));
    if (checksum(tail, 0, tail.length, 0) !== indexChecksum) throw corruption(path, "its index fails its checksum");
    await copy.write(indexStart, tail);
    await copy.sync();
  });
}
