/**
 * Checks what a full disk costs a server. A snapshot that does not fit must give its space back to the log, and a server
 * whose writes keep failing must report a problem. Both are judged by the writes that the disk refuses.
 */
import type { Control } from "../../sim/control.ts";
import type { Disk, File, Host } from "../../sim/host.ts";
import { isDiskFull } from "../../systems/kit/files.ts";
import type { Replica } from "../../systems/raft/index.ts";
import type { KvContext } from "./settings.ts";

type Server = Pick<Replica<unknown, unknown, unknown>, "status">;

/** The file in which a member writes a snapshot of its own state. */
const DRAFT = "/taken.tmp";
/** How often the disk may refuse the same write of a draft, and any write before the server reports a problem. */
const DRAFT_REFUSALS_MAX = 2;
const SILENT_REFUSALS_MAX = 6;

/** Stands for the offset of a write, if the disk refuses to create the file. */
const CREATION = -1;

const controls = new WeakMap<KvContext, Control>();

/** Lets the servers of a run see their free space, as the production host does by default. */
export function revealFreeSpace(control: Control, context: KvContext): void {
  controls.set(context, control);
}

/** Calls `start` with a host whose refused writes are checked, and resolves with its server. */
export async function withFullDiskChecks<T extends Server>(
  host: Host,
  context: KvContext,
  start: (host: Host) => Promise<T>,
): Promise<T> {
  let server: T | undefined;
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
  const files = controls.get(context)?.host(host.name).disk.fileSystem;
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
  server = await start(Object.create(host, { disk: { value: disk } }));
  return server;
}
