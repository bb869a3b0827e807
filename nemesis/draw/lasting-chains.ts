/**
 * Draws faults that a system cannot simply wait out. A fault that ends soon would repair the stuck state that a
 * liveness bug causes.
 */
import type { Random } from "../../sim/random.ts";
import { leaderOr } from "../kinds/draw-targets.ts";
import type { Fault, When } from "../plan.ts";
import { type Chain, drawOutage, type FaultChains, interrupt, interruptionsOf, senderFor } from "./chains.ts";
import type { Stage } from "./stage.ts";

/**
 * The `layer` label of the crash that interrupts a transfer for good. If healing keeps hosts down, it prefers the host
 * of this crash.
 */
export const ABANDONED_LAYER = "abandoned-transfer";
/**
 * The `layer` label of the crash of a lost leader. If healing keeps hosts down, it keeps down only the host of this
 * crash.
 */
export const LOST_LEADER_LAYER = "lost-leader";

const HANDOVER_PER_MILLION = 600_000;
const SUCCESSOR_AWAY_US = { min: 200_000, max: 1_000_000 };
const WIPED_US_MAX = 20_000;

/**
 * Draws a chain in which a node falls behind, and one end of its catch-up transfer crashes until healing. Usually that
 * is the sender, so that another peer must take over.
 */
export function drawAbandoned(random: Random, { abandoned }: FaultChains, stage: Stage): Chain | null {
  const { nodes, kinds, endUs } = stage;
  const isPossible = abandoned !== undefined && nodes.length >= 3 && kinds.includes("kill");
  if (!isPossible || !random.chance(abandoned.perMillion)) return null;
  const target = random.pick(nodes);
  // Do not use a pause: the resumed node would find all missed messages in its socket, and need no transfer.
  const outage = drawOutage(
    random,
    target,
    interruptionsOf(stage).filter((kind) => kind !== "pause"),
    stage,
  );
  const afterUs = outage.atUs! + outage.forUs; // `drawOutage` always sets `atUs`.
  const when: When = {
    on: "message",
    name: random.pick(abandoned.transfers),
    target,
    count: random.pick([1, 1, 2]),
    afterUs,
  };
  const hosts = [random.chance(800_000) ? senderFor("kill", when, stage) : "trigger"];
  const crash: Fault = { kind: "kill", hosts, when, forUs: endUs, layer: ABANDONED_LAYER };
  const isLate = abandoned.hasLateJoiners === true && kinds.includes("wipe") && random.chance(500_000);
  const absence: Fault = isLate ? { kind: "wipe", hosts: [target], atUs: outage.atUs!, forUs: outage.forUs } : outage;
  return { faults: [absence, crash], calmFromUs: afterUs };
}

/**
 * Draws a chain that isolates and kills the node which reaches a given state. Its peers are left with different parts
 * of its unfinished work, and no other fault disturbs that situation.
 */
export function drawLostLeader(random: Random, { lostLeader = [] }: FaultChains, stage: Stage): Chain | null {
  const { nodes, kinds, startUs, endUs } = stage;
  if (lostLeader.length === 0 || nodes.length < 3 || !kinds.includes("kill") || !kinds.includes("partition"))
    return null;
  const { crashAt, cutAt } = random.pick(lostLeader);
  // The state may be rare, so the trigger is armed within the first third of the chaos phase.
  const afterUs = startUs + random.below(Math.ceil((endUs - startUs) / 3));
  const from = (name: string): { when: When; forUs: number } => ({
    when: { on: "state", name, count: 1, afterUs },
    forUs: endUs,
  });
  const faults: Fault[] = [
    { kind: "partition", shape: "isolate", hosts: ["trigger"], ...from(crashAt) },
    { kind: "kill", hosts: ["trigger"], ...from(crashAt), layer: LOST_LEADER_LAYER },
  ];
  if (cutAt !== undefined)
    faults.push({ kind: "partition", shape: "link", links: ["trigger>another"], ...from(cutAt) });
  return { faults, calmFromUs: afterUs };
}

export function drawOutlastingCut(random: Random, { longCuts }: FaultChains, stage: Stage): Chain | null {
  const isPossible = longCuts !== undefined && stage.nodes.length >= 3 && stage.kinds.includes("partition");
  if (!isPossible || !random.chance(longCuts.perMillion)) return null;
  const { boundUs, states = [], side = "minority" } = longCuts;
  const spareUs = stage.endUs - stage.startUs - boundUs;
  if (spareUs <= 0) return null;
  const forUs = boundUs + random.between(1, spareUs);
  const atUs = stage.startUs + random.below(stage.endUs - stage.startUs - forUs + 1);
  const isTriggered = states.length > 0 && random.chance(750_000);
  const time = isTriggered
    ? { when: { on: "state", name: random.pick(states), count: 1, afterUs: atUs } as const }
    : { atUs };
  const one = leaderOr(stage, "one");
  const deafSide = { shape: "one-way", direction: "in", hosts: [side] } as const;
  const other = random.pick([
    { shape: "one-way", direction: "out", hosts: [side] },
    { shape: "one-way", direction: "in", hosts: [one] },
    { shape: "bridge", hosts: ["one"] },
    { shape: "ring" },
    { shape: "link", links: [`${one}>another`] },
  ] as const);
  // Prefer the shape in which one side can send but not receive. The other nodes still get its messages and have no
  // reason to act, so only that side's own timeouts end the situation.
  const shape = random.chance(600_000) ? deafSide : other;
  return { faults: [{ kind: "partition", ...shape, ...time, forUs }], calmFromUs: atUs };
}

/**
 * Draws a fault that interrupts the receiver of a handover message. The sender must continue without its successor,
 * which may still act on the message much later.
 */
export function drawFailedHandover(random: Random, stage: Stage): Fault[] {
  const { handovers = [] } = stage.episodes ?? {};
  const kinds = interruptionsOf(stage);
  if (handovers.length === 0 || kinds.length === 0 || !random.chance(HANDOVER_PER_MILLION)) return [];
  const when: When = {
    on: "message",
    name: random.pick(handovers),
    count: random.pick([1, 1, 2]),
    afterUs: stage.startUs,
  };
  const forUs = random.between(SUCCESSOR_AWAY_US.min, SUCCESSOR_AWAY_US.max);
  return [interrupt(random.pick(kinds), "trigger", { when, forUs })];
}

/**
 * Draws a brief wipe of one node's disk just before healing. The node misses almost no messages, so its peers must
 * detect by themselves that it has lost its data.
 */
export function drawLastWipe(random: Random, { episodes, nodes, kinds, startUs, endUs }: Stage): Fault[] {
  if (!kinds.includes("wipe") || endUs <= startUs || !random.chance(episodes?.lastWipePerMillion ?? 0)) return [];
  const forUs = Math.min(endUs - startUs, random.between(1, WIPED_US_MAX));
  return [{ kind: "wipe", hosts: [random.pick(nodes)], atUs: endUs - forUs, forUs }];
}
