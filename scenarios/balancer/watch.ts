/**
 * Observes the balancers during a run: attaches the monitors, resolves the targets of faults, and collects the run's
 * counts.
 */
import { ForwardingMonitor } from "../../checkers/balancer/forwarding-monitor.ts";
import { HistoryMonitor } from "../../checkers/balancer/history-monitor.ts";
import { ListenerMonitor } from "../../checkers/balancer/listener-monitor.ts";
import { PublisherMonitor } from "../../checkers/balancer/publisher-monitor.ts";
import { IdleMonitor } from "../../checkers/balancer/idle-monitor.ts";
import { TablesMonitor } from "../../checkers/balancer/tables-monitor.ts";
import { TrafficMonitor } from "../../checkers/balancer/traffic-monitor.ts";
import { TruthMonitor } from "../../checkers/balancer/truth-monitor.ts";
import { agentOf } from "../../checkers/balancer/backends.ts";
import type { BalancerRecords } from "../../checkers/balancer/record.ts";
import type { Monitor } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import { outlasted } from "../floors.ts";
import { balancerOptions } from "./nodes.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { BalancerContext } from "./settings.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";

/**
 * The nodes that a fault can target: the node that last chose a backend, the node of that backend, and the node whose
 * task changed last.
 */
export const BALANCER_TARGETS = ["chooser", "backend", "publisher"] as const;

/** The balancer states that the trigger of a fault can wait for. */
export const BALANCER_STATES = ["service-added", "name-shown", "published", "task-started"] as const;

/** The interval at which the nodes' states are sampled, to notice pauses, crashes and restarts. */
const SAMPLE_US = 20_000;
/**
 * The time allowed for traffic to stop going to a dead backend. It covers failure detection, or the removal of a map
 * entry: polling with backoff, and anti-entropy.
 */
export const DEAD_US_MAX = 1_500_000;
/**
 * A node's tables are checked only once its balancer has run this long, because a node with an unreadable disk reboots
 * in a loop.
 */
const SETTLE_US = 3_000_000;
/**
 * The time allowed for a balancer to act on a change of its map or reachability. It covers the map's notifications, the
 * table updates, and events that waited for the disk.
 */
const STALE_US_MAX = 250_000;
/**
 * The time allowed, on a node's own clock, to install a change of the map: the delay of its notification, plus two
 * table updates.
 */
const APPLY_US_MAX = 50_000;
const APPLY_STEPS_MAX = 500;
/**
 * The time allowed for the tables to converge after healing. It covers the longest transition of a task, a series of
 * failed polls, and anti-entropy over a repaired overlay.
 */
const CONVERGE_US_MAX = 10_000_000;

export function watchBalancer(control: Control, context: BalancerContext, options: WatchOptions): Watch {
  const { nodes } = context;
  const steadySince = new Map<string, Steady>();
  const { idle, traffic, tables, truth } = makeMonitors(control, context, steadySince);
  const truthWithFinalCheck: Monitor<BalancerRecords> = {
    ...truth,
    listens: {
      ...truth.listens,
      "balancer.verified": (record) => truth.onVerified(record, { nodes, task: "web" }),
    },
    finish: () => {
      if (truth.violations.length === 0) truth.finish(settledNodes(control, nodes, started));
    },
  };
  const all = [idle, traffic, tables, truthWithFinalCheck, ...inputMonitors(control, context, options)];
  const { monitors } = watchMonitors(control, nodes, options, all);
  const { last, counts, started } = follow(control);
  sampleStates(control, context, { truth, steadySince });
  return {
    targets: {
      chooser: () => named(last.chooser),
      backend: () => named(last.backend),
      publisher: () => named(last.publisher),
    },
    monitors,
    silently: [
      {
        name: "balancer-converges",
        withinUs: CONVERGE_US_MAX,
        pending: () => divergence(control, nodes, started, truth),
      },
    ],
    states: {
      "balancer.reach": ({ reachable }: BalancerRecords["balancer.reach"]) => ({ reach: reachable.length }),
      "balancer.choice": ({ candidateClass }: BalancerRecords["balancer.choice"]) => ({ class: `${candidateClass}` }),
      "balancer.attempt": ({ kind }: BalancerRecords["balancer.attempt"]) => ({ hasFailed: kind === "failure" }),
    },
    counts: () => ({
      choices: traffic.choices,
      trips: traffic.trips,
      probes: traffic.probes,
      settledChoices: truth.settledChoices,
      verified: truth.verified,
      idleForgotten: idle.forgotten,
      ...counts,
      ...(options.hasMonitors && outlasted(truth.outlasted)),
    }),
  };
}

/** Returns the nodes that are up and whose balancers have run for at least `SETTLE_US` in their current boot. */
function settledNodes(control: Control, nodes: readonly string[], started: Progress["started"]): readonly string[] {
  return nodes.filter((node) => {
    const start = started.get(node);
    const isThis = start !== undefined && start.incarnation === control.host(node).incarnationNumber;
    return isThis && control.stateOf(node) === "up" && control.nowUs - start.atUs >= SETTLE_US;
  });
}

/**
 * Describes why the tables of the running nodes do not match their tasks yet, or returns null. A node with a damaged
 * disk is not required to start.
 */
