/** The program that each node runs in the etcd scenarios with a fixed membership. */
import type { Host } from "../../sim/host.ts";
import { etcdMember } from "../../systems/etcd/open/member.ts";
import { listFolder, orExit } from "../../systems/kit/files.ts";
import { memberOptions } from "./options-of.ts";
import type { EtcdContext } from "./settings.ts";

/**
 * Runs `etcdMember`, unless the host has lost its disk. A member without its data must not rejoin the cluster, and the
 * scenarios with a fixed membership have no operator to replace it.
 */
export async function runMember(host: Host, context: EtcdContext): Promise<void> {
  const isLost = !host.boot.isClusterFirst && (await orExit(host, () => listFolder(host.disk, "/etcd"))) === null;
  if (!isLost) await etcdMember(memberOptions(host, context))(host);
}
