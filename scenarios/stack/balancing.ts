/**
 * Routes clients to the KV store's leader. Each KV server tells the balancer on its machine whether it leads. The
 * balancer publishes that server as a backend, with weight 1 if it leads and 0 otherwise, and proxies connections to
 * the backends of all nodes.
 */
import { ProxyMonitor } from "../../checkers/balancer/proxy-monitor.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import { running } from "../../run/minority.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { type Directory, type Registration, startDirectory } from "../../systems/balancer/directory.ts";
import { proxyOptions } from "../../systems/balancer/proxy-options.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { addressText } from "../../systems/kit/single-port.ts";
import type { Membership } from "../../systems/membership/membership.ts";
import type { ReplicaStatus } from "../../systems/raft/index.ts";
import { choiceMonitor, startTappedProxy } from "../balancer/tcp-tap.ts";
import { CLIENT_PORT } from "../kv/options.ts";
import type { KvExtension } from "../kv/settings.ts";

export const PROXY_PORT = 80;
const HEALTH_PORT = 81;
const SERVICE = "kv";
const POLL_US = 100_000;
const THROW_EVERY = 17;
/** The proxy's options, with timeouts that suit a run of a few seconds. */
const PROXY = proxyOptions({ connectTimeoutUs: 150_000, idleUs: 800_000, failuresMax: 2, backoffUs: 500_000 });

type Server = { status(): ReplicaStatus };
type Health = { readonly type: "health"; readonly isLeader: boolean };
type Records = { readonly "stack.directory": Directory; readonly "stack.server": () => boolean };

export const healthReports: KvExtension = {
  start: () => ({
    async node(host, program) {
      // Let the machine's other programs begin first.
      await Promise.resolve();
      reportHealth(host, (await program(host)) as Server);
    },
  }),
};

function reportHealth(host: Host, replica: Server): void {
  const isLeader = (): boolean => replica.status().role === "leader";
  const socket = host.net.open<Health>({ port: 0, codec: jsonCodec(), onMessage: () => {} });
  const report = (): void => {
    socket.send({ host: host.name, port: HEALTH_PORT }, { type: "health", isLeader: isLeader() });
    host.timers.after(POLL_US, report, { sync: true });
  };
  report();
  host.observe("stack.server", () => isLeader);
}

export function startBalancer(host: Host, membership: Membership): void {
  let own: readonly Registration[] = [];
  const onMessage = ({ isLeader }: Health): void => {
    own = [{ service: SERVICE, host: host.name, port: CLIENT_PORT, weight: Number(isLeader) }];
  };
  host.net.open<Health>({ port: HEALTH_PORT, codec: jsonCodec(), onMessage, sync: true });
  let polls = 0;
  const poll = (): readonly Registration[] => {
    if (++polls % THROW_EVERY === 0)
      throw new Error(`This callback throws on purpose, with ${directory.services().length} services.`);
    return own;
  };
  const directory: Directory = startDirectory(host, { membership, own: poll, pollUs: POLL_US });
  host.observe("stack.directory", () => directory);
  const backends = (): ReturnType<Directory["backendsOf"]> => {
    const all = directory.backendsOf(SERVICE);
    const leaders = all.filter(({ weight }) => weight > 0);
    host.sometimes(leaders.length > 1, "a proxy lists two leaders");
    host.observe("proxy.backends", () => leaders.map(addressText));
    return all;
  };
  startTappedProxy(host, { port: PROXY_PORT, backends, options: PROXY });
}

/**
 * Returns the proxy's monitors and liveness conditions. Within `healUs` after healing, and before clients
 * resume, every balancer must list the correct backends and weights.
 */
export function watchBalancers(
  control: Control,
  nodes: readonly string[],
  options: WatchOptions & { readonly healUs: number },
): Watch {
  const directories = new Map<string, Directory>();
  const leads = new Map<string, () => boolean>();
  listenTo<Records>(
    control,
    {
      "stack.directory": (directory, { host }) => void directories.set(host, directory),
      "stack.server": (isLeader, { host }) => void leads.set(host, isLeader),
      "host.down": (host) => {
        directories.delete(host);
        leads.delete(host);
      },
    },
    nodes,
  );
  const pending = (): string | null => {
    const expected = listing([...leads].map(([host, isLeader]) => ({ host, weight: Number(isLeader()) })));
    for (const node of running(control, nodes)) {
      const backends = directories.get(node)?.backendsOf(SERVICE);
      if (backends === undefined) return `the balancer of ${node} has not started`;
      const found = listing(backends.filter(({ isReachable }) => isReachable));
      if (found !== expected) return `${node} has the backend weights {${found}}, expected {${expected}}`;
    }
    return null;
  };
  const proxy = new ProxyMonitor(PROXY);
  return {
    monitors: watchMonitors(control, nodes, options, [proxy, choiceMonitor(PROXY)]).monitors,
    silently: [{ name: "balancer-directory", withinUs: options.healUs, pending }],
    eventually: [{ name: "proxy-releases", withinUs: options.healUs, pending: () => proxy.held() }],
  };
}

function listing(backends: readonly Pick<Registration, "host" | "weight">[]): string {
  return backends
    .map(({ host, weight }) => `${host}: ${weight}`)
    .sort()
    .join(", ");
}
