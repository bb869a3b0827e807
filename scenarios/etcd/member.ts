/** The program of a node in the scenarios of the etcd store whose members do not change. */
import type { Host } from "../../sim/host.ts";
import { etcdMember } from "../../systems/etcd/open/member.ts";
import { listFolder, orExit } from "../../systems/kit/files.ts";
import { memberOptions } from "./options-of.ts";
import type { EtcdContext } from "./settings.ts";

/** Runs `etcdMember`. A host that has lost its disk stays out, as the manual requires, because nobody replaces it. */
export async function runMember(host: Host, context: EtcdContext): Promise<void> {
  const isLost = !host.boot.isClusterFirst && (await orExit(host, () => listFolder(host.disk, "/etcd"))) === null;
  if (!isLost) await etcdMember(memberOptions(host, context))(host);
}
