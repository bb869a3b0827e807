/** PGlite on a folder, made durable: by itself it turns fsync off, and its file system has none. */
import * as fs from "node:fs";
import type { PGlite } from "@electric-sql/pglite";

/** Emscripten's file system over node:fs. */
type NodeFs = { readonly stream_ops: object; realPath(node: unknown): string };
type Emscripten = { readonly preRun: readonly unknown[] };
type MainLoop = { _PostgresMainLoopOnce(): void; stackRestore(pointer: number): void };

/** The exit status with which PGlite leaves the main loop after an ordinary SQL error. */
const SQL_ERROR_STATUS = 100;

/** Every simulated host pays for its memory and its files at each boot, so both are small. */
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
  // In a simulation process.exit throws. PGlite's catch block calls this first, so from here it leaves PGlite's loop.
  module.stackRestore = (pointer) => (hasFailed ? process.exit(1) : stackRestore(pointer));
}

/** The process that writes the image is no guest, so it is given the URL of the project's PGlite. */
function loadPglite(): Promise<typeof import("@electric-sql/pglite")> {
  const url = process.env["SEEDBED_PGLITE"];
  return url === undefined ? import("@electric-sql/pglite") : import(url);
}

/** One of the extensions that come with PGlite. Its module has it as the only export. */
async function loadExtension(name: string): Promise<[string, unknown]> {
  const module: object = await import(`@electric-sql/pglite/contrib/${name.replace("-", "_")}`).catch((cause) => {
    throw new Error(`--extension: PGlite has no extension ${JSON.stringify(name)}.`, { cause });
  });
  return [name, Object.values(module)[0]];
}

/** Runs initdb where the folder has no database. `settings` are those of postgresql.conf, as "name=value". */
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
