/**
 * Scenarios that run the unmodified event gateway and etcd as guests on simulated hosts. See
 * systems/gateway/docs/gateway.md.
 */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import type { Limits } from "../../checkers/gateway/traffic.ts";
import type { FaultKind } from "../../nemesis/index.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { type Scenario, type ScenarioContext, scenario } from "../../run/scenario.ts";
import { etcd, guest } from "../../servers/index.ts";
import type { Program } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { floorsOf } from "../floors.ts";
import { PACE_SETTING } from "../pace.ts";
import { GatewayClient } from "./client.ts";
import { runFunctions } from "./functions.ts";
import { listed } from "./index.ts";
import { FUNCTIONS_HOST, instancesOf, membersOf, PORTS } from "./layout.ts";
import { withNewerFormat } from "./newer-format.ts";
import { tapped } from "./tap.ts";
import { watchGateway } from "./watch.ts";
import { drawOperations, livenessOperations, ROUND_US, START_US } from "./workload.ts";

const ENTRY = "../../systems/gateway/node/guest.ts";

const SETTINGS = {
  clients: { kind: "choice", of: [5], about: "client processes; those after the third are operators" },
  chaosUs: { kind: "integer", min: 2_500_000, max: 3_500_000, about: "length of the chaos phase" },
  latencyUs: { kind: "integer", min: 200, max: 2_000, isLogarithmic: true, about: "mean one-way latency" },
  healing: { kind: "choice", of: ["all"], about: "every host restarts at healing" },
  pace: PACE_SETTING,
  maxStaleMs: { kind: "choice", of: [400, 800], about: "--max-stale" },
  etcdTimeoutMs: { kind: "choice", of: [200, 600], about: "--etcd-timeout" },
  functionTimeoutMs: { kind: "choice", of: [250, 500], about: "--function-timeout" },
  drainTimeoutMs: { kind: "choice", of: [60, 300, 2_000], about: "--drain-timeout" },
  backlog: { kind: "choice", of: [4, 8, 16], about: "--backlog" },
  concurrency: { kind: "choice", of: [1, 2, 4], about: "--concurrency" },
  retentionMs: { kind: "choice", of: [200, 200, 5_000], about: "the history that etcd keeps" },
} as const;

/**
 * The settings of gateway-calm. Its timeouts exceed the slowest packets and syncs, so that nothing times out without a
 * fault.
 */
const CALM_SETTINGS = {
  ...SETTINGS,
  clients: { ...SETTINGS.clients, of: [3] },
  maxStaleMs: { ...SETTINGS.maxStaleMs, of: [1_200] },
  etcdTimeoutMs: { ...SETTINGS.etcdTimeoutMs, of: [1_000] },
  functionTimeoutMs: { ...SETTINGS.functionTimeoutMs, of: [500] },
  hasFaults: { kind: "boolean", truePerMillion: 500_000, about: "instances are restarted with SIGTERM" },
} as const;

type Context = ScenarioContext<typeof SETTINGS | typeof CALM_SETTINGS>;

/**
 * The fault kinds to inject. They exclude `clock-rho`, because an instance measures staleness with its own clock, and
 * faults that damage etcd permanently.
 */
const KINDS: readonly FaultKind[] = [
  ...(["partition", "loss", "delay", "duplicate", "reorder", "hold", "slow-link"] as const),
  ...CONNECTION_KINDS,
  ...(["kill", "power-loss", "pause", "stop", "group-crash", "reader-stall"] as const),
  ...(["clock-step", "clock-drift", "clock-strobe", "clock-freeze", "clock-backward"] as const),
  ...(["disk-eio", "disk-full", "disk-short-read", "disk-stall", "disk-slow"] as const),
];

