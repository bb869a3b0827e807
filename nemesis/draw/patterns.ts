/**
 * Which faults a run gets. generate.ts goes through this table from top to bottom. Each row whose needs are met draws
 * its faults, and if it has drawn any, removes those of earlier rows that it displaces.
 */
import type { Random } from "../../sim/random.ts";
import type { Fault } from "../plan.ts";
import { drawActions } from "./actions.ts";
import { BROKER_FAULTS } from "./broker-faults.ts";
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
import { onClients } from "./client-faults.ts";
import { drawLongCut } from "./cut-patterns.ts";
import { CONDITION_DRAWS, type Condition, drawExtended, isConditionOn } from "./fitted/conditions.ts";
import { lateMessages, lateWithRetries, minorityFailover } from "./fitted/late.ts";
import { drawFitted, drawLastingHarm, longAbsence } from "./fitted/fitted.ts";
import { isMesh } from "./fitted/hosts.ts";
import { drawLastLoss } from "./last-loss.ts";
import {
  drawAbandoned,
  drawFailedHandover,
  drawLastWipe,
  drawLostLeader,
  drawOutlastingCut,
} from "./lasting-chains.ts";
import { jobKills } from "./job-kills.ts";
import { drawRollout } from "./rollout.ts";
import { type Stage, whileBusy } from "./stage.ts";
import type { Layer } from "./storms/rounds.ts";
import { lateRequests, lostReplies, noise } from "./storms/silences.ts";
import { drawLayer, isReplacedByStorm, isStorageTested, THEMES, type Theme } from "./storms/storm.ts";
import { STRANDED_BULK } from "./stranded-bulk.ts";
import { drawSwarm } from "./swarm.ts";
import { interruptedWork, longOutage } from "./timing.ts";

export type Pattern = {
  readonly name: string;
  /** Of the rows of a group, a plan has only the first that draws a fault. */
  readonly group?: "chain" | "storm";
  /** `earlier` has the groups that the plan has so far. Default: every run. */
  readonly needs?: (stage: Stage, earlier: ReadonlySet<Pattern["group"]>, random: Random) => boolean | undefined;
  readonly draw: (random: Random, stage: Stage, earlier: readonly Fault[]) => readonly Fault[] | Chain | null;
  /** Whether it removes this fault of an earlier row. Default: none. */
  readonly displaces?: (fault: Fault, drawn: Chain) => boolean;
  /** It shortens the faults of all earlier rows, so that they end by the `calmFromUs` of its chain. */
  readonly endsEarlier?: true;
  /** The scenario has asked for it, so no later row displaces it. */
  readonly isKept?: true;
  /** A run cannot pass without it, so neither `spared` nor an intensity of 0 applies. */
  readonly isRequired?: true;
  /** The name of its random stream, or null for that of the whole plan. Default: `name`. */
  readonly stream?: string | null;
};

export const ROLLOUT: Pattern = {
  name: "rollout",
  needs: ({ kinds }) => kinds.includes("upgrade"),
  draw: drawRollout,
  isRequired: true,
};

export const PATTERNS: readonly Pattern[] = [
  // The base, from what the scenario declares.
  { name: "swarm", needs: (it) => !it.isLearned, draw: drawSwarm, stream: null },
  { name: "interrupted-work", needs: (it) => it.timing?.interruptsWork, draw: interruptedWork, stream: "interrupting" },
  { name: "long-outages", needs: (it) => it.timing?.hasLongOutages, draw: longOutage },
  // The base, with `timing: "auto"`.
  { name: "fitted", needs: (it) => it.isLearned, draw: drawFitted },
  { name: "long-cut", needs: isLearnedMesh, draw: (random, it) => drawLongCut(random, whileBusy(it)) },

  // `faults.episodes`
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

  // `faults.clientKinds`, which "fitted" covers by itself.
  { name: "client-swarm", needs: (it) => !it.isLearned, draw: onClients(drawSwarm), stream: "clients" },

  // `faults.storms`. If the seed's theme is not possible, blackouts may take its place.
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
  { name: "job-kills", needs: (it) => it.hasJobKills, draw: jobKills },
  BROKER_FAULTS,
  // A storm displaces the crashes that show what a disk has suffered, so some plans get the damage again.
  { name: "permanent-damage", needs: (it) => it.mayHarm, draw: drawLastingHarm, stream: "fitted" },

  // `faults.conditions`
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
    needs: (it) => it.lateRetries === "alone" && !it.isLong,
    draw: drawLayer("late-messages", lateWithRetries),
    displaces: () => true,
  },
  { ...condition("minority-failover", minorityFailover), displaces: breaksCalm },
  // A run whose length or workload was drawn for one purpose gets only the faults for that purpose.
  { name: "extended", needs: (it) => it.isExtended, draw: drawExtended, displaces: () => true, stream: "conditions" },
  { name: "actions", needs: (it) => it.hasActions, draw: drawActions },
  soleCondition("quiet-period"),
  soleCondition("missed-bulk"),
  STRANDED_BULK,

  // `faults.episodes`, after all faults that it must outlast.
  { name: "last-loss", draw: drawLastLoss, endsEarlier: true },

  ROLLOUT,
];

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

/** The restarts of a storm would repair what it is meant to show. */
function lastingChain(name: string, drawChain: DrawChain): Pattern {
  return { ...chain(name, drawChain), needs: (it) => !it.isCalm && it.storm === undefined, stream: name };
}

/** A triggered fault may fire at any later time. */
function breaksCalm({ atUs, forUs }: Fault, { calmFromUs }: Chain): boolean {
  return calmFromUs !== null && (atUs === undefined || atUs + forUs > calmFromUs);
}

/** A crash of another host would start its grace period again. */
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
  return { ...condition(name), needs: ({ conditions }) => conditions?.includes(name), displaces: () => true };
}
