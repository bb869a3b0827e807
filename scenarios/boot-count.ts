/** Makes a simulated host count its boots as the production host does. */
import type { Host } from "../sim/host.ts";
import { makeFolder, orExit } from "../systems/kit/files.ts";

const PREFIX = "boot-";

/**
 * Returns a view of the host that counts `boot.incarnation` on the host's disk. After a rollback or a wipe of the disk,
 * a boot then gets a number that was used before, as in production when a data directory is restored or lost. Only
 * `boot.id` stays unique.
 */
export function withBootCountOnDisk(host: Host): Promise<Host> {
  return orExit(host, async () => {
    const incarnation = (await host.disk.list("/")).filter((name) => name.startsWith(PREFIX)).length + 1;
    await makeFolder(host, `/${PREFIX}${incarnation}`);
    return { ...host, boot: { ...host.boot, incarnation } };
  });
}

/** The Boolean setting that makes the nodes of a run count their boots with `withBootCountOnDisk`. */
export const COUNTS_BOOTS_ON_DISK = {
  kind: "boolean",
  inOlderRepros: false,
  about: "a rollback or a wipe repeats a node's boot count, as a directory does that is restored from a backup",
} as const;