function divergence(
  control: Control,
  nodes: readonly string[],
  started: Progress["started"],
  truth: TruthMonitor,
): string | null {
  const undamaged = nodes.filter(
    (node) => control.stateOf(node) === "up" && control.host(node).disk.lastingHarm.length === 0,
  );
  const late = undamaged.find((node) => started.get(node)?.incarnation !== control.host(node).incarnationNumber);
  if (late !== undefined) return `the balancer of ${late} has not started`;
  const [first] = truth.differences([...new Set([...undamaged, ...settledNodes(control, nodes, started)])]);
  return first === undefined ? null : `at ${first.host}, ${first.message}`;
}

type Progress = {
  readonly last: { chooser: string; backend: string; publisher: string };
  readonly counts: { namesShown: number; servicesRemoved: number; taskChanges: number };
  /** For each node, the boot in which its balancer last started, and the time of that start. */
  readonly started: Map<string, { readonly incarnation: number; readonly atUs: number }>;
};

/**
 * Follows the balancers' observations to track fault targets, counts and start times, and to report the states that
 * triggers wait for.
 */
function follow(control: Control): Progress {
  const { world } = control;
  const last = { chooser: "", backend: "", publisher: "" };
  const counts = { namesShown: 0, servicesRemoved: 0, taskChanges: 0 };
  const started: Progress["started"] = new Map();
  const point = (state: string, host: string): void => world.point("state", state, control.host(host).incarnation);
  listenTo<BalancerRecords>(control, {
    "balancer.choice": ({ host, chosen }) => {
      last.chooser = host;
      last.backend = agentOf(chosen.backend);
    },
    "balancer.reach": ({ host, incarnation }, { timeUs }) => {
      if (started.get(host)?.incarnation !== incarnation) started.set(host, { incarnation, atUs: timeUs });
    },
    "balancer.step": ({ kind, host }) => {
      if (kind === "remove-service") counts.servicesRemoved += 1;
      if (kind === "add-service") point("service-added", host);
      if (kind !== "show-name") return;
      counts.namesShown += 1;
      point("name-shown", host);
    },
    "balancer.publish": ({ host }) => point("published", host),
    "balancer.task": ({ host, state }) => {
      last.publisher = host;
      counts.taskChanges += 1;
      if (state === "TASK_RUNNING") point("task-started", host);
    },
  });
  return { last, counts, started };
}

type Monitors = {
  readonly idle: IdleMonitor;
  readonly traffic: TrafficMonitor;
  readonly tables: TablesMonitor;
  readonly truth: TruthMonitor;
};

function makeMonitors(
  control: Control,
  { settings }: BalancerContext,
  steadySince: ReadonlyMap<string, Steady>,
): Monitors {
  const { decayUs, failuresMax, backoffUs, connectTimeoutUs, responseTimeoutUs, wholeScanMax, idleUs } =
    balancerOptions(settings);
  const attemptUsMax = Math.max(connectTimeoutUs, responseTimeoutUs);
  return {
    idle: new IdleMonitor({ idleUs }),
    traffic: new TrafficMonitor({
      decayUs,
      failuresMax,
      backoffUs,
      attemptUsMax,
      wholeScanMax,
    }),
    tables: new TablesMonitor(),
    truth: new TruthMonitor({
      staleUsMax: STALE_US_MAX,
      deadUsMax: DEAD_US_MAX,
      steadyForUs: (node) => {
        const steady = steadySince.get(node);
        return { isDown: control.stateOf(node) === "down", forUs: control.nowUs - (steady?.sinceUs ?? control.nowUs) };
      },
    }),
  };
}

/** Returns the monitors that check a balancer's behaviour against its inputs. */
function inputMonitors(
  control: Control,
  { settings }: BalancerContext,
  watch: WatchOptions,
): Monitor<BalancerRecords>[] {
  const clockOf = (host: string): number => control.host(host).clock.monotonicUs(control.nowUs);
  const balancer = balancerOptions(settings);
  const applyUsMax = Math.max(APPLY_US_MAX, APPLY_STEPS_MAX * balancer.stepUs);
  const options = { ...balancer, clockOf, applyUsMax };
  // Omit HistoryMonitor when design rules are off. It checks nothing else, and an empty check must not count as a pass.
  const ofDesign = watch.designRules === "off" ? [] : [new HistoryMonitor(options)];
  return [new ForwardingMonitor(options), ...ofDesign, new PublisherMonitor(options), new ListenerMonitor(options)];
}

/** A node's current state, and the time since which it has been down or running the same boot. */
type Steady = { readonly isDown: boolean; readonly incarnation: number; readonly sinceUs: number };

type Samples = { readonly truth: TruthMonitor; readonly steadySince: Map<string, Steady> };

/** Samples every node's state periodically, so that the truth monitor can allow for pauses, crashes and restarts. */
function sampleStates(control: Control, { nodes }: BalancerContext, { truth, steadySince }: Samples): void {
  const sample = (): void => {
    for (const node of nodes) {
      const state = control.stateOf(node);
      if (state === "paused") truth.stalled(node, control.nowUs + SAMPLE_US);
      const isDown = state === "down";
      const incarnation = control.host(node).incarnationNumber;
      const before = steadySince.get(node);
      if (before?.isDown !== isDown || before.incarnation !== incarnation)
        steadySince.set(node, { isDown, incarnation, sinceUs: control.nowUs });
    }
    control.after(SAMPLE_US, sample);
  };
  control.after(SAMPLE_US, sample);
}

function named(host: string): readonly string[] {
  return host === "" ? [] : [host];
}
