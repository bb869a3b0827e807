/**
 * The table of patterns that determines which faults a run gets. generate.ts applies the rows from top to bottom. Each
 * row whose `needs` are met draws its faults. If it draws any, it removes the faults of earlier rows that it
 * `displaces`.
 */
import type { Random } from "../../sim/random.ts";
import type { Fault } from "../plan.ts";
import { AWS_FAULTS, BROKER_FAULTS } from "./broker-faults.ts";
import { callbackPauses } from "./callback-pauses.ts";
import {
  type Chain,
  type DrawChain,
  drawDamage,
  drawFailover,
  drawLateCopies,
  drawLearnedFailover,
  ifPicked,
} from "./chains.ts";
import { childFaults } from "./child-faults.ts";
import { onClients } from "./client-faults.ts";
import { coldStarts, suddenEnd } from "./cold-starts.ts";
import { drawLongCut } from "./cut-patterns.ts";
import { CONDITION_DRAWS, type Condition, drawExtended, isConditionOn } from "./fitted/conditions.ts";
import { lateMessages, lateWithRetries, minorityFailover } from "./fitted/late.ts";
import { drawFavoured, drawFitted, drawPermanentDamage, longAbsence } from "./fitted/fitted.ts";
import { isMesh } from "./fitted/hosts.ts";
import { drawLastLoss } from "./last-loss.ts";
import {
  drawAbandoned,
  drawFailedHandover,
  drawLastWipe,
  drawLostLeader,
  drawOutlastingCut,
} from "./lasting-chains.ts";
import { drawRollout } from "./rollout.ts";
import { type Draw, type Stage, whileBusy } from "./stage.ts";
import type { Layer } from "./storms/rounds.ts";
import { lateRequests, lostReplies, noise } from "./storms/silences.ts";
import { drawLayer, isReplacedByStorm, isStorageTested, THEMES, type Theme } from "./storms/storm.ts";
import { STRANDED_BULK } from "./stranded-bulk.ts";
import { FULL_DISKS } from "./full-disks.ts";
import { drawSwarm } from "./swarm.ts";
import { interruptedWork, longOutage } from "./timing.ts";

export type Pattern = {
  readonly name: string;
  /** Patterns in the same group are mutually exclusive: a plan gets only the first of them that draws a fault. */
  readonly group?: "chain" | "storm";
  /**
   * Returns true if the pattern applies to this run. `earlier` holds the groups from which the plan already has faults.
   * Default: always true.
   */
  readonly needs?: (stage: Stage, earlier: ReadonlySet<Pattern["group"]>, random: Random) => boolean | undefined;
  readonly draw: (random: Random, stage: Stage, earlier: readonly Fault[]) => readonly Fault[] | Chain | null;
  /**
   * Returns true if this pattern's faults replace the given fault of an earlier pattern. Default: no fault is replaced.
   */
  readonly displaces?: (fault: Fault, drawn: Chain) => boolean;
  /** The names of later patterns that a run does not get if this pattern applies to it. */
  readonly excludes?: readonly string[];
  /** If set, the faults of all earlier patterns are shortened to end by the `calmFromUs` of this pattern's chain. */
  readonly endsEarlier?: true;
  /** If set, no later pattern displaces this pattern's faults, because the scenario asked for them explicitly. */
  readonly isKept?: true;
  /**
   * If set, a run cannot pass without this pattern's faults, so they are drawn regardless of `spared` and even at
   * intensity 0.
   */
  readonly isRequired?: true;
  /**
   * The name of the random stream that is forked for this pattern. Null uses the plan's own stream. Default: `name`.
   */
  readonly stream?: string | null;
};

export const ROLLOUT: Pattern = {
  name: "rollout",
  needs: ({ kinds }) => kinds.includes("upgrade"),
  draw: drawRollout,
  isRequired: true,
};

