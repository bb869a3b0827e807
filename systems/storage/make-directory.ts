import { type Disk, DiskError } from "../../sim/host.ts";

/**
 * Creates a directory and its parents, durably. It syncs even those that exist, which a crashed boot may not have
 * synced.
 */
export async function makeDirectory(disk: Disk, directory: string): Promise<void> {
  let parent = "";
  for (const name of directory.split("/").filter((part) => part !== "")) {
    await disk.mkdir(`${parent}/${name}`).catch((error: unknown) => {
      if (!(error instanceof DiskError && error.code === "EEXIST")) throw error;
    });
    await disk.syncDir(parent || "/");
    parent = `${parent}/${name}`;
  }
}
