/**
 * The kv-open-cluster scenario. It runs the member of `seedbed serve etcd` while an operator replaces members and
 * changes their URLs. Members have no fixed list of hosts, and followers forward lease renewals and membership changes
 * to the leader.
 */
import type { Scenario } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { eraseMember, MemberError } from "../../systems/etcd/open/identity.ts";
import { startMember } from "../../systems/etcd/open/member.ts";
import { verifyDisk } from "../../systems/etcd/open/offline-backup.ts";
import { orExit } from "../../systems/kit/files.ts";
import { etcdScenario } from "./base.ts";
import { OTHER_PEER_PORTS, VOTERS } from "./cluster-operator.ts";
import { listed } from "./index.ts";
import { operatedVariant } from "./operator.ts";
import { membersOf, peersOf, serverSettings } from "./options-of.ts";
import type { EtcdContext } from "./settings.ts";

const ASK_EVERY_US = 250_000;
/** Size of the log that triggers a snapshot: a few of the workload's larger values. */
const SNAPSHOT_BYTES = 6_000;

const operated = operatedVariant({ isOpen: true });

export const kvOpenCluster: Scenario = etcdScenario({
  ...listed("kv-open-cluster"),
  ...operated,
  settings: {
    ...operated.settings,
    transport: { kind: "choice", of: ["connections"], about: "members share one port for Raft and for calls" },
    hasForwarding: { kind: "choice", of: [true], about: "followers forward writes to the leader" },
    hasRepair: { kind: "choice", of: [false], about: "a member with a damaged disk is replaced" },
    engineUsMax: { kind: "choice", of: [0], about: "the memory engine is synchronous" },
    hasInputChecks: { kind: "choice", of: [false], about: "the checks of Raft's inputs do not model commit notices" },
  },
  node: (_name, context) => (host) => runHost(host, context),
});

/**
 * Runs a member on the host, following the procedure in docs/systems/serve-etcd.md: if the member is lost or removed,
 * the host erases its disk and waits to be added again.
 */
async function runHost(host: Host, context: EtcdContext): Promise<void> {
  const hosts = membersOf(context);
  const self = hosts.find((each) => each.host === host.name)!; // the host is one of the nodes
  const isJoining = !host.boot.isClusterFirst || self.id > VOTERS;
  const settings = serverSettings(context.settings, host);
  const options = {
    name: host.name,
    peerPort: self.raftPort,
    clientURLs: [`http://${self.host}:${self.clientPort}`],
    initialCluster: peersOf(context).slice(0, isJoining ? hosts.length : VOTERS),
    isJoining,
    settings: {
      ...settings,
      raft: { ...settings.raft, hasCommitNotices: true, snapshotThresholdBytes: SNAPSHOT_BYTES, hasEagerBacklog: true },
    },
  };
  if ((await orExit(host, () => orNull(verifyDisk(host.disk).then(() => true)))) === null)
    await orExit(host, () => eraseMember(host));
  for (;;) {
    const member = await orNull(startMember(withOtherPorts(host, self.raftPort), options));
    if (member !== null) {
      const clients = member.server.portOf(member.gateway);
      host.net.listen(self.clientPort, (connection) => clients.accept(connection));
      const { message } = await member.dismissed;
      await orExit(host, () => eraseMember(host));
      host.mark("etcd.made-way");
      return host.exit(message);
    }
    await host.timers.sleep(ASK_EVERY_US);
  }
}

export function orNull<T>(work: Promise<T>): Promise<T | null> {
  return work.catch((error: unknown) => (error instanceof MemberError ? null : Promise.reject(error)));
}

/**
 * Wraps a host so that its peer listener also accepts connections on other ports, as with port forwarding. The operator
 * can then change the member's URL without a restart.
 */
function withOtherPorts(host: Host, peerPort: number): Host {
  const { net } = host;
  const listen: typeof net.listen = (port, accept, options) => {
    if (port === peerPort) for (const other of OTHER_PEER_PORTS) net.listen(other, accept, options);
    return net.listen(port, accept, options);
  };
  const own = { listen, open: net.open.bind(net), connect: net.connect.bind(net) };
  return new Proxy(host, {
    get: (_, name) => {
      const value: unknown = name === "net" ? own : Reflect.get(host, name);
      return typeof value === "function" ? value.bind(host) : value;
    },
  });
}
