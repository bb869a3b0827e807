/**
 * Checks what a full disk costs a server. A snapshot that does not fit must give its space back to the log, and a server
 * whose writes keep failing must report a problem. Both are judged by the writes that the disk refuses.
 */
import type { HostDisk } from "../../sim/disk/host-disk.ts";
import type { Disk, File, Host } from "../../sim/host.ts";
import { isDiskFull } from "../../systems/kit/files.ts";
import type { Replica } from "../../systems/raft/index.ts";
import { type KvExtension, SMALL_CHUNK_BYTES } from "./settings.ts";

type Server = Pick<Replica<unknown, unknown, unknown>, "status">;
type FileSystem = HostDisk["fileSystem"];

/** The file in which a member writes a snapshot of its own state. */
const DRAFT = "/taken.tmp";
/** How often the disk may refuse the same write of a draft, and any write before the server reports a problem. */
const DRAFT_REFUSALS_MAX = 2;
const SILENT_REFUSALS_MAX = 6;

/** Stands for the offset of a write, if the disk refuses to create the file. */
const CREATION = -1;

/** A disk fills while a snapshot is encoded, and stays full long enough for a stall to be reported. */
const FULL_DISK = { forUs: 800_000, marks: ["raft.snapshot-slice"] };

export const fullDisks: KvExtension = {
  // Only with small chunks does a snapshot have a draft, which competes with the log for space.
  episodes: ({ chunkBytes }) => (chunkBytes <= SMALL_CHUNK_BYTES ? { fullDisk: FULL_DISK } : {}),
};

export const fullDiskChecks: KvExtension = {
  start(control, { settings }) {
    // Some runs let the servers see their free space, as the production host does by default. In the others, a server
    // learns of a full disk only from its writes, as it does under a quota.
    const seesSpace = settings.transferDraw % 5 === 0;
    const filesOf = (host: Host): FileSystem | null => (seesSpace ? control.host(host.name).disk.fileSystem : null);
    return { node: (host, program) => startChecked(host, filesOf(host), program) };
  },
};

/** Calls `start` with a host whose refused writes are checked, and resolves with its server. */
async function startChecked(host: Host, files: FileSystem | null, start: (host: Host) => unknown): Promise<Server> {
  let server: Server | undefined;
  // A server has no status until its first start has formatted the folder.
  const isFirstStart = (): boolean => server === undefined && host.boot.isClusterFirst;
  /** For each write that the disk has refused, how often in a row. */
  const refusals = new Map<string, number>();
  const onRefused = (path: string, write: string): void => {
    const count = (refusals.get(write) ?? 0) + 1;
    refusals.set(write, count);
    if (path.endsWith(DRAFT)) host.always(count <= DRAFT_REFUSALS_MAX, "snapshot-leaves-room-for-log");
    else if (count > SILENT_REFUSALS_MAX && !isFirstStart())
      host.always(server?.status().problem != null, "reports-full-disk");
  };
  const watched = <R>(path: string, offset: number, write: Promise<R>): Promise<R> => {
    write.then(
      () => refusals.size > 0 && refusals.delete(`${path} ${offset}`),
      (error: unknown) => isDiskFull(error) && onRefused(path, `${path} ${offset}`),
    );
    return write;
  };
  const watchedFile = (file: File): File => ({
    ...file,
    write: (offset, bytes) => watched(file.path, offset, file.write(offset, bytes)),
    writeAndSync: (offset, bytes) => watched(file.path, offset, file.writeAndSync(offset, bytes)),
  });
  const disk: Disk = {
    ...host.disk,
    open: (path, options) => watched(path, CREATION, host.disk.open(path, options)).then(watchedFile),
    // The writes of a later file with the same name are new ones.
    unlink: (path) => {
      for (const write of refusals.keys()) if (write.startsWith(`${path} `)) refusals.delete(write);
      return host.disk.unlink(path);
    },
    ...(files && { freeBytes: () => files.freePages * files.space.pageBytes }),
  };
  server = (await start(Object.create(host, { disk: { value: disk } }))) as Server;
  return server;
}
