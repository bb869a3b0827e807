/** Watches balancers from inside: monitors, whom faults may aim at, and the numbers that floors are stated in. */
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

/** The node that chose last, the agent of the backend that it chose, and an agent whose task changed last. */
export const BALANCER_TARGETS = ["chooser", "backend", "publisher"] as const;

/** States that triggers may wait for. */
export const BALANCER_STATES = ["service-added", "name-shown", "published", "task-started"] as const;

/** A host that stands still is noticed within this. */
const SAMPLE_US = 20_000;
/**
 * Detection of a node that went down, and the way of an entry that goes: polls with their pauses after failures, and
 * anti-entropy.
 */
export const DEAD_US_MAX = 1_500_000;
/** A node that cannot read its disk boots again and again; one that has run this long is a member as any other. */
const SETTLE_US = 3_000_000;
/** Steps of a plan, the notices of the map, and events that waited for the disk. */
const STALE_US_MAX = 250_000;
/** By a node's own clock: the delay of the map's notices, and the steps of two plans. */
const APPLY_US_MAX = 50_000;
const APPLY_STEPS_MAX = 500;
/** The longest that a task lingers, a run of failed polls, and anti-entropy over a mended overlay. */
const CONVERGE_US_MAX = 10_000_000;

export function watchBalancer(control: Control, context: BalancerContext, options: WatchOptions): Watch {
  const { nodes } = context;
  const steadySince = new Map<string, Steady>();
  const { idle, traffic, tables, truth } = makeMonitors(control, context, steadySince);
  const judgedToTheEnd: Monitor<BalancerRecords> = {
    ...truth,
    listens: {
      ...truth.listens,
      "balancer.verified": (record) => truth.onVerified(record, { nodes, task: "web" }),
    },
    finish: () => {
      if (truth.violations.length === 0) truth.finish(settledNodes(control, nodes, started));
    },
  };
  const all = [idle, traffic, tables, judgedToTheEnd, ...inputMonitors(control, context, options)];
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

/** Those that run, and whose balancers have done so for long enough. */
function settledNodes(control: Control, nodes: readonly string[], started: Progress["started"]): readonly string[] {
  return nodes.filter((node) => {
    const start = started.get(node);
    const isThis = start !== undefined && start.incarnation === control.host(node).incarnationNumber;
    return isThis && control.stateOf(node) === "up" && control.nowUs - start.atUs >= SETTLE_US;
  });
}

/** Why the tables of the running nodes do not match their tasks yet. A node with a damaged disk may never start. */
function divergence(
  control: Control,
  nodes: readonly string[],
  started: Progress["started"],
  truth: TruthMonitor,
): string | null {
  const sound = nodes.filter(
    (node) => control.stateOf(node) === "up" && control.host(node).disk.lastingHarm.length === 0,
  );
  const late = sound.find((node) => started.get(node)?.incarnation !== control.host(node).incarnationNumber);
  if (late !== undefined) return `the balancer of ${late} has not started`;
  const [first] = truth.differences([...new Set([...sound, ...settledNodes(control, nodes, started)])]);
  return first === undefined ? null : `at ${first.host}, ${first.message}`;
}

type Progress = {
  readonly last: { chooser: string; backend: string; publisher: string };
  readonly counts: { namesShown: number; servicesRemoved: number; taskChanges: number };
  /** When the balancer of the latest boot of a node began. */
  readonly started: Map<string, { readonly incarnation: number; readonly atUs: number }>;
};

/** What plans aim at, and what floors are stated in. */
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
    idle: new IdleMonitor({ idleUs, hasAddedObligations: true }),
    traffic: new TrafficMonitor({
      decayUs,
      failuresMax,
      backoffUs,
      attemptUsMax,
      wholeScanMax,
      hasAddedObligations: true,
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

/** The monitors that compare a balancer with its inputs. */
function inputMonitors(
  control: Control,
  { settings }: BalancerContext,
  watch: WatchOptions,
): Monitor<BalancerRecords>[] {
  const clockOf = (host: string): number => control.host(host).clock.monotonicUs(control.nowUs);
  const balancer = balancerOptions(settings);
  const applyUsMax = Math.max(APPLY_US_MAX, APPLY_STEPS_MAX * balancer.stepUs);
  const options = { ...balancer, clockOf, applyUsMax };
  // This one has no obligations, and a verdict about nothing must not count as a pass.
  const ofDesign = watch.designRules === "off" ? [] : [new HistoryMonitor(options)];
  return [new ForwardingMonitor(options), ...ofDesign, new PublisherMonitor(options), new ListenerMonitor(options)];
}

/** Since when a node is down, or runs this boot. */
type Steady = { readonly isDown: boolean; readonly incarnation: number; readonly sinceUs: number };

type Samples = { readonly truth: TruthMonitor; readonly steadySince: Map<string, Steady> };

/** Looks at every node now and then: what a paused one could not notice is not a fault of its own. */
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
