/**
 * Reads and replaces a SQLite database's files from outside its program. These accesses bypass the disk's latency and
 * faults.
 */
import { makeStable, readCache, truncateData, writeBytes } from "../../../sim/disk/file-data.ts";
import type { FileSystem } from "../../../sim/disk/file-system.ts";
import type { FileNode } from "../../../sim/disk/names.ts";
import { DiskError, type Host } from "../../../sim/host.ts";
import { runWithoutWaiting, Connection, OPEN, type Owner, type Value } from "./connection.ts";
import { type Databases, sqliteOn } from "./databases.ts";
import { SqliteFailure } from "./failure.ts";
import { memoryFiles } from "./files.ts";
import { Vfs, WAL_AT } from "./vfs.ts";

/**
 * A snapshot of a SQLite database: the contents of its main file and of any journal or write-ahead log, keyed by path.
 */
export type Image = ReadonlyMap<string, Buffer>;

export type Table = { readonly names: readonly string[]; readonly rows: readonly (readonly Value[])[] };

/** Runs one read-only SQL statement, and returns at most `rowsMax` rows. Throws SqliteFailure. */
export type Select = (sql: string, rowsMax?: number) => Table;

const SUFFIXES = ["", "-journal", "-wal"];
/**
 * Offsets of the two copies of the change counter in a database's header. Connections use it to detect a modified file.
 */
const COUNTERS_AT = [24, 92];
const HEADER_BYTES = 100;
const NO_CHECKPOINT_ON_CLOSE = 1006;

export function isSqliteFile(system: FileSystem, path: string): boolean {
  return sqliteOn(system).files.has(path.replace(/-(?:journal|wal)$/, ""));
}

export function imageOf(system: FileSystem, file: string): Image {
  const entries = SUFFIXES.flatMap((suffix): [string, Buffer][] => {
    const { data } = nodeAt(system, file + suffix) ?? {};
    return data === undefined ? [] : [[file + suffix, Buffer.from(readCache(data, 0, data.size))]];
  });
  return new Map(entries);
}

/**
 * True if the database's files can be replaced while the program runs: it holds no lock, and the journal mode stays the
 * same.
 */
export function canReplace({ vfs }: Databases, file: string, wanted: Image, now: Image): boolean {
  return !vfs.isLocked(file) && wanted.has(file) && wanted.get(file)![WAL_AT] === now.get(file)?.[WAL_AT];
}

/** Replaces a database's files with the snapshot `wanted`, durably. `running` is null if the program is not running. */
export function replace(system: FileSystem, file: string, wanted: Image, running: Databases | null): void {
  const before = nodeAt(system, file)?.data;
  const header = Buffer.from(before === undefined ? [] : readCache(before, 0, HEADER_BYTES));
  for (const path of SUFFIXES.map((suffix) => file + suffix)) {
    const node = nodeAt(system, path);
    const bytes = wanted.get(path);
    if (node === undefined && bytes !== undefined) {
      for (const { index } of path.matchAll(/(?<=.)\//g)) system.install(path.slice(0, index));
      system.installFile(path, bytes);
    } else if (node?.openCount === 0 && bytes === undefined) system.unlink(path);
    else if (node !== undefined) {
      truncateData(node.data, 0);
      writeBytes(node.data, 0, path === file ? counted(bytes, header) : (bytes ?? Buffer.alloc(0)));
      makeStable(node.data);
    }
  }
  running?.vfs.forgetIndex(file);
  for (const connection of running?.connections ?? []) connection.quietly("PRAGMA shrink_memory");
}

function counted(bytes: Buffer | undefined, header: Buffer): Buffer {
  const copy = Buffer.from(bytes ?? []);
  if (Math.min(copy.length, header.length) < HEADER_BYTES) return copy;
  for (const at of COUNTERS_AT) copy.writeUInt32BE((header.readUInt32BE(COUNTERS_AT[0]) + 1) >>> 0, at);
  return copy;
}

/**
 * Makes all SQLite files on a disk durable after a setup, as the idle time between a deployment and its first request
 * would.
 */
export function syncDatabases(system: FileSystem): void {
  for (const file of sqliteOn(system).files) {
    for (const node of SUFFIXES.flatMap((suffix) => nodeAt(system, file + suffix) ?? [])) makeStable(node.data);
    if (nodeAt(system, file) === undefined) continue;
    for (const { index } of file.matchAll(/\//g))
      system.names.sync(system.names.directory("sync", file.slice(0, index) || "/"));
  }
}

function nodeAt(system: FileSystem, path: string): FileNode | undefined {
  try {
    const node = system.names.place("read", path)?.node;
    return node?.isDirectory === false ? node : undefined;
  } catch (error) {
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}

/**
 * Opens in-memory copies of databases. SQLite recovers each copy as after a crash, so it shows exactly the committed
 * data.
 */
export class ImageReader {
  readonly #contents: Map<string, Buffer> = new Map();
  readonly #owner: Owner;

  constructor({ clock, random }: Host) {
    const nowMs = () => clock.wallUs() / 1000;
    const randomByte = () => random.below(256);
    const vfs = new Vfs({ files: memoryFiles(this.#contents), nowMs, randomByte });
    const refuse = (what: string): never => {
      throw new SqliteFailure(1, `${what} is not available`);
    };
    this.#owner = { vfs, connections: new Set(), onOpen: () => {}, announce: () => null, refuse };
  }

  /** Opens a copy of the snapshot, and passes `use` a function for read-only queries. Throws SqliteFailure. */
  read<T>(file: string, image: Image, use: (select: Select) => T): T {
    const connection = this.#open(file, image);
    // Disable the checkpoint on close, which would needlessly copy the write-ahead log into the database.
    connection.wasm.c["_wasm_db_config_ip"](connection.handle, NO_CHECKPOINT_ON_CLOSE, 1, 0);
    try {
      return use((sql, rowsMax = Number.POSITIVE_INFINITY) => {
        const { statement, rest } = connection.prepare(sql);
        if (statement?.isReadOnly !== true || connection.prepare(rest).statement !== null)
          throw new SqliteFailure(1, "expected one query that only reads");
        const rows: Value[][] = [];
        while (rows.length < rowsMax && runWithoutWaiting(statement.stepping())) rows.push(statement.values);
        const { names } = statement;
        statement.finalize();
        return { names, rows };
      });
    } finally {
      connection.close();
    }
  }

  /** Applies `change` to a copy of the snapshot, and returns the resulting snapshot. Throws SqliteFailure. */
  changed(file: string, image: Image, change: (connection: Connection) => void): Image {
    const connection = this.#open(file, image);
    try {
      change(connection);
    } finally {
      connection.close();
    }
    return new Map(this.#contents);
  }

  /** Opens a copy of the snapshot with the default settings of SQLite's command-line shell. */
  #open(file: string, image: Image): Connection {
    this.#contents.clear();
    for (const [path, bytes] of image) this.#contents.set(path, bytes);
    const options = {
      flags: OPEN.readWrite | OPEN.create,
      timeoutMs: 0,
      hasForeignKeys: false,
      hasQuotedStrings: true,
    };
    return new Connection(this.#owner, file, options);
  }
}
