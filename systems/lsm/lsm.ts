/** An LSM tree on any Host. See systems/lsm/docs/lsm.md. */
import { invalid } from "../storage/arguments.ts";
import { crc32OfRange } from "../kit/checksum.ts";
import { type Destination, writeCheckpoint } from "./checkpoint.ts";
import { Background } from "./compaction/background.ts";
import { familyOf } from "./family.ts";
import { type Checksum, type Context, type LsmHost, publicError } from "./files.ts";
import { BatchEncoder } from "./log/batch.ts";
import { Logs } from "./log/logs.ts";
import { Writer } from "./log/writer.ts";
import { type LsmOptions, settingsOf } from "./options.ts";
import { recover } from "./recovery.ts";
import type { Tree } from "./tree.ts";
import type { Lsm } from "./types.ts";
import { bytesOf } from "./version.ts";

/** Optional overrides for embedding the LSM tree, such as those that the Node.js entry point supplies. */
export type Platform = {
  /** A faster implementation of CRC-32. */
  readonly checksum?: Checksum;
  /** Opens the directory to which a checkpoint is written. By default, that is a directory on the same host. */
  readonly openDestination?: (directory: string) => Promise<Destination>;
  /** If true, opening changes no file of an existing database, and all writes are rejected. */
  readonly isReadOnly?: boolean;
} & Pick<Context, "bytesMax">;

/** An open database plus internal parts that are not in its public interface, for systems built on top of it. */
export type LsmParts = {
  readonly db: Lsm;
  readonly tree: Tree;
  /** Moves all earlier writes into tables, so that the next open needs no free space. */
  flushMemtables(): Promise<void>;
};

/**
 * Opens or creates the database in a directory of the host's disk. It takes no lock, so the caller must ensure that the
 * directory is not already open.
 */
export async function openLsm(
  host: LsmHost,
  directory: string,
  options: LsmOptions = {},
  platform: Platform = {},
): Promise<Lsm> {
  // Forward a `sometimes` assertion only when its condition is true. A user's campaign would otherwise list this
  // engine's internal assertions as never reached.
  const sometimes: LsmHost["sometimes"] = (isReached, name) => (isReached ? host.sometimes(true, name) : undefined);
  return (await openLsmParts({ ...host, sometimes }, directory, options, platform)).db;
}

export async function openLsmParts(
  host: LsmHost,
  directory: string,
  options: LsmOptions,
  { checksum = crc32OfRange, openDestination, bytesMax, isReadOnly = false }: Platform,
): Promise<LsmParts> {
  const context = { host, directory: checkDirectory(directory), settings: settingsOf(options), checksum, bytesMax };
  const onSameHost = async (path: string): Promise<Destination> => ({
    host,
    directory: checkDirectory(path),
    close: async () => {},
  });
  return partsOf(await recover(context, isReadOnly).catch(rethrow), openDestination ?? onSameHost);
}

function partsOf(tree: Tree, openDestination: (directory: string) => Promise<Destination>): LsmParts {
  const logs = new Logs(tree.context, tree.manifest.logNumber);
  const background = new Background(tree, logs);
  const writer = new Writer(tree, logs, background);
  const encoder = new BatchEncoder(tree.families, tree.context.bytesMax);
  const families = tree.families.names.map((_, number) => familyOf(tree, writer, encoder, number));
  let closing: Promise<void> | null = null;

  /** Moves all earlier writes into tables. */
  const flushMemtables = async (): Promise<void> => {
    await writer.submit(null, "freeze");
    const frozen = tree.view.memtables[1];
    await tree.changes.until(() => tree.failure !== null || !tree.view.memtables.includes(frozen!));
    tree.checkHealthy();
  };

  const afterFlush = async (work: () => Promise<void>): Promise<void> => {
    tree.checkOpen();
    await tree.track(() => flushMemtables().then(work)).catch(rethrow);
  };

  const close = async (): Promise<void> => {
    tree.isClosed = true;
    tree.changes.notify();
    try {
      if (!tree.isReadOnly) await flushMemtables();
    } finally {
      await tree.end();
      await logs.close();
    }
  };

  background.wake();
  const db: Lsm = {
    ...families[0]!,
    family: (name) => families[tree.families.numberOf(name)]!,
    familyNames: () => [...tree.families.names],
    snapshot() {
      tree.checkOpen();
      // A running compaction filter could delete values that this snapshot sees, so the snapshot pins the current
      // tables.
      const view = background.isFiltering ? tree.view : null;
      return tree.snapshots.create({ sequence: tree.memtable.lastSequence, view }, () => background.wake());
    },
    async flush() {
      tree.checkOpen();
      await writer.submit(null, "sync");
    },
    compact: () => afterFlush(() => background.compactAll()),
    checkpoint: (directory) => afterFlush(async () => writeCheckpoint(tree, await openDestination(directory))),
    sizeOnDisk: () => tree.tableBytes + logs.bytes,
    statistics: () => ({
      levels: tree.view.version.levels.map((tables) => ({ tables: tables.length, bytes: bytesOf(tables) })),
      memtables: tree.view.memtables.length,
      rangeDeletes: tree.rangeDeletes,
      openTables: tree.files.openTables,
      indexBytes: tree.files.indexBytes,
      isBusy: tree.isBusy,
      hasStopped: tree.failure !== null,
    }),
    close: () => (closing ??= close()),
  };
  return { db, tree, flushMemtables: () => afterFlush(async () => undefined) };
}

function checkDirectory(directory: string): string {
  if (typeof directory !== "string" || !directory.startsWith("/"))
    throw invalid("A directory must be an absolute path.");
  return directory.replace(/(?<=.)\/+$/, "");
}

function rethrow(error: unknown): never {
  throw publicError(error);
}
