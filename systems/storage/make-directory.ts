import { type Disk, DiskError } from "../../sim/host.ts";

/** Creates a directory and its parents, durably. One that exists may come from a boot that ended before its sync. */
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
