/** Reports the events at a proxy's sockets to the monitors, and attributes each backend connection to its client. */
import { ProxyChoiceMonitor } from "../../checkers/balancer/proxy-choice-monitor.ts";
import type { ListedBackend, ProxyEvent, ProxyRecord, Side } from "../../checkers/balancer/proxy-record.ts";
import type { Connection, ConnectionHandlers, Host, Net } from "../../sim/host.ts";
import { COST_US_MIN, EXCESS_MAX, SLOWNESS_MAX } from "../../systems/balancer/pool.ts";
import { BALANCER_DEFAULTS } from "../../systems/balancer/options.ts";
import type { ProxyBackend } from "../../systems/balancer/pool.ts";
import type { ProxyOptions } from "../../systems/balancer/proxy-options.ts";
import { type ProxyParts, startProxy, type TcpProxy } from "../../systems/balancer/proxy.ts";

type Accept = (connection: Connection) => ConnectionHandlers;

/**
 * Starts a proxy whose sockets are observed. Each call of its `backends` callback is reported too, with the proxy's
 * status of each backend.
 */
export function startTappedProxy(host: Host, parts: ProxyParts): TcpProxy {
  const listed = (each: ProxyBackend): ListedBackend => {
    const { weight = 1, isReachable = true } = each;
    return { backend: `${each.host}:${each.port}`, weight, isReachable, ...proxy.statusOf(each) };
  };
  const backends = (): readonly ProxyBackend[] => {
    let all: readonly ProxyBackend[] = [];
    try {
      all = parts.backends();
      return all;
    } finally {
      host.observe("proxy.listed", () => all.map(listed));
    }
  };
  const proxy = startProxy(tapped(host), { ...parts, backends });
  return proxy;
}

export function choiceMonitor(options: ProxyOptions): ProxyChoiceMonitor {
  const tuning = { costUsMin: COST_US_MIN, slownessMax: SLOWNESS_MAX, excessMax: EXCESS_MAX };
  const { wholeScanMax } = BALANCER_DEFAULTS;
  return new ProxyChoiceMonitor({ ...options, wholeScanMax, tuning });
}

export function tapped(host: Host): Host {
  const channel = host.channel<ProxyRecord>("proxy.socket");
  let accepted = 0;
  /**
   * The number of the client connection that the proxy is serving. The proxy connects to a backend in the same event in
   * which it accepts a client or learns that an attempt failed, so a new backend connection belongs to this client.
   */
  let current = 0;
  const report = (client: number, event: ProxyEvent): void => {
    if (channel.hasSubscribers) channel.publish({ ...event, client, atUs: host.clock.monotonicUs() });
  };
  const listen: Net["listen"] = (port, accept, options) => {
    const onClient: Accept = (connection) => {
      current = ++accepted;
      report(current, { type: "accept", from: `${connection.remote.host}:${connection.remote.port}` });
      return watch(connection, accept, "client", report.bind(null, current));
    };
    return host.net.listen(port, onClient, options);
  };
  const connect: Net["connect"] = (to, handlers, options) => {
    const client = current;
    report(client, { type: "connect", backend: `${to.host}:${to.port}` });
    const onBackend: Accept = (connection) => {
      report(client, { type: "connected" });
      return watch(connection, handlers, "backend", report.bind(null, client));
    };
    return host.net.connect(to, onBackend, options).catch((error: unknown) => {
      current = client;
      report(client, { type: "connect-failed" });
      throw error;
    });
  };
  // Timers restore the current client, so that a delayed retry is attributed to the client that it is for.
  const after: Host["timers"]["after"] = (delayUs, callback, options) => {
    const client = current;
    const resume = (): void | Promise<void> => {
      current = client;
      return callback();
    };
    return host.timers.after(delayUs, resume, options);
  };
  return { ...host, net: { ...host.net, listen, connect }, timers: { ...host.timers, after } };
}

function watch(
  real: Connection,
  accept: Accept,
  side: Side,
  report: (event: ProxyEvent) => void,
): Required<Omit<ConnectionHandlers, "sync">> {
  const reported = (type: "end" | "reset" | "close" | "pause" | "resume") => (): void => {
    report({ type, side });
    real[type]();
  };
  // List every member instead of spreading `real`, so that a new method of `Connection` fails to compile until it is
  // observed too.
  const connection: Required<Connection> = {
    local: real.local,
    remote: real.remote,
    write: (bytes) => {
      const hasRoom = real.write(bytes);
      report({ type: "write", side, bytes: bytes.length, isFull: !hasRoom });
      return hasRoom;
    },
    end: reported("end"),
    reset: reported("reset"),
    pause: reported("pause"),
    resume: reported("resume"),
    close: reported("close"),
    setKeepAlive: (options) => {
      report({ type: "keep-alive", side });
      real.setKeepAlive(options);
    },
  };
  const handlers = accept(connection);
  return {
    onData: (bytes) => {
      report({ type: "data", side, bytes: bytes.length });
      return handlers.onData(bytes);
    },
    onDrain: () => {
      report({ type: "drain", side });
      return handlers.onDrain?.();
    },
    onEnd: () => {
      report({ type: "peer-end", side });
      return handlers.onEnd?.();
    },
    onClose: (error) => {
      report({ type: error === null ? "closed" : "error", side });
      return handlers.onClose?.(error);
    },
  };
}
