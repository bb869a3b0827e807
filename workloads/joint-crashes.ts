/**
 * Draws crashes of all nodes and clients at the same instant. A replica that survives a crash sends its data again, and
 * so repairs a server that has lost an acknowledged edit. After a joint crash, only what is on a disk remains.
 */
import type { Random } from "../sim/random.ts";
import type { Fault, When } from "../nemesis/plan.ts";
import { CLIENTS } from "../nemesis/draw/fitted/profile.ts";
import { CRASHES } from "../nemesis/draw/storms/crashes.ts";
import {
  HALF,
  hostsFor,
  pickPoint,
  pointsOf,
  type Span,
  type StormStage,
  THIRD,
} from "../nemesis/draw/storms/rounds.ts";
import { drawLayer } from "../nemesis/draw/storms/storm.ts";
import type { ScenarioExtension } from "../run/scenario-extension.ts";
import type { Setting } from "../run/settings.ts";
import { ACKNOWLEDGED } from "../run/workload-names.ts";

/**
 * The range of the number of times that a run crashes all hosts together. It is small, because each round reboots every
 * host once or twice, which takes much processor time.
 */
const ROUNDS = { min: 2, max: 3 };
const DOWN_US = { min: 1_000, max: 50_000 };
/** Delay between a disk operation and the crash: the program can finish that step, but seldom writes again. */
const SOON_US = { min: 1_000, max: 20_000 };
/** Duration of an operation on a slowed disk. A reply that does not wait for its sync then arrives before it ends. */
const SLOW_US = { min: 20_000, max: 400_000 };

type Start = { readonly atUs: number } | { readonly when: When };

const hasJointCrashes: Setting = {
  kind: "boolean",
  truePerMillion: 250_000,
  inOlderRepros: false,
  inProfile: false,
  // Even an empty `requires` makes this setting a feature, so the seed cannot enable it in a run with a given plan.
  requires: {},
  about: "the servers and all participants crash together",
};

export const jointCrashes: ScenarioExtension = {
  settings: { hasJointCrashes },
  goals: [{ importance: "guarantee", settings: { hasJointCrashes: [true], hasFaults: [true] }, fromRuns: [1, 4, 8] }],
  isOn: (settings) => settings["hasJointCrashes"] === true,
  patterns: [
    {
      name: "joint-crashes",
      before: "broker-faults",
      needs: (it) => it.isLearned && !it.isLong,
      draw: drawLayer("joint-crashes", drawRounds),
      displaces: ({ kind }) => kind === "kill" || kind === "power-loss",
      isKept: true,
    },
  ],
};

function drawRounds(random: Random, stage: StormStage): Fault[] {
  // The pattern needs a node and a client that may crash. Without servers, the nodes are the clients.
  const mayCrash = (side: readonly string[]): boolean => CRASHES.some((kind) => hostsFor(stage, kind, side).length > 0);
  if (!mayCrash(stage.nodes) || (stage.clients.length > 0 && !mayCrash(stage.clients))) return [];
  const count = random.between(ROUNDS.min, ROUNDS.max);
  const forUs = Math.ceil((stage.endUs - stage.startUs) / count);
  return Array.from({ length: count }, (_, i) => ({ atUs: stage.startUs + i * forUs, forUs })).flatMap((round) =>
    (random.chance(HALF) ? atAcknowledgement : atDiskOperation)(random, stage, round),
  );
}

/**
 * Draws a crash of all hosts just after an edit is acknowledged. It exposes a server that syncs the edit to disk late
 * or never.
 */
function atAcknowledgement(random: Random, stage: StormStage, round: Span): Fault[] {
  const target = stage.clients.length > 0 && { target: CLIENTS };
  const afterUs = round.atUs + random.below(Math.ceil(round.forUs / 2));
  const beforeUs = round.atUs + round.forUs;
  const when = { on: "observation", name: ACKNOWLEDGED, ...target, count: 1, afterUs, beforeUs, delayUs: 0 } as const;
  const crashes = crashAll(stage, { when }, random.logarithmic(DOWN_US.min, DOWN_US.max));
  const hosts = hostsFor(stage, "disk-slow", stage.nodes);
  if (hosts.length === 0 || random.chance(THIRD)) return crashes;
  const minUs = random.logarithmic(SLOW_US.min, SLOW_US.max);
  return [{ kind: "disk-slow", hosts, factor: 2, minUs, ...round }, ...crashes];
}

/**
 * Draws a crash of all hosts, and a second one just after a later disk operation of a node. That operation is often
 * part of the recovery or of a compaction, so this exposes a file that is renamed over another before it is synced.
 */
function atDiskOperation(random: Random, stage: StormStage, round: Span): Fault[] {
  const atUs = round.atUs + random.below(Math.ceil(round.forUs / 2));
  const downUs = random.logarithmic(DOWN_US.min, DOWN_US.max);
  const first = crashAll(stage, { atUs }, downUs);
  const points = pointsOf(stage, stage.nodes).filter(({ on }) => on === "disk");
  const point = pickPoint(random, points);
  if (point === null) return first;
  const afterUs = atUs + downUs;
  const span = { afterUs, beforeUs: afterUs + round.forUs };
  const delayUs = random.logarithmic(SOON_US.min, SOON_US.max);
  return [...first, ...crashAll(stage, { when: { on: "disk", name: point.name, count: 1, ...span, delayUs } }, downUs)];
}

/** Returns faults that cut the power of each host that may lose it, and kill each other host that may be killed. */
function crashAll(stage: StormStage, start: Start, forUs: number): Fault[] {
  return [stage.nodes, stage.clients].flatMap((side) => {
    const unpowered = hostsFor(stage, "power-loss", side);
    const killed = hostsFor(stage, "kill", side).filter((host) => !unpowered.includes(host));
    const faults = [
      { kind: "power-loss", hosts: unpowered, ...start, forUs },
      { kind: "kill", hosts: killed, ...start, forUs },
    ] as const;
    return faults.filter(({ hosts }) => hosts.length > 0);
  });
}
