/** The program that each node runs in the etcd scenarios in which an operator replaces members. */
import type { Host } from "../../sim/host.ts";
import { eraseMember, MemberError } from "../../systems/etcd/open/identity.ts";
import { serveMember } from "../../systems/etcd/open/member.ts";
import { verifyDisk } from "../../systems/etcd/open/offline-backup.ts";
import { orExit } from "../../systems/kit/files.ts";
import { OTHER_PEER_PORTS, VOTERS } from "./cluster-operator.ts";
import { memberOptions, serverSettings } from "./options-of.ts";
import type { EtcdContext } from "./settings.ts";

const ASK_EVERY_US = 250_000;
/** Size of the log that triggers a snapshot: a few of the workload's larger values. */
const SNAPSHOT_BYTES = 6_000;

/**
 * Runs a member as an operator would (systems/etcd/docs/serve-etcd.md). The host erases data that fails verification,
 * and retries the start until the member is added again. If the member is removed, the host erases its data and exits.
 * This calls `serveMember` directly, because `etcdMember` neither erases nor retries.
 */
export async function runOperatedHost(host: Host, context: EtcdContext): Promise<void> {
  const founding = memberOptions(host, context);
  const isJoining = !host.boot.isClusterFirst || context.nodes.indexOf(host.name) >= VOTERS;
  const settings = serverSettings(context.settings, host);
  // These Raft options apply only in runs without `hasInputChecks`, because those checks do not model them.
  const served = { hasCommitNotices: true, snapshotThresholdBytes: SNAPSHOT_BYTES, hasEagerBacklog: true };
  const options = {
    ...founding,
    initialCluster: founding.initialCluster.slice(0, isJoining ? undefined : VOTERS),
    isJoining,
    settings: {
      ...settings,
      raft: { ...settings.raft, ...(!context.settings.hasInputChecks && served), hasRepair: false },
    },
  };
  if ((await orExit(host, () => orNull(verifyDisk(host.disk).then(() => true)))) === null)
    await orExit(host, () => eraseMember(host));
  for (;;) {
    const member = await orNull(serveMember(withOtherPorts(host, options.peerPort), options));
    if (member !== null) {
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
