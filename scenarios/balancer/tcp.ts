/**
 * The scenario of the TCP proxy. Every node runs a proxy, a backend, and a simulated operator who changes the proxy's
 * list of backends.
 */
import { CORE_STORMS } from "../../run/definition/storm-settings.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { ProxyMonitor } from "../../checkers/balancer/proxy-monitor.ts";
import { ExchangeLog } from "../../checkers/balancer/exchanges.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { validVerdict } from "../../run/checks.ts";
import { listenTo, type MonitorWatch, watchMonitors } from "../../run/monitors.ts";
import { linkOf } from "../../run/environment.ts";
import {
  type PlannedOperation,
  type RunEnd,
  type Scenario,
  type ScenarioContext,
  scenario,
} from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import type { ProxyBackend } from "../../systems/balancer/pool.ts";
import { type ProxyOptions, proxyOptions } from "../../systems/balancer/proxy-options.ts";
import type { TcpProxy } from "../../systems/balancer/proxy.ts";
import { feature } from "../features.ts";
import { floorsOf } from "../floors.ts";
import { PACE_SETTING, paced } from "../pace.ts";
import { listed } from "./index.ts";
import { type Exchange, exchangeWith, serveExchanges } from "./tcp-exchange.ts";
import { choiceMonitor, startTappedProxy } from "./tcp-tap.ts";

const SETTINGS = {
  nodes: { kind: "choice", of: [2, 3, 3, 5], about: "nodes, each with a proxy and a backend" },
  bufferBytes: { kind: "choice", of: [1_024, 4_096, 16_384], about: "size of the send and receive buffers of TCP" },
  connectionsMax: { kind: "choice", of: [2, 4, 100], about: "connections that a proxy serves at once" },
  attemptsMax: { kind: "integer", min: 1, max: 4, about: "backends that are tried for one client" },
  connectTimeoutUs: { kind: "integer", min: 50_000, max: 300_000, about: "timeout for connecting to a backend" },
  idleUs: { kind: "integer", min: 250_000, max: 900_000, about: "idle timeout of a connection" },
  failuresMax: { kind: "integer", min: 1, max: 5, about: "consecutive failures that open a circuit breaker" },
  hasShortMemory: feature(300_000, "an open circuit breaker is probed every 100 ms, and latencies decay in 500 ms"),
  pace: PACE_SETTING,
} as const;

type Context = ScenarioContext<typeof SETTINGS>;

const PROXY_PORT = 80;
const BACKEND_PORT = 9001;
/** A port on which nothing listens, so connections to it are refused. */
const CLOSED_PORT = 9002;
/** The interval at which the scenario checks whether the proxy's `drain` should have resolved by now. */
const DRAIN_POLL_US = 50_000;

export const balancerTcp: Scenario = scenario({
  ...listed("balancer-tcp"),
  checksLeaks: { files: 0, sockets: 2, timers: 2 },
  sentences: async (): Promise<Sentences> => (await import("./sentences.ts")).balancerSentences(),
  settings: { ...SETTINGS, storm: CORE_STORMS },
  goals: [
    { what: "a full proxy", settings: { connectionsMax: [2] }, reachedBy: "proxy.full", sharesRun: true },
    { what: "probes of open circuit breakers", settings: { hasShortMemory: [true], failuresMax: [1] }, fromRuns: [1] },
  ],
  node: (_name, context) => (host) => startNode(host, context),
  client: (host, { nodes }) => ({
    invoke: ({ value }) => exchangeWith(host, { host: host.random.pick(nodes), port: PROXY_PORT }, value as Exchange),
  }),
  operations,
  livenessOperations: (process, { settings }) =>
    (["after-end", "at-once"] as const).map((mode, i) => {
      const id = 1_000_000 + 2 * process + i;
      const bytes = 3 * settings.bufferBytes;
      const value = { id, mode, upBytes: bytes, downBytes: bytes, clientStallUs: 0, backendStallUs: 0 };
      return { process, afterUs: 0, f: "exchange", value };
    }),
  network: ({ settings }) => {
    const bytes = settings.bufferBytes;
    const stream = { sendBufferBytes: bytes, receiveBufferBytes: bytes, segmentBytesMax: bytes / 2 };
    return { link: linkOf(settings), stream };
  },
  faults: {
    kinds: [
      ...(["partition", "loss", "delay", "reorder", "corrupt", "hold", "slow-link"] as const),
      ...CONNECTION_KINDS,
      ...(["kill", "power-loss", "group-crash", "pause", "stop", "reader-stall", "clock-drift"] as const),
    ],
    killsClients: true,
    storms: true,
    points: { disk: [], message: ["stream"], mark: ["proxy.back-pressure", "proxy.connect-failed"] },
    episodes: ({ idleUs }) => ({
      recovery: { message: ["stream"], mark: ["proxy.connect-failed"] },
      transfers: ["stream"],
      stalledUs: idleUs,
    }),
  },
  watch: (control, { nodes, settings }, options) => {
    const monitor = new ProxyMonitor(settings);
    const { monitors } = watchMonitors(control, nodes, options, [monitor, choiceMonitor(optionsOf(settings))]);
    return {
      monitors: [...monitors, ...(options.hasMonitors ? wholeStreams(control, nodes, settings.idleUs) : [])],
      silently: [{ name: "proxy-releases", withinUs: 5_000_000, pending: () => monitor.held() }],
    };
  },
  checks: [],
  floors: floorsOf(20),
});

