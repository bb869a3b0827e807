/**
 * How a host joins an existing cluster. It never adds itself. An operator adds a member for it, and the host polls the
 * cluster until it can claim that member's id for its empty disk.
 *
 * The host publishes the observation "etcd.waiting" when it begins to wait.
 */
import type { Host } from "../../sim/host.ts";
import { orExit } from "../kit/files.ts";
import type { NodeId } from "../raft/message.ts";
import type { RaftNode } from "../raft/node.ts";
import { discardStorage } from "../raft/storage.ts";
import { EtcdClient } from "./client.ts";
import { type EtcdMember, peerUrlOf } from "./cluster.ts";

const ASK_EVERY_US = 250_000;
const TIMING = { attemptTimeoutUs: 300_000, requestTimeoutUs: 600_000, backoffUsMax: 100_000 };

/** Waits until a member is added for this host, and claims its id. No other disk has had or will have that id. */
export async function awaitAdmission(host: Host, hosts: readonly EtcdMember[]): Promise<NodeId> {
  host.observe("etcd.waiting", () => ({ host: host.name }));
  const client = clientOf(host, hosts);
  for (;;) {
    const outcome = await client.call("cluster/member/start", { name: host.name, boot: host.boot.incarnation });
    if (outcome.kind === "answered") return Number(outcome.response.ID);
    await host.timers.sleep(ASK_EVERY_US);
  }
}

type Running = {
  readonly node: RaftNode;
  readonly self: EtcdMember;
  readonly hosts: readonly EtcdMember[];
  readonly directory: string;
};

/**
 * Waits until this member has been removed and the operator has added a new one for its host. Then it deletes the
 * member's data and exits, so that the next boot starts as the new member.
 */
export async function exitWhenReplaced(host: Host, { node, self, hosts, directory }: Running): Promise<void> {
  const client = clientOf(host, hosts);
  for (;;) {
    await host.timers.sleep(ASK_EVERY_US);
    if (node.leader !== 0) continue;
    const outcome = await client.call("cluster/member/list", {});
    const members = outcome.kind === "answered" ? outcome.response.members : [];
    if (members.some(({ ID, peerURLs }) => peerURLs[0] === peerUrlOf(self) && Number(ID) > node.id)) break;
  }
  node.stop();
  await orExit(host, () => discardStorage(host, directory));
  host.mark("etcd.made-way");
  host.exit(`Member ${node.id} was removed, and another one was added for this host.`);
}

function clientOf(host: Host, hosts: readonly EtcdMember[]): EtcdClient {
  const servers = hosts.map(({ id, host: name, clientPort: port }) => ({ id, address: { host: name, port } }));
  return new EtcdClient(host, { servers, settings: TIMING });
}
