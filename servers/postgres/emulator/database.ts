/**
 * Opens a PGlite database in a folder, and makes it durable. By default PGlite turns fsync off, and its file system
 * does not implement fsync.
 */
import * as fs from "node:fs";
import type { PGlite } from "@electric-sql/pglite";

/** The used part of NODEFS, Emscripten's file system that is backed by node:fs. */
type NodeFs = { readonly stream_ops: object; realPath(node: unknown): string };
type Emscripten = { readonly preRun: readonly unknown[] };
type MainLoop = { _PostgresMainLoopOnce(): void; stackRestore(pointer: number): void };

/** The exit status with which PGlite leaves the main loop after an ordinary SQL error. */
const SQL_ERROR_STATUS = 100;

/** Postgres settings. Memory and files are kept small, because a simulated host pays their cost at every boot. */
const SETTINGS = ["wal_sync_method=fsync", "shared_buffers=4MB"];

export function sync(path: string): void {
  const file = fs.openSync(path, "r");
  fs.fsyncSync(file);
  fs.closeSync(file);
}

function addSync({ NODEFS }: { NODEFS: NodeFs }): void {
  Object.assign(NODEFS.stream_ops, {
    fsync: ({ nfd, node }: { nfd?: number; node: unknown }) => {
      if (nfd === undefined) sync(NODEFS.realPath(node));
      else fs.fsyncSync(nfd);
      return 0;
    },
  });
}

/**
 * PGlite discards every exception from the backend and sends it the next message. After a crash in a file call, a PANIC
 * or a stack overflow, the backend would return empty results or spin on a lock that it still holds. Exit instead, so
 * that the next start recovers from the write-ahead log.
 */
function exitOnFailure(module: MainLoop): void {
  const { _PostgresMainLoopOnce: runOnce, stackRestore } = module;
  let hasFailed = false;
  module._PostgresMainLoopOnce = () => {
    if (hasFailed) process.exit(1);
    try {
      runOnce();
    } catch (error) {
      const { status, message } = error as { status?: number; message?: string };
      hasFailed = status !== SQL_ERROR_STATUS;
      if (hasFailed) console.error(`The Postgres backend failed: ${message}`);
      throw error;
    }
  };
  // Exit from `stackRestore`, which PGlite's catch block calls first. In a simulation process.exit throws, and only
  // from here does the exception escape PGlite's loop.
  module.stackRestore = (pointer) => (hasFailed ? process.exit(1) : stackRestore(pointer));
}

/**
 * Imports PGlite. The process that writes the initial database image is not a guest, so it receives the URL of the
 * project's PGlite in SEEDBED_PGLITE.
 */
function loadPglite(): Promise<typeof import("@electric-sql/pglite")> {
  const url = process.env["SEEDBED_PGLITE"];
  return url === undefined ? import("@electric-sql/pglite") : import(url);
}

/** Imports one of the extensions bundled with PGlite. The extension is its module's only export. */
async function loadExtension(name: string): Promise<[string, unknown]> {
  const module: object = await import(`@electric-sql/pglite/contrib/${name.replace("-", "_")}`).catch((cause) => {
    throw new Error(`--extension: PGlite has no extension ${JSON.stringify(name)}.`, { cause });
  });
  return [name, Object.values(module)[0]];
}

/**
 * Opens the database in `folder`, first running initdb if there is none. `settings` are postgresql.conf parameters, as
 * "name=value".
 */
export async function openDatabase(
  folder: string,
  settings: readonly string[],
  extensions: readonly string[] = [],
): Promise<PGlite> {
  const { PGlite } = await loadPglite();
  const setup = (_: PGlite, options: Emscripten) => ({
    emscriptenOpts: { ...options, preRun: [...options.preRun, addSync] },
  });
  const own = [...SETTINGS, ...settings].flatMap((setting) => ["-c", setting]);
  const loaded = extensions.length === 0 ? [] : await Promise.all(extensions.map(loadExtension));
  const database = await PGlite.create({
    dataDir: folder,
    initDbStartParams: ["--wal-segsize=1"],
    startParams: [...PGlite.defaultStartParams.filter((flag) => flag !== "-F"), ...own],
    extensions: { sync: { name: "sync", setup }, ...Object.fromEntries(loaded) },
    onStderr: (line: string) => console.error(line),
  });
  exitOnFailure((database as unknown as { Module: MainLoop }).Module);
  return database;
}
