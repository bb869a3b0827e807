/**
 * The workload of the balancer's scenarios: bursts of connections, and tasks that start, stop, drain, slow down and
 * stop responding.
 *
 * Tasks are launched on few ports and for few names, so that ports are reused and a small address block runs out.
 * Operators leave tasks in intermediate states (staging, starting, draining, unreachable, out of service) for longer
 * than the polling and reconciliation intervals, and clients stall for longer than the idle timeout.
 */
import type { Random } from "../../sim/random.ts";
import type { Command } from "../../systems/balancer/simulated/agent.ts";
import type { TaskState } from "../../systems/balancer/tasks.ts";
import { LAUNCHED, sureWeb, taskSpec, tasksOf, type TaskValue, VIPS, vipOfLaunched } from "./nodes.ts";
import { paced } from "../pace.ts";
import type { BalancerContext } from "./settings.ts";
import type { PlannedOperation } from "../../run/scenario.ts";

const OPERATIONS_PER_PROCESS = 110;
/** The approximate duration of one operation, which is a burst of a few requests. */
const OPERATION_US = 15_000;
const ONE_REQUEST = { threads: 1, requests: 1 };
/** The share of request bursts whose client disappears without closing its connections. */
const SILENT_PER_MILLION = 150_000;
const STALLED_PER_MILLION = 20_000;
const CONFUSED_PER_MILLION = 50_000;
/** The share of request bursts that open enough connections to fill a small connection table. */
const FLOOD_PER_MILLION = 20_000;
const FLOOD_THREADS_MAX = 50;
const LINGERING_PER_MILLION = 300_000;
const ENDS: readonly TaskState[] = [
  "TASK_FINISHED",
  "TASK_FAILED",
  "TASK_KILLED",
  "TASK_ERROR",
  "TASK_LOST",
  "TASK_DROPPED",
  "TASK_GONE",
  "TASK_GONE_BY_OPERATOR",
];

type Kind = "request" | "launch" | "end" | "drain" | "slow" | "mute" | "well" | "weigh" | "lose" | "hush";

/**
 * The base weight of each kind of operation. Each run doubles, keeps or zeroes every weight except that of requests.
 */
const WEIGHTS: { readonly [kind in Kind]: number } = {
  request: 80,
  launch: 8,
  end: 7,
  drain: 3,
  slow: 3,
  mute: 4,
  well: 2,
  weigh: 3,
  lose: 1,
  hush: 1,
};
const KINDS: readonly Kind[] = Object.keys(WEIGHTS) as Kind[];

export function balancerOperations(random: Random, context: BalancerContext): PlannedOperation[] {
  const weights = { ...WEIGHTS };
  for (const kind of KINDS)
    if (kind !== "request") weights[kind] *= random.fork(`weight/${kind}`).pick([0, 1, 1, 1, 2]);
  const operations: PlannedOperation[] = [];
  const launched: TaskPlace[] = [];
  const thinkUsMax = context.settings.thinkUsMax;
  for (let turn = 0; turn < OPERATIONS_PER_PROCESS; turn += 1) {
    for (let process = 0; process < context.clients.length; process += 1) {
      const afterUs = random.between(0, thinkUsMax);
      const kind = pickKind(random, weights);
      const made =
        kind === "request"
          ? drawRequest(random, context.settings)
          : drawTask(random, kind, context, { id: `t${process}.${turn}`, launched });
      operations.push({ process, afterUs, ...made });
    }
  }
  return paced(operations, random, context.settings, {
    operationUs: OPERATION_US,
    // The read-only form of an operation: a request is kept, and a task command is replaced by a request.
    asRead: (operation) =>
      operation.f === "request" ? operation : { f: "request", key: sureWeb(context.settings), value: ONE_REQUEST },
  });
}

type RequestDraw = Pick<PlannedOperation, "f" | "key" | "value">;

function drawRequest(random: Random, settings: BalancerContext["settings"]): RequestDraw {
  const { connectionsMax, idleUs } = settings;
  const key = random.chance(600_000) ? sureWeb(settings) : random.pick(VIPS);
  if (connectionsMax < FLOOD_THREADS_MAX && random.chance(FLOOD_PER_MILLION))
    return { f: "request", key, value: { threads: connectionsMax + 1, requests: 1 } };
  const value = {
    threads: random.pick([1, 2, 2, 4, 8]),
    requests: random.between(1, 3),
    ...(random.chance(SILENT_PER_MILLION) ? { isSilent: true } : {}),
    ...(random.chance(STALLED_PER_MILLION) ? { stallUs: random.between(idleUs >> 2, idleUs + (idleUs >> 2)) } : {}),
    ...(random.chance(CONFUSED_PER_MILLION) ? { isConfused: true } : {}),
  };
  return { f: "request", key, value };
}

/** A task, and the node on which the planned operations launch it. */
type TaskPlace = { readonly node: string; readonly task: string };

type Launches = { readonly id: string; readonly launched: TaskPlace[] };

