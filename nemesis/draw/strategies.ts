/**
 * The search strategies, which are alternative ways to draw a plan. The default is in patterns.ts, and
 * docs/simulation/nemesis.md compares them. All take the same options, and none draws a fault that the scenario does
 * not allow.
 */
import type { Random } from "../../sim/random.ts";
import { onClients } from "./client-faults.ts";
import { drawPatterns, generatePlan, planOf } from "./generate.ts";
import { drawFault, type FaultKind, familyOf } from "../kinds/registry.ts";
import type { Fault, Plan } from "../plan.ts";
import { type Pattern, ROLLOUT } from "./patterns.ts";
import { type GenerateOptions, type Stage, stageOf } from "./stage.ts";
import { pointsOf, triggerIn } from "./storms/rounds.ts";

export type Strategy = "swarm" | "targeted" | "pct" | "jepsen";

type Draw = (random: Random, options: GenerateOptions) => Plan;

const DRAW: { readonly [name in Strategy]: Draw } = {
  /** Enables a random subset of the kinds, and injects faults at random times. */
  swarm: generatePlan,
  /** Like swarm, but faults are triggered by a message, a disk operation or a mark. */
  targeted: drawTargeted,
  /**
   * Ranks the nodes by priorities that change a few times, and delays each node's messages more the lower its priority
   * is.
   */
  pct: drawPct,
  /** Injects one fault at a time at fixed intervals, like a Jepsen test. This is the baseline for comparisons. */
  jepsen: (random, options) => planOf(drawPatterns(random, options, JEPSEN)),
};

export const STRATEGIES: readonly Strategy[] = Object.keys(DRAW) as Strategy[]; // `DRAW` has no other keys.

export function drawPlan(strategy: Strategy, random: Random, options: GenerateOptions): Plan {
  return DRAW[strategy](random, options);
}

/**
 * Returns the reason why the strategy cannot be used for this run and falls back to the default plan. Returns null if
 * the strategy can be used.
 */
export function whyDefault(strategy: Strategy, stage: Stage): string | null {
  if (strategy === "pct" && !allowsPct(stage)) return 'it needs two nodes and the fault kind "delay"';
  if (strategy === "targeted" && pointsOf(stage, stage.nodes).length === 0) return "the nodes have no trigger points";
  return null;
}

/**
 * Draws a plan whose faults wait for trigger points. The swarm draws its own triggers. Each timed fault of a fitted
 * plan or a storm is changed to wait for a frequent point after its start time. Simultaneous faults wait for the same
 * point, so that they stay together.
 */
function drawTargeted(random: Random, options: GenerateOptions): Plan {
  const stage = stageOf(random, options);
  const points = pointsOf(stage, stage.nodes).filter(({ isRare }) => !isRare);
  const drawn = drawPatterns(random, { ...options, isAtPoints: true }).map(({ fault, pattern }) => {
    const { atUs, ...untimed } = fault;
    const isMoved = stage.isLearned ? !pattern.isKept && !pattern.isRequired : fault.layer !== undefined;
    if (atUs === undefined || !isMoved || points.length === 0) return { fault, pattern };
    const draws = random.fork(`targeted/${atUs}`);
    const when = triggerIn(draws, draws.pick(points), { atUs, forUs: Math.max(1, stage.endUs - atUs) });
    return { fault: { ...untimed, when }, pattern };
  });
  return planOf(drawn);
}

/**
 * Jepsen's usual fault kinds, as far as a simulated host supports them (jepsen.nemesis.combined in
 * github.com/jepsen-io/jepsen).
 */
const JEPSEN_KINDS: readonly FaultKind[] = ["partition", "kill", "pause", "clock-step"];
/**
 * Number of equal intervals in the chaos phase, which alternate between no fault and one fault. This scales down a
 * Jepsen test of 60 s with intervals of 5 s.
 */
const INTERVALS = 12;

const JEPSEN: readonly Pattern[] = [
  { name: "jepsen", draw: drawJepsen, stream: null },
  { name: "clients", draw: onClients(drawJepsen) },
  ROLLOUT,
];

function drawJepsen(random: Random, stage: Stage): Fault[] {
  const { startUs, endUs } = stage;
  const intervalUs = Math.max(1, Math.floor((endUs - startUs) / INTERVALS));
  const usual = JEPSEN_KINDS.filter((kind) => stage.kinds.includes(kind));
  const kinds = usual.length > 0 ? usual : stage.kinds.filter((kind) => kind !== "upgrade");
  if (kinds.length === 0) return [];
  const faults = Array.from({ length: INTERVALS / 2 }, (_, i): Fault => {
    const draws = random.fork(`jepsen/${i}`);
    const time = { atUs: startUs + (2 * i + 1) * intervalUs, forUs: intervalUs };
    return drawFault(draws.pick(kinds), draws.fork("fault"), stage, time);
  });
  return faults.filter(({ atUs }) => atUs! < endUs);
}

/**
 * Draws a plan in the style of PCT (Burckhardt et al., "A randomized scheduler with probabilistic guarantees of finding
 * bugs", ASPLOS 2010), with hosts as threads and messages as steps. Between two change points, the messages of the host
 * of rank r are delayed by r steps. At a change point, one host drops to the last rank. The setting `ties` orders
 * simultaneous events. Process, disk and clock faults are drawn as in the swarm.
 */
function drawPct(random: Random, options: GenerateOptions): Plan {
  const { kinds, nodes, startUs, endUs } = options;
  if (!allowsPct(options)) return generatePlan(random, options);
  const others = generatePlan(random, { ...options, kinds: kinds.filter((kind) => familyOf(kind) !== "network") });
  const draws = random.fork("pct");
  const stepUs = draws.logarithmic(2_000, 64_000);
  const changes = Array.from({ length: draws.between(1, 4) }, () => draws.between(startUs, endUs - 1));
  const times = [startUs, ...changes, endUs].sort((x, y) => x - y);
  let order = draws.shuffle(nodes);
  const faults = times.slice(0, -1).flatMap((atUs, i) => {
    const forUs = times[i + 1]! - atUs;
    const ranked = order;
    const last = draws.pick(order);
    order = [...order.filter((node) => node !== last), last];
    if (forUs === 0) return [];
    return ranked.slice(1).map((node, rank): Fault => {
      const meanUs = (rank + 1) * stepUs;
      return { kind: "delay", atUs, forUs, hosts: [node], direction: "out", shape: "constant", meanUs };
    });
  });
  return { format: 1, faults: [...faults, ...others.faults] };
}

function allowsPct({ kinds, nodes }: GenerateOptions): boolean {
  return kinds.includes("delay") && nodes.length > 1;
}
