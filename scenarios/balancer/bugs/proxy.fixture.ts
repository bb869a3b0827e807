/** The witnesses of the TCP proxy's bugs: exchanges between a client and a backend, through a monitored proxy. */
import { ProxyMonitor } from "../../../checkers/balancer/proxy-monitor.ts";
import type { Violation } from "../../../checkers/monitor.ts";
import { listenTo } from "../../../run/monitors.ts";
import type { Host } from "../../../sim/host.ts";
import { proxyOptions } from "../../../systems/balancer/proxy-options.ts";
import { load, type Verdict } from "../../witness.fixture.ts";
import { type Exchange, exchangeWith, serveExchanges } from "../tcp-exchange.ts";
import { choiceMonitor, tapped } from "../tcp-tap.ts";

const LIMITS = { connectionsMax: 10, attemptsMax: 1, idleUs: 300_000 };
const USUAL: Exchange = {
  id: 1,
  mode: "after-end",
  upBytes: 1_000,
  downBytes: 400_000,
  clientStallUs: 0,
  backendStallUs: 0,
};

export async function playProxy(root: string, exchange: Partial<Exchange>): Promise<Verdict> {
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { startProxy } = await load<typeof import("../../../systems/balancer/proxy.ts")>(
    root,
    "systems/balancer/proxy.ts",
  );
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "witness", engine });
    const monitor = new ProxyMonitor(LIMITS);
    listenTo(control, monitor.listens, ["proxy"]);
    let outcome = "did not end";
    const proxy = (host: Host): void => {
      host.observe("proxy.backends", () => ["backend:9001"]);
      startProxy(tapped(host), { port: 80, backends: () => [{ host: "backend", port: 9001 }], options: LIMITS });
    };
    const client = async (host: Host): Promise<void> => {
      const result = await exchangeWith(host, { host: "proxy", port: 80 }, { ...USUAL, ...exchange });
      outcome = result.type === "ok" ? "succeeded" : `ended with ${result.error}`;
    };
    control.addHost({ name: "backend", program: (host) => serveExchanges(host, 9001) });
    control.addHost({ name: "proxy", program: proxy });
    control.addHost({ name: "client", program: client });
    for (const { name } of control.hosts) control.boot(name, true);
    await control.run(2_000_000);
    return { violated: brokenObligations(monitor), told: `the exchange ${outcome}` };
  });
}

/** Nothing listens on the port of the heavier backend, so its breaker opens at the first of four exchanges. */
export async function playFailedBackend(root: string): Promise<Verdict> {
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { startTappedProxy } = await load<typeof import("../tcp-tap.ts")>(root, "scenarios/balancer/tcp-tap.ts");
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "witness", engine });
    const options = proxyOptions({ failuresMax: 1, attemptsMax: 1 });
    const monitor = choiceMonitor(options);
    listenTo(control, monitor.listens, ["proxy"]);
    const backends = [
      { host: "backend", port: 9001, weight: 1 },
      { host: "backend", port: 9002, weight: 3 },
    ];
    let failures = 0;
    const proxy = (host: Host): void => void startTappedProxy(host, { port: 80, backends: () => backends, options });
    const client = async (host: Host): Promise<void> => {
      for (let id = 1; id <= 4; id++) {
        const result = await exchangeWith(host, { host: "proxy", port: 80 }, { ...USUAL, id, downBytes: 1_000 });
        if (result.type !== "ok") failures += 1;
      }
    };
    control.addHost({ name: "backend", program: (host) => serveExchanges(host, 9001) });
    control.addHost({ name: "proxy", program: proxy });
    control.addHost({ name: "client", program: client });
    for (const { name } of control.hosts) control.boot(name, true);
    await control.run(2_000_000);
    return { violated: brokenObligations(monitor), told: `${failures} of 4 exchanges failed` };
  });
}

function brokenObligations(monitor: { readonly name: string; readonly violations: readonly Violation[] }): string[] {
  const broken = monitor.violations.filter(({ designRule }) => designRule === undefined);
  return [...new Set(broken.map(({ property }) => property ?? monitor.name))];
}
