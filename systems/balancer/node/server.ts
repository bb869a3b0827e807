/** `seedbed serve balancer`: a TCP proxy for each service, with backends that any node of the cluster may publish. */
import { z } from "zod";
import type { Address } from "../../../sim/host.ts";
import { HttpError, parseBody, type Route } from "../../kit/node/routes.ts";
import type { System } from "../../kit/node/server.ts";
import { addressText, readAddress } from "../../kit/single-port.ts";
import { joinCluster, leaveCluster, membersRoute } from "../../membership/node/server.ts";
import { type Directory, isServiceName, type Registration, startDirectory } from "../directory.ts";
import { startProxy, type TcpProxy } from "../proxy.ts";
import type { ProxyOptions } from "../proxy-options.ts";
import { keyOf, openRegistry, type Registry, verifyRegistry } from "../registry.ts";
import { WEIGHT_MAX } from "../vip.ts";

export type BalancerSetup = {
  readonly contacts: readonly string[];
  /** The address on which this node accepts client connections, by service. */
  readonly listens: ReadonlyMap<string, Address>;
  /** The backends from the command line. They are published in addition to those registered over HTTP. */
  readonly backends: readonly Registration[];
  readonly options: Partial<ProxyOptions>;
  /** If true, the node starts even if its registry is damaged, and loses backends that were registered over HTTP. */
  readonly skipsDamage?: boolean;
};

const REGISTRATIONS_MAX = 1_000;
/**
 * How long a stopping node waits for confirmation that its backends are withdrawn. A partitioned node need not wait
 * longer: the other nodes remove its backends when they learn that it has left.
 */
const WITHDRAW_US = 1_000_000;
const WEIGHT = z.strictObject({ weight: z.int().min(0).max(WEIGHT_MAX).default(1) });

export function balancerSystem({ contacts, listens, backends, options, skipsDamage = false }: BalancerSetup): System {
  const fixed = new Map(backends.map((backend) => [keyOf(backend), backend]));
  return {
    name: "balancer",
    listens: [...listens.values()],
    verify: (host) => verifyRegistry(host, skipsDamage),
    start: async (host) => {
      const registry = await openRegistry(host, skipsDamage);
      // Pass true to start even if the files of the replicated map are damaged. The map holds only backends, which each
      // node publishes again from its flags and its registry.
      const membership = await joinCluster(host, contacts, true);
      const own = (): Registration[] => [...new Map([...fixed, ...registry.entries]).values()];
      const directory = startDirectory(host, { membership, own });
      const proxies = new Map<string, TcpProxy>();
      for (const [service, { port }] of listens)
        proxies.set(service, startProxy(host, { port, backends: () => directory.backendsOf(service), options }));
      return {
        routes: [
          membersRoute(membership),
          servicesRoute(directory, listens, proxies),
          ...backendRoutes(registry, fixed),
        ],
        drain: (withinUs) =>
          Promise.all([directory.withdraw(WITHDRAW_US), ...[...proxies.values()].map((it) => it.drain(withinUs))]),
        leave: (withinUs) => leaveCluster(host, membership, withinUs),
      };
    },
  };
}

function servicesRoute(
  directory: Directory,
  listens: BalancerSetup["listens"],
  proxies: ReadonlyMap<string, TcpProxy>,
): Route {
  const shown = (service: string): unknown => {
    const listen = listens.get(service);
    const proxy = proxies.get(service);
    const backends = directory.backendsOf(service).map(({ host, port, ...rest }) => ({
      address: addressText({ host, port }),
      ...rest,
      ...proxy?.statusOf({ host, port }),
    }));
    const listening = listen === undefined ? null : addressText(listen);
    return { service, listen: listening, connections: proxy?.connections() ?? 0, backends };
  };
  const names = (): string[] => [...new Set([...listens.keys(), ...directory.services()])].sort();
  return { method: "GET", path: "/services", handle: () => ({ services: names().map(shown) }) };
}

function backendRoutes(registry: Registry, fixed: ReadonlyMap<string, Registration>): Route[] {
  const path = "/services/<service>/backends/<address>";
  const put: Route["handle"] = async ({ parts, body }) => {
    const backend = { ...backendIn(parts), ...parseBody(WEIGHT, body) };
    if (registry.entries.size >= REGISTRATIONS_MAX && !registry.entries.has(keyOf(backend)))
      throw new HttpError(409, `A node registers at most ${REGISTRATIONS_MAX} backends.`);
    await registry.put(backend);
    return { service: backend.service, address: addressText(backend), weight: backend.weight };
  };
  const remove: Route["handle"] = async ({ parts }) => {
    const key = keyOf(backendIn(parts));
    const backend = registry.entries.get(key);
    if (fixed.has(key)) throw new HttpError(409, "This backend is given by --backend. To drain it, PUT the weight 0.");
    if (backend === undefined) throw new HttpError(404, "This node has not registered that backend.");
    await registry.remove(backend);
    return { service: backend.service, address: addressText(backend) };
  };
  return [
    { method: "PUT", path, handle: put },
    { method: "DELETE", path, handle: remove },
  ];
}

function backendIn([service = "", text = ""]: readonly string[]): Omit<Registration, "weight"> {
  if (!isServiceName(service))
    throw new HttpError(400, "A service's name is a lower-case letter, then up to 62 of a-z, 0-9, '.', '_' and '-'.");
  const address = readAddress(text);
  if (address === null) throw new HttpError(400, "A backend's address is host:port, such as 10.0.0.7:9001.");
  return { service, ...address };
}