export const PATTERNS: readonly Pattern[] = [
  // The basic faults for a scenario without `timing: "auto"`, drawn from what it declares.
  { name: "swarm", needs: (it) => !it.isLearned, draw: drawSwarm, stream: null },
  { name: "interrupted-work", needs: (it) => it.timing?.interruptsWork, draw: interruptedWork, stream: "interrupting" },
  { name: "long-outages", needs: (it) => it.timing?.hasLongOutages, draw: longOutage },
  // The basic faults for a scenario with `timing: "auto"`, drawn from the learned profile.
  { name: "fitted", needs: (it) => it.isLearned, draw: drawFitted },
  { name: "long-cut", needs: isLearnedMesh, draw: (random, it) => drawLongCut(random, whileBusy(it)) },
  { name: "child-faults", needs: (it) => !it.isCalm, draw: childFaults },

  // The fault chains of `faults.episodes`.
  { ...lastingChain("lost-leader", drawLostLeader), needs: (it) => it.storm === undefined },
  lastingChain("abandoned-transfer", drawAbandoned),
  lastingChain("outlasting-cut", drawOutlastingCut),
  chain("damage", drawDamage),
  chain("failover", drawFailover),
  chain("recovery", ifPicked("recovery")),
  chain("transfer", ifPicked("transfer")),
  chain("deposed", ifPicked("deposed")),
  chain("stalled", ifPicked("stalled")),
  {
    name: "learned-failover",
    group: "chain",
    needs: isLearnedMesh,
    draw: drawLearnedFailover,
    displaces: breaksCalm,
    stream: null,
  },
  { name: "late-copies", needs: (it) => !it.isCalm, draw: drawLateCopies, isKept: true, stream: "episode/late-copies" },
  { name: "failed-handover", needs: (it) => !it.isCalm, draw: drawFailedHandover, isKept: true },
  { name: "last-wipe", needs: (it) => !it.isCalm, draw: drawLastWipe, isKept: true },
  FULL_DISKS,

  // Faults on clients (`faults.clientKinds`). With a learned profile, the pattern "fitted" already draws them.
  { name: "client-swarm", needs: (it) => !it.isLearned, draw: onClients(drawSwarm), stream: "clients" },

  // The storms of `faults.storms`. If the seed's theme is not possible, the theme "blackouts" may replace it.
  theme("chase"),
  theme("restarts"),
  theme("churn"),
  theme("pauses"),
  theme("failovers"),
  { ...theme("blackouts"), needs: (it) => it.storm && (it.storm.theme === "blackouts" || isStorageTested(it)) },
  layer("noise", "hasNoise", noise),
  layer("lost-replies", "hasLostReplies", lostReplies),
  { name: "callback-pauses", needs: (it) => it.isLearned, draw: drawLayer("callback-pauses", callbackPauses) },
  { name: "late-requests", needs: (it) => it.storm !== undefined, draw: drawLayer("late-requests", lateRequests) },
  { name: "long-absence", needs: (it) => it.isLong, draw: longAbsence, displaces: startsMeanwhile },
  BROKER_FAULTS,
  { name: "favoured-kinds", needs: (it) => it.isLearned && it.favouredKinds && !needsCalm(it), draw: drawFavoured },
  // A storm displaces the crashes that expose earlier disk damage, so some plans draw the damage again after the storm.
  { name: "permanent-damage", needs: (it) => it.mayHarm, draw: drawPermanentDamage, stream: "fitted" },

  // The fault conditions of `faults.conditions`.
  condition("slow-storage"),
  condition("refused-connections"),
  condition("periodic-work"),
  condition("between-commands"),
  condition("paused-role"),
  condition("silent-connections"),
  condition("slow-resets"),
  condition("late-messages", drawLayer("late-requests", lateMessages)),
  condition("late-messages", drawLayer("late-messages", lateWithRetries)),
  {
    name: "late-messages-alone",
    needs: (it) => it.lateRetries === "alone" && !it.isLong && !needsCalm(it),
    draw: drawLayer("late-messages", lateWithRetries),
    displaces: () => true,
  },
  { ...condition("minority-failover", minorityFailover), displaces: breaksCalm },
  // A run whose length or workload was chosen for one purpose gets only the faults for that purpose.
  { name: "extended", needs: (it) => it.isExtended, draw: drawExtended, displaces: () => true, stream: "conditions" },
  soleCondition("quiet-period"),
  soleCondition("missed-bulk"),
  STRANDED_BULK,
  // Keep this pattern after those that remove all earlier faults from a plan. A campaign with AWS has few runs, so its
  // faults must stay in every plan that draws them.
  AWS_FAULTS,

  // `faults.episodes.lastLoss`. This row follows all patterns whose faults must end before the loss.
  { name: "last-loss", draw: drawLastLoss, endsEarlier: true },

  // The next two patterns draw the crashes of `faults.coldStarts`. "sudden-end" keeps all hosts down until healing, so
  // it is not drawn if that would cut a long chaos phase or a fault chain short.
  {
    name: "sudden-end",
    needs: (it) => it.endings?.endsSuddenly && !it.isLong && !it.isExtended && it.episodes?.lastLoss === undefined,
    draw: labelled("sudden-end", suddenEnd),
  },
  { name: "cold-start", needs: (it) => it.endings?.hasColdStart, draw: labelled("cold-start", coldStarts) },

  ROLLOUT,
];