/**
 * Returns the check that streams unaffected by faults arrive complete. It runs at the end, when the periods of all
 * faults are known.
 */
function wholeStreams(control: Control, nodes: readonly string[], idleUs: number): MonitorWatch["monitors"] {
  const name = "proxy-streams-whole";
  const log = new ExchangeLog(idleUs);
  listenTo(control, log.listens, nodes);
  const verdict = ({ faultWindows }: RunEnd): Verdict => {
    const losses = log.losses(faultWindows);
    const first = losses.find((loss) => loss !== null);
    if (first === undefined) return validVerdict(name, losses.length);
    const evidence = {
      property: name,
      sentence: first.message,
      lines: [first.message],
      proof: [],
      timeUs: first.timeUs,
    };
    return { kind: "invalid", checker: name, operations: losses.length, evidence };
  };
  return [{ name, verdict }];
}

function optionsOf(settings: Context["settings"]): ProxyOptions {
  const { connectionsMax, attemptsMax, connectTimeoutUs, idleUs, failuresMax } = settings;
  const memory = settings.hasShortMemory ? { backoffUs: 100_000, decayUs: 500_000 } : { backoffUs: 300_000 };
  return proxyOptions({ connectionsMax, attemptsMax, connectTimeoutUs, idleUs, failuresMax, ...memory });
}

function startNode(host: Host, context: Context): void {
  const options = optionsOf(context.settings);
  serveExchanges(host, BACKEND_PORT);
  const backends = operate(host, context, () => host.observe("proxy.connections", () => proxy.connections()));
  const proxy = startTappedProxy(host, { port: PROXY_PORT, backends, options });
  host.onStop(() => {
    host.spawn("drain", () => drainAndExit(host, proxy));
    return true;
  });
}

/**
 * Drains the proxy and exits. Checks that `drain` resolves soon after the last connection has ended, or the time limit
 * has passed.
 */
async function drainAndExit(host: Host, proxy: TcpProxy): Promise<void> {
  const withinUs = host.random.pick([0, 20_000, 200_000, 600_000]);
  const endUs = host.clock.monotonicUs() + withinUs;
  const poll = (latePolls: number): void => {
    host.always(latePolls < 3, "proxy.drain", () => `drain(${withinUs}) has not resolved in time`);
    const isDue = proxy.connections() === 0 || host.clock.monotonicUs() >= endUs;
    host.timers.after(DRAIN_POLL_US, () => poll(isDue ? latePolls + 1 : 0));
  };
  host.observe("proxy.stop", () => endUs - 1);
  poll(0);
  await proxy.drain(withinUs);
  host.observe("proxy.drained", () => null);
  host.exit("stopped");
}

/**
 * Simulates an operator, and returns the proxy's `backends` callback. Every 20 to 600 ms, the operator randomly chooses
 * which backends are drained, removed or unreachable, and whether the callback throws. `inspect` is called before each
 * change except the first.
 */
function operate(host: Host, { nodes }: Context, inspect: () => void): () => readonly ProxyBackend[] {
  let backends: readonly ProxyBackend[] | null = null;
  const change = (): void => {
    const { random } = host;
    const live = nodes.map((node) => ({ host: node, port: BACKEND_PORT, weight: random.pick([0, 1, 1, 1, 1, 3]) }));
    const closed = { host: random.pick(nodes), port: CLOSED_PORT, weight: random.below(2) };
    backends = [...live, closed].filter(() => !random.chance(100_000));
    backends = random.chance(40_000) ? null : backends.map((it) => ({ ...it, isReachable: !random.chance(150_000) }));
    const taking = backends?.filter(({ weight }) => weight !== 0) ?? [];
    host.observe("proxy.backends", () => taking.map((backend) => `${backend.host}:${backend.port}`));
    host.timers.after(random.between(20_000, 600_000), () => {
      inspect();
      change();
    });
  };
  change();
  return () => {
    if (backends === null) throw new Error("This callback throws on purpose.");
    return backends;
  };
}

const USUAL_MODES = ["after-end", "at-once"] as const;
const ODD_MODES = ["silent", "client-resets", "backend-resets"] as const;

function operations(random: Random, { clients, settings }: Context): PlannedOperation[] {
  const bytes = (): number => (random.chance(100_000) ? 0 : random.logarithmic(1, 8 * settings.bufferBytes));
  const stallUs = (): number => (random.chance(120_000) ? random.logarithmic(5_000, 2 * settings.idleUs) : 0);
  const planned = Array.from({ length: 80 * clients.length }, (_, id) => {
    const mode = random.chance(150_000) ? random.pick(ODD_MODES) : random.pick(USUAL_MODES);
    const value = {
      id,
      mode,
      upBytes: bytes(),
      downBytes: bytes(),
      clientStallUs: stallUs(),
      backendStallUs: stallUs(),
    };
    return { process: id % clients.length, afterUs: random.between(1_000, 80_000), f: "exchange", value };
  });
  const asRead = ({ f, value }: PlannedOperation) => ({ f, value: { ...(value as Exchange), upBytes: 0 } });
  return paced(planned, random, settings, { operationUs: 50_000, asRead });
}
