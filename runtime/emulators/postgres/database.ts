/** PGlite on a folder, made durable: by itself it turns fsync off, and its file system has none. */
import * as fs from "node:fs";
import type { PGlite } from "@electric-sql/pglite";

/** Emscripten's file system over node:fs. */
type NodeFs = { readonly stream_ops: object; realPath(node: unknown): string };
type Emscripten = { readonly preRun: readonly unknown[] };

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

/** The process that writes the image is not bundled, so it is given the URL of the project's PGlite. */
function loadPglite(): Promise<typeof import("@electric-sql/pglite")> {
  const url = process.env["SEEDBED_PGLITE"];
  return url === undefined ? import("@electric-sql/pglite") : import(url);
}

/** Runs initdb where the folder has no database. `settings` are those of postgresql.conf, as "name=value". */
export async function openDatabase(folder: string, settings: readonly string[]): Promise<PGlite> {
  const { PGlite } = await loadPglite();
  const setup = (_: PGlite, options: Emscripten) => ({
    emscriptenOpts: { ...options, preRun: [...options.preRun, addSync] },
  });
  const own = [...SETTINGS, ...settings].flatMap((setting) => ["-c", setting]);
  return PGlite.create({
    dataDir: folder,
    initDbStartParams: ["--wal-segsize=1"],
    startParams: [...PGlite.defaultStartParams.filter((flag) => flag !== "-F"), ...own],
    extensions: { sync: { name: "sync", setup } },
    onStderr: (line: string) => console.error(line),
  });
}
