/** Reads the data directory of a stopped program. It takes no lock, since that would change the directory. */
import fs from "node:fs";
import type { Disk } from "../../sim/host.ts";
import { type DataFormat, peekDirectory } from "./directory.ts";
import { realDisk } from "./disk.ts";
import { StartError } from "./errors.ts";
import { Life } from "./life.ts";

/**
 * Calls `read` with a disk whose files cannot be written. Rejects with StartError if the directory is missing, damaged,
 * of another format, or in use at any time during the call.
 */
export async function inspectDirectory<T>(
  directory: string,
  format: DataFormat,
  read: (disk: Disk) => Promise<T>,
): Promise<T> {
  const before = await peekDirectory(directory, format);
  const life = new Life(() => {});
  const { disk, close } = realDisk(life, before.root, { access: fs.constants.O_RDONLY });
  const [outcome] = await Promise.allSettled([read(disk)]);
  life.end({ kind: "stopped", reason: "inspected" });
  await close();
  // Every boot increments the incarnation before it changes a file, so this detects any concurrent use.
  if ((await peekDirectory(directory, format)).incarnation !== before.incarnation)
    throw new StartError("locked", `The data directory ${directory} was used while it was being read.`);
  if (outcome.status === "rejected") throw outcome.reason;
  return outcome.value;
}