/** A pattern that only some scenarios have. It stands `after` or `before` the named row. Default: before "last-loss". */
export type AddedPattern = Pattern & { readonly after?: string; readonly before?: string };

/** Returns the table with `added` in their places. A pattern that is added several times appears once. */
export function patternsWith(added: readonly AddedPattern[]): readonly Pattern[] {
  const table = [...PATTERNS];
  for (const pattern of new Set(added)) {
    const { name, after, before = "last-loss" } = pattern;
    const place = table.findIndex((row) => row.name === (after ?? before));
    if (place < 0) throw new Error(`The pattern ${name} cannot stand by ${after ?? before}: there is no such pattern.`);
    table.splice(after === undefined ? place : place + 1, 0, pattern);
  }
  return table;
}

function labelled(layer: string, draw: Draw): Draw {
  return (random, stage) => draw(random, stage).map((fault) => ({ ...fault, layer }));
}

/** True if the storm builds up a situation that other faults would undo. */
function needsCalm({ storm }: Stage): boolean {
  return storm?.theme === "restarts" ? storm.hasInterruptedRecovery === true : storm?.hasCutOffReader === true;
}

function isLearnedMesh(stage: Stage): boolean {
  return stage.isLearned && isMesh(stage);
}

function chain(name: string, drawChain: DrawChain): Pattern {
  const draw: Pattern["draw"] = (random, it) => (it.episodes ? drawChain(random, it.episodes, whileBusy(it)) : null);
  return {
    name,
    group: "chain",
    needs: (it) => !it.isCalm,
    draw,
    displaces: breaksCalm,
    isKept: true,
    stream: "episode",
  };
}

/**
 * Returns the pattern for a chain whose fault lasts long. It applies only without a storm, whose restarts would repair
 * the state that the chain should expose.
 */
function lastingChain(name: string, drawChain: DrawChain): Pattern {
  return { ...chain(name, drawChain), needs: (it) => !it.isCalm && it.storm === undefined, stream: name };
}

/**
 * True if the fault may be active after the chain's `calmFromUs`. A triggered fault always counts, because it may fire
 * at any later time.
 */
function breaksCalm({ atUs, forUs }: Fault, { calmFromUs }: Chain): boolean {
  return calmFromUs !== null && (atUs === undefined || atUs + forUs > calmFromUs);
}

/**
 * True if the fault starts during the long absence of a host. Such faults are removed, because a crash of another host
 * would restart that host's grace period for the absent one.
 */
function startsMeanwhile({ when, atUs = when?.afterUs ?? 0 }: Fault, { faults }: Chain): boolean {
  return faults.some((absence) => atUs >= absence.atUs! && atUs < absence.atUs! + absence.forUs);
}

function theme(name: Theme): Pattern {
  const needs: Pattern["needs"] = ({ storm }) => storm?.theme === name;
  const draw = drawLayer(name, THEMES[name]);
  return { name, group: "storm", needs, draw, displaces: isReplacedByStorm, stream: "storm" };
}

function layer(name: string, setting: "hasNoise" | "hasLostReplies", draw: Layer): Pattern {
  const needs: Pattern["needs"] = ({ storm }, earlier) => earlier.has("storm") && storm?.[setting];
  return { name, needs, draw: drawLayer(name, draw), stream: "storm" };
}

function condition(name: Condition, draw: Pattern["draw"] = CONDITION_DRAWS[name]!): Pattern {
  const needs: Pattern["needs"] = ({ conditions }, earlier, random) =>
    conditions?.includes(name) && isConditionOn(random.fork("conditions"), name, earlier.has("storm"));
  return { name, needs, draw, stream: `conditions/${name}` };
}

function soleCondition(name: Condition): Pattern {
  const needs: Pattern["needs"] = (it) => it.conditions?.includes(name);
  return { ...condition(name), needs, displaces: () => true };
}
