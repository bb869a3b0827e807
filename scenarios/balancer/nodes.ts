/**
 * The programs of the nodes and clients in the balancer's scenarios: which tasks run where, with all parameters scaled
 * down to a run of seconds.
 *
 * Each node runs membership, a balancer and an agent that runs tasks (backend processes). Each client has a home node,
 * and sends requests for virtual IPs (VIPs) through its balancer.
 */
import type { VerifiedRecord } from "../../checkers/balancer/record.ts";
import type { Host, Program } from "../../sim/host.ts";
import { BALANCER_DEFAULTS, type BalancerOptions } from "../../systems/balancer/options.ts";
import { type AgentOptions, type Command, TaskAgent, type TaskSpec } from "../../systems/balancer/simulated/agent.ts";
import { type Answer, BalancerClient, type Burst, type Exchange } from "../../systems/balancer/simulated/client.ts";
import { parseVip, type Protocol } from "../../systems/balancer/vip.ts";
import { startMembership } from "../../systems/membership/node.ts";
import { bootUsOf } from "../untidy.ts";
import { scaledMembership } from "./membership.ts";
import { oddLabels, writeOddEntries } from "./odd-input.ts";
import { startTapped, withCheckedPackets } from "./tap.ts";
import type { BalancerContext } from "./settings.ts";
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";

const AGENT_PORT = 9200;
const CLIENT_PORT = 9300;
const FRAMEWORK = "shop";

/** The virtual IP of the web service. Its task runs on every node, and the workload never stops it. */
export const WEB = "tcp/web.shop:80";
/**
 * The smallest address block that is large enough for all service names. With a smaller block, any name may lack an
 * address.
 */
const NAMES_MAX = 16;
const WEB_ADDRESS = "10.1.2.4";
const API = "tcp/api.shop:80";
const LOG = "udp/log.shop:514";
const FIXED = "tcp/10.1.2.3:443";

/** The names of the services whose tasks the workload launches during a run. They exhaust a small address block. */
export const LAUNCHED: readonly string[] = ["cart", "mail", "pay", "stock", "user"];

export function vipOfLaunched(name: string): string {
  return `tcp/${name}.${FRAMEWORK}:80`;
}

export const VIPS: readonly string[] = [WEB, API, LOG, FIXED, ...LAUNCHED.map(vipOfLaunched)];

/**
 * Returns a virtual IP of the web service that must work after healing. It is a literal address if the block is too
 * small for every name.
 */
export function sureWeb({ addresses }: BalancerContext["settings"], port: 80 | 8080 = 80): string {
  return `tcp/${addresses < NAMES_MAX ? WEB_ADDRESS : "web.shop"}:${port}`;
}

export function taskSpec(name: string, port: number, more: Partial<TaskSpec["port"]> = {}): TaskSpec {
  const base = { protocol: "tcp" as Protocol, port, labels: [`/${name}:80`], weight: 1 };
  return { name, framework: FRAMEWORK, port: { ...base, ...more }, serviceUs: 400 };
}

/** Returns the tasks that the node starts at every boot. */
export function tasksOf(node: string, { nodes, settings }: BalancerContext): readonly TaskSpec[] {
  const place = nodes.indexOf(node);
  const serviceUs = settings.serviceUs;
  const labels = settings.addresses < NAMES_MAX ? [`${WEB_ADDRESS}:80`, `${WEB_ADDRESS}:8080`] : ["/web:8080"];
  const tasks = [taskSpec("web", 9001, { labels: ["/web:80", ...labels] })];
  if (place % 2 === 0) tasks.push(taskSpec("api", 9002, { weight: 1 + (place % 3) }));
  if (place % 3 !== 1) tasks.push(taskSpec("log", 9003, { protocol: "udp", labels: ["/log:514"] }));
  if (place < 2) tasks.push(taskSpec("fixed", 9004, { labels: ["10.1.2.3:443", "no VIP"] }));
  if (place === 2 && settings.hasOddInput)
    tasks.push(taskSpec("odd", 65_535, { labels: oddLabels(balancerOptions(settings).names), weight: 65_535 }));
  return tasks.map((task) => ({ ...task, serviceUs }));
}

