/** The program of a node in the scenarios of the etcd store whose members do not change. */
import type { Host } from "../../sim/host.ts";
import { etcdMember } from "../../systems/etcd/open/member.ts";
import { listFolder, orExit } from "../../systems/kit/files.ts";
import { memberOptions } from "./options-of.ts";
import type { EtcdContext } from "./settings.ts";

/**
 * Runs `etcdMember`, unless the host has lost its disk. The manual forbids such a member to rejoin, and these scenarios
 * have no operator to replace it.
 */
export async function runMember(host: Host, context: EtcdContext): Promise<void> {
  const isLost = !host.boot.isClusterFirst && (await orExit(host, () => listFolder(host.disk, "/etcd"))) === null;
  if (!isLost) await etcdMember(memberOptions(host, context))(host);
}