function drawTask(
  random: Random,
  kind: Exclude<Kind, "request">,
  context: BalancerContext,
  { id, launched }: Launches,
): RequestDraw {
  const node = random.pick(context.nodes);
  if (kind === "launch") {
    const name = random.pick(LAUNCHED);
    // Sometimes use a second port, so that one service of a name can be removed while another remains.
    const labels = [`/${name}:${random.pick([80, 80, 80, 81])}`];
    const spec = taskSpec(name, random.between(9_005, 9_007), { labels, weight: random.between(1, 2) });
    const linger = random.chance(LINGERING_PER_MILLION) ? { lingerUs: random.between(50_000, 500_000) } : {};
    launched.push({ node, task: id });
    return taskOperation({ node, task: id, command: { action: "launch", spec, ...linger } }, vipOfLaunched(name));
  }
  const command = drawCommand(random, kind);
  if (kind === "hush") return taskOperation({ node, task: "web", command });
  if (kind === "slow" || kind === "mute" || kind === "well") {
    const own = tasksOf(node, context).map(({ name }) => name);
    return taskOperation({ node, task: random.chance(600_000) ? "web" : random.pick(own), command });
  }
  // Exclude the web task: it must always work, so it is never ended or taken out of service.
  const others = tasksOf(node, context).flatMap(({ name }) => (name === "web" ? [] : [{ node, task: name }]));
  const recent = launched.slice(-8);
  const isLaunched = recent.length > 0 && (others.length === 0 || random.chance(700_000));
  const { node: at, task } = isLaunched
    ? random.pick(recent)
    : (others[random.below(Math.max(1, others.length))] ?? { node, task: "none" });
  return taskOperation({ node: at, task, command });
}

function drawCommand(random: Random, kind: Exclude<Kind, "request" | "launch">): Command {
  switch (kind) {
    case "end":
      return { action: "end", state: random.pick(ENDS) };
    case "drain":
      return {
        action: "drain",
        forUs: random.between(50_000, random.chance(LINGERING_PER_MILLION) ? 2_000_000 : 400_000),
      };
    case "weigh":
      return { action: "weigh", weight: random.pick([0, 0, 1, 2, 3]) };
    case "hush":
      return { action: "hush", forUs: random.between(100_000, 1_200_000) };
    case "slow":
      return { action: "slow", factor: random.pick([5, 20, 60]) };
    default:
      return { action: kind };
  }
}

function taskOperation(value: TaskValue, key?: string): RequestDraw {
  return { f: "task", ...(key === undefined ? {} : { key }), value: value as unknown as PlannedOperation["value"] };
}

function pickKind(random: Random, weights: { readonly [kind in Kind]: number }): Kind {
  let place = random.below(KINDS.reduce((sum, kind) => sum + weights[kind], 0));
  for (const kind of KINDS) {
    if (place < weights[kind]) return kind;
    place -= weights[kind];
  }
  return "request";
}

/**
 * In runs with grey failures, the time that the last node's web task takes per request after healing. It is far below
 * the timeouts of clients and balancers.
 */
const SLOW_US = 20_000;

/**
 * Returns this client process's share of the commands that restore the permanent tasks to health. With `isGrey`, one
 * web task is then made slow.
 */
function wellOperations(process: number, context: BalancerContext, isGrey: boolean): PlannedOperation[] {
  const operations: PlannedOperation[] = [];
  const command = (node: string, task: string, told: Command): void => {
    operations.push({ process, afterUs: 0, ...taskOperation({ node, task, command: told }) });
  };
  context.nodes.forEach((node, i) => {
    if (i % context.clients.length !== process) return;
    for (const task of ["web", "api", "log", "fixed"]) command(node, task, { action: "well" });
    if (isGrey && node === slowNode(context)) command(node, "web", { action: "slow", factor: slowFactor(context) });
  });
  return operations;
}

/**
 * Returns a client's operations after healing. They restore the permanent tasks, then send requests for long enough
 * that failed backends are probed and used again: a trickle while latency costs decay, then large bursts. With
 * `isGrey`, one task stays slow meanwhile. This takes more events than the chaos phase, so most other runs include only
 * the start of the trickle.
 */
export function balancerLiveness(process: number, context: BalancerContext, isGrey: boolean): PlannedOperation[] {
  const operations = wellOperations(process, context, isGrey);
  const request = (afterUs: number, threads: number): void => {
    operations.push({
      process,
      afterUs,
      f: "request",
      key: sureWeb(context.settings),
      value: { threads, requests: 1 },
    });
  };
  const isLong = isGrey || context.settings.hasLongRecovery;
  for (let i = 0; i < (isLong ? 30 : 12); i += 1) {
    request(60_000, process < 2 ? 2 : 1);
    // Restore the tasks again, because a delayed command from the chaos phase may have arrived since.
    if (i === 10) operations.push(...wellOperations(process, context, isGrey));
  }
  // Send enough connections to exceed the starvation bound, which grows with the number of backends. Only two clients
  // do so, to save time. With a slow task, bursts are smaller, because it gets its full share of a burst before its
  // first response.
  const [bursts, threads] = isGrey ? [3 * context.nodes.length, 6] : [context.nodes.length + 2, 20];
  for (let i = 0; i < bursts && process < 2 && isLong; i += 1) request(5_000, threads);
  return operations;
}

/** Returns the node whose web task stays slow in runs with grey failures. */
export function slowNode({ nodes }: Pick<BalancerContext, "nodes">): string {
  return nodes.at(-1)!;
}

function slowFactor({ settings }: BalancerContext): number {
  return Math.ceil(SLOW_US / settings.serviceUs);
}

/**
 * Returns the final operations: clients wait for the cluster to settle, then send requests that must not fail. With
 * `isGrey` they use one connection at a time: the slow task's latency cost has decayed by then, and several requests
 * queued at that task would exceed the clients' timeout.
 */
export function balancerFinal(
  context: BalancerContext,
  rest: { readonly restUs: number; readonly isGrey: boolean },
): PlannedOperation[] {
  const threads = rest.isGrey ? 1 : 4;
  return context.clients.flatMap((_, process) => [
    ...wellOperations(process, context, rest.isGrey),
    { process, afterUs: 0, f: "rest", value: rest.restUs },
    { process, afterUs: 0, f: "verify", key: sureWeb(context.settings), value: { threads, requests: 2 } },
    { process, afterUs: 0, f: "verify", key: sureWeb(context.settings, 8080), value: { threads, requests: 1 } },
  ]);
}