export function balancerOptions(settings: BalancerContext["settings"]): BalancerOptions {
  return {
    ...BALANCER_DEFAULTS,
    names: { ...BALANCER_DEFAULTS.names, count: settings.addresses },
    pollUs: settings.pollUs,
    pollBackoffUsMax: 4 * settings.pollUs,
    reconcileUs: settings.reconcileUs,
    decayUs: settings.decayUs,
    failuresMax: settings.failuresMax,
    backoffUs: settings.backoffUs,
    connectTimeoutUs: settings.connectTimeoutUs,
    responseTimeoutUs: settings.responseTimeoutUs,
    wholeScanMax: settings.wholeScanMax,
    idleUs: settings.idleUs,
    connectionsMax: settings.connectionsMax,
  };
}

export function balancerNode(name: string, context: BalancerContext): Program {
  const { settings } = context;
  const options = balancerOptions(settings);
  const agent: AgentOptions = {
    port: AGENT_PORT,
    tasks: tasksOf(name, context),
    startUs: 20_000,
    backlogUsMax: 200_000,
    endedMax: 10,
  };
  return async (host) => {
    const tasks = new TaskAgent(withCheckedPackets(host), agent);
    const membership = await startMembership(host, scaledMembership(context));
    const addressOf = ({ address }: { readonly address: string }) => ({ host: address, port: AGENT_PORT });
    startTapped(host, { membership, tasks, options, addressOf }, bootUsOf(settings) + settings.chaosUs);
    if (settings.hasOddInput && name === context.nodes[0]) await writeOddEntries(host, membership.kv);
  };
}

/** The value of a "task" operation: a command for one task on one node. */
export type TaskValue = { readonly node: string; readonly task: string; readonly command: Command };

export function balancerClient(host: Host, context: BalancerContext): Client {
  const { settings, nodes, clients } = context;
  const home = clients.indexOf(host.name) % nodes.length;
  const balancers = nodes.map((_, i) => nodes[(home + i) % nodes.length]!);
  const client = new BalancerClient(host, {
    port: CLIENT_PORT,
    balancers: balancers.map((node) => ({ host: node, port: BALANCER_DEFAULTS.port })),
    resendUs: Math.max(30_000, 8 * settings.latencyUs),
    stepTimeoutUs: settings.responseTimeoutUs + 100_000,
  });
  return {
    invoke: async (operation): Promise<Outcome> => {
      if (operation.f === "task") return { type: "ok", result: await commandOf(client, operation) };
      if (operation.f === "rest") {
        await host.timers.sleep(Number(operation.value));
        host.observe("balancer.rested", () => null);
        return { type: "ok" };
      }
      const vip = operation.key!;
      const exchanges = await client.burst(parseVip(vip), operation.value as Burst);
      const outcome = outcomeOf(exchanges);
      if (operation.f === "verify") observeVerified(host, vip, { exchanges, outcome });
      return outcome;
    },
  };
}

type Verification = { readonly exchanges: readonly Exchange[]; readonly outcome: Outcome };

function observeVerified(host: Host, vip: string, { exchanges, outcome }: Verification): void {
  host.observe(
    "balancer.verified",
    (): VerifiedRecord => ({
      client: host.name,
      vip,
      error: outcome.type === "ok" ? "" : outcome.error,
      servers: exchanges.flatMap((exchange) =>
        exchange.kind === "ok" ? exchange.answers.map(({ server }) => server) : [],
      ),
    }),
  );
}

async function commandOf(client: BalancerClient, operation: PlannedOperation): Promise<string | null> {
  const { node, task, command } = operation.value as unknown as TaskValue;
  return client.command({ host: node, port: AGENT_PORT }, task, command);
}

/**
 * Returns `ok` with each connection's responses if all connections succeeded. Otherwise returns `fail`, not `info`,
 * because requests have no side effects.
 */
function outcomeOf(exchanges: readonly Exchange[]): Outcome {
  const reasons = new Set<string>();
  const connections: ConnectionResult[] = [];
  for (const exchange of exchanges) {
    if (exchange.kind === "ok") connections.push({ accepted: exchange.accepted, answers: exchange.answers });
    else reasons.add(exchange.reason);
  }
  if (reasons.size > 0) return { type: "fail", error: [...reasons].sort().join(", ") };
  return { type: "ok", result: connections };
}

/**
 * The result of one connection of a request: the balancer connection that accepted it (null for UDP), and its responses
 * in order.
 */
export type ConnectionResult = { readonly accepted: string | null; readonly answers: readonly Answer[] };
