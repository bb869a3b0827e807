/**
 * A TCP proxy: accepts connections on one port and relays each to one of its backends. See docs/libraries/balancer.md.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Address, Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import { demandLike, mismatch } from "../kit/demands.ts";
import { followBackends } from "./backend-changes.ts";
import { type BackendStatus, Pool, type ProxyBackend, weightOf } from "./pool.ts";
import { PROXY_DEFAULTS, type ProxyOptions, proxyOptions } from "./proxy-options.ts";
import { Relay, type RelayParts } from "./relay.ts";
import { backendFilter } from "./usable.ts";

/** The argument of `startProxy`. */
export type ProxyParts = {
  /** The port on which clients connect. */
  readonly port: number;
  /**
   * Returns the current backends. It is called for each attempt to connect, so a change does not affect open
   * connections. An error that it throws is logged.
   */
  readonly backends: () => readonly ProxyBackend[];
  /** Overrides `PROXY_DEFAULTS`. */
  readonly options?: Partial<ProxyOptions>;
};

/** A running proxy. */
export type TcpProxy = {
  /** The address on which the proxy listens. */
  readonly address: Address;
  /** The number of client connections. */
  connections(): number;
  /** Returns the current state of one backend. */
  statusOf(backend: Address): BackendStatus;
  /** Stops accepting, and resolves when the open connections have ended. Those left after `withinUs` are reset. */
  drain(withinUs: number): Promise<void>;
};

/**
 * Starts a TCP proxy, which forwards each connection on the port to a backend.
 *
 * @throws {NetError} With the code EADDRINUSE if the port is taken.
 * @throws {RangeError} If an option is invalid.
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { startProxy } from "seedbed/balancer";
 *
 * export const front: Program = (host) => {
 *   const backends = [
 *     { host: "web1", port: 9001, weight: 3 },
 *     { host: "web2", port: 9001, weight: 1 },
 *   ];
 *   startProxy(host, { port: 8080, backends: () => backends });
 * };
 * ```
 */
export function startProxy(host: Host, { port, backends, options: overrides = {}, ...rest }: ProxyParts): TcpProxy {
  demandLike("proxy", { port, backends }, { port: 0, backends: Function });
  const filter = backendFilter<ProxyBackend>(host, (backend) =>
    Number.isFinite(weightOf(backend)) ? null : mismatch("weight", "a finite number", backend.weight),
  );
  const options = proxyOptions(overrides);
  refuseUnknown("startProxy", rest, { names: "port backends options" });
  refuseUnknown("The proxy", options, { defaults: PROXY_DEFAULTS });
  const pool = new Pool(host, options);
  const refresh = followBackends(backends, filter, (valid) => pool.setBackends(valid));
  const relays = new Set<Relay>();
  const onEmpty: (() => void)[] = [];
  const parts: RelayParts = {
    host,
    options,
    lease: (tried) => {
      refresh();
      return pool.lease(tried);
    },
    onDone: (relay) => {
      relays.delete(relay);
      if (relays.size === 0) for (const done of onEmpty.splice(0)) done();
    },
  };
  const accept = (client: Connection): ConnectionHandlers => {
    if (relays.size >= options.connectionsMax) {
      host.mark("proxy.full");
      client.reset();
      return { onData: () => {} };
    }
    const relay = new Relay(parts, client);
    relays.add(relay);
    return relay.start();
  };
  const listener = host.net.listen(port, accept);
  return {
    address: listener.address,
    connections: () => relays.size,
    statusOf: (backend) => pool.statusOf(backend),
    drain: async (withinUs) => {
      listener.close();
      if (relays.size === 0) return;
      demandLike("withinUs", withinUs, 0);
      const timer = host.timers.after(withinUs, () => {
        for (const relay of [...relays]) relay.abort();
      });
      await new Promise<void>((done) => onEmpty.push(done));
      timer.cancel();
    },
  };
}
