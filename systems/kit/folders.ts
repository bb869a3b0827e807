/**
 * Creates and removes folders at any depth. Both operations can be repeated after a crash, and handle disk errors as
 * files.ts does.
 */
import { DiskError } from "../../sim/host.ts";
import { type DiskHost, listFolder, removeFile, waitForRoom } from "./files.ts";

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}

/** Durably creates a folder and any missing parent folders. */
export async function makeFolders(host: DiskHost, path: string): Promise<void> {
  const parent = parentOf(path);
  if (parent !== "/") await makeFolders(host, parent);
  await waitForRoom(host, () => host.disk.mkdir(path)).catch((error: unknown) => {
    if (!(error instanceof DiskError) || error.code !== "EEXIST") throw error;
  });
  await host.disk.syncDir(parent);
}

/** Durably removes a folder and its contents. This is not atomic: a crash can leave any part of the contents. */
export async function removeTree(host: DiskHost, path: string): Promise<void> {
  const parent = parentOf(path);
  if ((await listFolder(host.disk, parent)) === null) return;
  await remove(host, path);
  await host.disk.syncDir(parent);
}

async function remove(host: DiskHost, path: string): Promise<void> {
  const names = await listFolder(host.disk, path);
  if (names === null) return removeFile(host.disk, path);
  for (const name of names) await remove(host, `${path}/${name}`);
  await host.disk.rmdir(path);
}
