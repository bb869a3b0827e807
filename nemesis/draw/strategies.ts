/**
 * Search strategies: other ways to draw a plan than the default (patterns.ts), by which docs/simulation/nemesis.md
 * compares them. Each is a function of the same options; what a scenario cannot execute is never drawn.
 */
import type { Random } from "../../sim/random.ts";
import { onClients } from "./client-faults.ts";
import { drawPatterns, generatePlan, planOf } from "./generate.ts";
import { drawFault, type FaultKind, familyOf } from "../kinds/registry.ts";
import type { Fault, Plan } from "../plan.ts";
import { PATTERNS, type Pattern, ROLLOUT } from "./patterns.ts";
import { type GenerateOptions, type Stage, stageOf } from "./stage.ts";
import { pointsOf, triggerIn } from "./storms/rounds.ts";

export type Strategy = "swarm" | "targeted" | "pct" | "jepsen";

type Draw = (random: Random, options: GenerateOptions) => Plan;

const DRAW: { readonly [name in Strategy]: Draw } = {
  /** Enables a random subset of the kinds, and injects faults at random times. */
  swarm: generatePlan,
  /** Like swarm, but faults are triggered by a message, a disk operation or a mark. */
  targeted: drawTargeted,
  /** Gives hosts priorities that change a few times, and delays the messages of the lowest-priority host. */
  pct: drawPct,
  /** Injects one fault at a time at fixed intervals, like a Jepsen test. This is the baseline for comparisons. */
  jepsen: (random, options) => planOf(drawPatterns(random, options, JEPSEN)),
};

export const STRATEGIES: readonly Strategy[] = Object.keys(DRAW) as Strategy[]; // the keys that the type lists

export function drawPlan(strategy: Strategy, random: Random, options: GenerateOptions): Plan {
  return DRAW[strategy](random, options);
}

/** Why the strategy draws the default plan on this stage; null if it applies. */
export function whyDefault(strategy: Strategy, stage: Stage): string | null {
  if (strategy === "pct" && !allowsPct(stage)) return 'it needs two nodes and the fault kind "delay"';
  if (strategy === "targeted" && pointsOf(stage, stage.nodes).length === 0) return "the nodes have no trigger points";
  return null;
}

/**
 * The swarm draws its triggers itself. The timed faults of fitted plans and storms wait for the next occurrence of a
 * frequent point instead. Simultaneous ones wait for the same point, so that they stay together.
 */
function drawTargeted(random: Random, options: GenerateOptions): Plan {
  const stage = stageOf(random, options);
  const points = pointsOf(stage, stage.nodes).filter(({ isRare }) => !isRare);
  const drawn = drawPatterns(random, { ...options, isAtPoints: true }, PATTERNS).map(({ fault, pattern }) => {
    const { atUs, ...untimed } = fault;
    const isMoved = stage.isLearned ? !pattern.isKept && !pattern.isRequired : fault.layer !== undefined;
    if (atUs === undefined || !isMoved || points.length === 0) return { fault, pattern };
    const draws = random.fork(`targeted/${atUs}`);
    const when = triggerIn(draws, draws.pick(points), { atUs, forUs: Math.max(1, stage.endUs - atUs) });
    return { fault: { ...untimed, when }, pattern };
  });
  return planOf(drawn);
}

/** Jepsen's usual ones, as far as a simulated host has them: github.com/jepsen-io/jepsen, jepsen.nemesis.combined. */
const JEPSEN_KINDS: readonly FaultKind[] = ["partition", "kill", "pause", "clock-step"];
/** A test of 60 s waits for 5 s, lets a fault last 5 s, and so on. A run here is shorter by a factor, and so is the beat. */
const BEATS = 12;

const JEPSEN: readonly Pattern[] = [
  { name: "jepsen", draw: drawJepsen, stream: null },
  { name: "clients", draw: onClients(drawJepsen) },
  ROLLOUT,
];

function drawJepsen(random: Random, stage: Stage): Fault[] {
  const { startUs, endUs } = stage;
  const beatUs = Math.max(1, Math.floor((endUs - startUs) / BEATS));
  const usual = JEPSEN_KINDS.filter((kind) => stage.kinds.includes(kind));
  const kinds = usual.length > 0 ? usual : stage.kinds.filter((kind) => kind !== "upgrade");
  if (kinds.length === 0) return [];
  const faults = Array.from({ length: BEATS / 2 }, (_, i): Fault => {
    const draws = random.fork(`jepsen/${i}`);
    const time = { atUs: startUs + (2 * i + 1) * beatUs, forUs: beatUs };
    return drawFault(draws.pick(kinds), draws.fork("fault"), stage, time);
  });
  return faults.filter(({ atUs }) => atUs! < endUs);
}

/**
 * After Burckhardt et al., "A randomized scheduler with probabilistic guarantees of finding bugs" (ASPLOS 2010), with
 * hosts for threads and messages for steps: between two change points a host of rank r sends r steps late, and at a
 * change point one host becomes the last. Order of events at one time: the setting `ties`. Crashes, disks and clocks
 * are as in the swarm.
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