function programOf(name: string, { nodes, settings }: Context, entry: string): Program {
  const members = membersOf(nodes);
  if (name === FUNCTIONS_HOST) return (host) => runFunctions(host, instancesOf(nodes));
  if (members.includes(name))
    return etcd({
      members,
      argv: ["--auto-compaction-retention", `${settings.retentionMs}ms`],
      channels: ["etcd.applied"],
    });
  const flags = {
    etcd: members.map((member) => `http://${member}:${PORTS.etcd}`).join(),
    "listen-events": `0.0.0.0:${PORTS.events}`,
    "listen-config": `0.0.0.0:${PORTS.config}`,
    "max-stale": `${settings.maxStaleMs}ms`,
    "etcd-timeout": `${settings.etcdTimeoutMs}ms`,
    "function-timeout": `${settings.functionTimeoutMs}ms`,
    "drain-timeout": `${settings.drainTimeoutMs}ms`,
    backlog: `${settings.backlog}`,
    concurrency: `${settings.concurrency}`,
  };
  const argv = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);
  const instance = guest(entry, { argv, mustRun: true });
  return (host) => instance(tapped(withNewerFormat(host)));
}

function limitsOf({ settings }: Context, isCalm: boolean): Limits {
  const { maxStaleMs, functionTimeoutMs, drainTimeoutMs, backlog, concurrency } = settings;
  const times = { staleUs: maxStaleMs * 1000, functionUs: functionTimeoutMs * 1000, drainUs: drainTimeoutMs * 1000 };
  return { ...times, backlog, concurrency, isCalm };
}

/**
 * Plans one SIGTERM for each instance, just after a round of events. An instance that drains for too long is killed.
 */
function rollingRestart(random: Random, { nodes, settings }: Context): object {
  const stopOf = (name: string): object => ({
    kind: "stop",
    hosts: [name],
    atUs: START_US + random.between(2, 16) * ROUND_US + random.logarithmic(500, 30_000),
    forUs: random.logarithmic(150_000, 1_500_000),
  });
  return { format: 1, faults: settings.hasFaults ? instancesOf(nodes).map(stopOf) : [] };
}

function gatewayScenario(name: string, nodeNames: readonly string[], isCalm: boolean, entry = ENTRY): Scenario {
  const instances = instancesOf(nodeNames);
  const faults: Scenario<typeof SETTINGS>["faults"] = {
    kinds: KINDS,
    points: { message: ["stream"], disk: ["sync", "sync-done"] },
    timing: ({ maxStaleMs }) => ({ timeoutsUs: [maxStaleMs * 1000], hosts: instances, startUs: START_US }),
  };
  return scenario<typeof SETTINGS>({
    ...listed(name),
    nodeNames,
    settings: (isCalm ? CALM_SETTINGS : SETTINGS) as typeof SETTINGS,
    node: (node, context) => programOf(node, context, entry),
    client: (host) => new GatewayClient(host, instances),
    operations: (random, { clients, settings }) =>
      drawOperations(random, clients.length, chaosEndUs(settings), settings.pace === "varied"),
    livenessOperations: (process) => (process < instances.length ? livenessOperations(process) : []),
    ...(isCalm ? { faults: { kinds: ["stop"] }, plan: rollingRestart } : { faults }),
    watch: (control, context, options) => watchGateway(control, instances, limitsOf(context, isCalm), options),
    checks: [],
    floors: floorsOf(25),
    limits: { livenessUsMax: 30_000_000 },
  });
}

const SMALL = ["e1", "g1", "g2", FUNCTIONS_HOST];
const LARGE = ["e1", "e2", "e3", "g1", "g2", "g3", FUNCTIONS_HOST];

/** Returns the scenario `gateway` for another copy of the program, such as a patched one. `entry` is its entry file. */
export function gatewayFrom(entry: string): Scenario {
  return gatewayScenario("gateway", SMALL, false, entry);
}

export const gateway: Scenario = gatewayFrom(ENTRY);
export const gatewayCalm: Scenario = gatewayScenario("gateway-calm", SMALL, true);
export const gatewayCluster: Scenario = gatewayScenario("gateway-cluster", LARGE, false);
