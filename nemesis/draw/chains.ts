/**
 * Chains of faults that independent draws almost never produce. A scenario opts in with `faults.episodes`,
 * and a plan has at most one. See docs/simulation/nemesis.md.
 */
import type { Random } from "../../sim/random.ts";
import { drawFailovers, failoverUsOf } from "./failover.ts";
import { sideOfLeader } from "../kinds/draw-targets.ts";
import type { Points } from "../kinds/record.ts";
import type { Fault, When } from "../plan.ts";
import { CHANCES } from "./fitted/chances.ts";
import { profileOf } from "./fitted/hosts.ts";
import { type Stage, whileBusy } from "./stage.ts";

/** The chains that a run may have. One that needs a fault kind, a target or time that the run lacks is not drawn. */
export type FaultChains = {
  /** Hits a node again while it recovers from a fault: soon after it, or at one of these points. */
  readonly recovery?: Partial<Points>;
  /** Message types of multi-message transfers. A node falls behind, and its transfer is interrupted at either end. */
  readonly transfers?: readonly string[];
  /** Cuts the leader off from its peers, but not from clients, for longer than this. */
  readonly deposedUs?: number;
  /** A `reader-stall` stalls the stream readers of a host for longer than this. */
  readonly stalledUs?: number;
  /**
   * How long the system needs to carry on without a silent node. Adds chains of faults around failovers, which need no
   * names of messages or roles. They need a chaos phase of about eight times this.
   */
  readonly failoverUs?: number;
  /** A node's disk suffers one of these again and again, and each time the node boots before it has replaced the files. */
  readonly damage?: readonly ("disk-rot" | "wipe")[];
  /**
   * For a while, a client's requests arrive again after their responses, up to this late. Comes in addition to a chain.
   */
  readonly lateCopiesUs?: number;
  /**
   * Like `transfers`, but one end crashes until healing, and with `healing: core` stays down. This chain has its own
   * share of the plans without a storm. With `hasLateJoiners`, the receiver has lost its disk in half of them.
   */
  readonly abandoned?: {
    readonly transfers: readonly string[];
    readonly perMillion: number;
    readonly hasLateJoiners?: boolean;
  };
  /**
   * A partial or one-way partition outlasts `boundUs`, in this share of the plans without a storm. It may begin at one
   * of the `states`. `side` is a target for the hosts on one side of it, at which no other fault aims.
   */
  readonly longCuts?: {
    readonly boundUs: number;
    readonly perMillion: number;
    readonly states?: readonly string[];
    readonly side?: string;
  };
  /** Messages that pass a role to their receiver, which is then interrupted. Comes in addition to a chain. */
  readonly handovers?: readonly string[];
  /** The share of plans in which a node loses its disk just before healing, so that no later write can repair it. */
  readonly lastWipePerMillion?: number;
  /** The last fault of the run is this one, at one node. All other faults end well before it. */
  readonly lastLoss?: "kill" | "power-loss" | "disk-rot" | "disk-rollback" | "wipe";
  /**
   * The plan draws one of these. The node that reaches the state `crashAt` crashes, and its last messages are lost. With
   * `healing: core`, it alone stays down. From the state `cutAt` on, one peer does not hear the node that reached it.
   */
  readonly lostLeader?: readonly { readonly crashAt: string; readonly cutAt?: string }[];
  /** The share of plans with a failover chain, and of the other plans with another chain. Default: 400,000. */
  readonly perMillion?: number;
};

export type Chain = {
  readonly faults: readonly Fault[];
  /** No fault of an earlier pattern lasts beyond this time, so that nothing masks or repairs what the chain caused. */
  readonly calmFromUs: number | null;
};

type Time = ({ readonly atUs: number } | { readonly when: When }) & { readonly forUs: number };

const CHAIN_PER_MILLION = 400_000;
const DAMAGE_PER_MILLION = 300_000;
const LATE_COPIES_PER_MILLION = 300_000;
export type Interruption = "kill" | "power-loss" | "pause" | "partition";
const INTERRUPTIONS: readonly Interruption[] = ["kill", "power-loss", "pause", "partition"];

const OUTAGE_US = { min: 150_000, max: 1_500_000 };
export const INTERRUPTION_US: { readonly min: number; readonly max: number } = { min: 5_000, max: 600_000 };
const RECOVERY_US = { min: 200, max: 300_000 };
/** How much longer than the scenario's duration a long fault lasts. */
const EXCESS_PER_MILLE = { min: 1_100, max: 1_800 };

export type DrawChain = (random: Random, chains: FaultChains, stage: Stage) => Chain | null;

/** A mesh needs no `failoverUs`, because one of its learned timeouts takes that place. */
export function drawLearnedFailover(random: Random, whole: Stage): Chain | null {
  const stage = whileBusy(whole);
  const timeoutsUs = stage.nodes.flatMap((node) => profileOf(stage, node).timeoutsUs);
  const failoverUs = failoverUsOf(random.fork("failover"), timeoutsUs, stage.endUs - stage.startUs);
  if (failoverUs === null || stage.episodes?.failoverUs !== undefined) return null;
  return drawFailover(
    random.fork("episode"),
    { failoverUs, perMillion: CHANCES.failoverChain, ...stage.episodes },
    stage,
  );
}

/** `reorder` delays the original, but not its copy. So a request arrives again after its response, and after later ones. */
export function drawLateCopies(random: Random, stage: Stage): Fault[] {
  const { lateCopiesUs } = stage.episodes ?? {};
  const isPossible = stage.clients.length > 0 && stage.kinds.includes("duplicate") && stage.kinds.includes("reorder");
  if (lateCopiesUs === undefined || !isPossible || !random.chance(LATE_COPIES_PER_MILLION)) return [];
  const spanUs = stage.busyUntilUs - stage.startUs;
  const forUs = random.between(Math.ceil(spanUs / 4), spanUs);
  const scope = { links: ["clients>all"], atUs: stage.startUs + random.below(spanUs - forUs + 1), forUs };
  const delayUsMax = random.logarithmic(Math.ceil(lateCopiesUs / 16), lateCopiesUs);
  return [
    { kind: "duplicate", ...scope, perMillion: 1_000_000 },
    { kind: "reorder", ...scope, perMillion: random.between(200_000, 800_000), delayUsMax },
  ];
}

export function drawDamage(shared: Random, { damage = [] }: FaultChains, stage: Stage): Chain | null {
  const random = shared.fork("damage");
  const kinds = damage.filter((kind) => stage.kinds.includes(kind) && stage.kinds.includes("kill"));
  if (kinds.length === 0 || !random.chance(DAMAGE_PER_MILLION)) return null;
  const { startUs, endUs } = stage;
  const kind = random.pick(kinds);
  const hosts = [random.pick(stage.nodes)];
  const faults: Fault[] = [];
  // Without its disk, a node can tell its boots apart only by its clock.
  if (kind === "wipe" && stage.kinds.includes("clock-backward") && random.chance(500_000))
    faults.push({ kind: "clock-backward", hosts, atUs: startUs, forUs: endUs - startUs });
  const gapUs = (): number => random.between(OUTAGE_US.min, Math.max(OUTAGE_US.min, (endUs - startUs) >> 1));
  for (let atUs = startUs + gapUs(); atUs + 1 < endUs; atUs += gapUs()) {
    if (kind === "disk-rot") faults.push({ kind, hosts, atUs, forUs: 1, sectors: random.between(1, 3), bits: 32 });
    const forUs = Math.min(random.logarithmic(INTERRUPTION_US.min, INTERRUPTION_US.max), endUs - atUs - 1);
    faults.push({ kind: kind === "wipe" ? kind : "kill", hosts, atUs: atUs + 1, forUs });
  }
  return { faults, calmFromUs: null };
}

export function drawFailover(shared: Random, { failoverUs, perMillion }: FaultChains, stage: Stage): Chain | null {
  const random = shared.fork("failover");
  if (failoverUs === undefined || !random.chance(perMillion ?? CHAIN_PER_MILLION)) return null;
  const faults = drawFailovers(random, failoverUs, stage);
  return faults.length === 0 ? null : { faults, calmFromUs: Math.min(...faults.flatMap(({ atUs }) => atUs ?? [])) };
}

/** Four chains share one chance. The seed picks one of those that are possible, and the others draw nothing. */
export function ifPicked(name: "recovery" | "transfer" | "deposed" | "stalled"): DrawChain {
  return (random, { recovery, transfers = [], deposedUs, stalledUs, perMillion = CHAIN_PER_MILLION }, stage) => {
    if (!random.chance(perMillion)) return null;
    const all = {
      recovery: recovery === undefined ? null : drawRecovery(random.fork("recovery"), recovery, stage),
      transfer: transfers.length === 0 ? null : drawTransfer(random.fork("transfer"), transfers, stage),
      deposed: deposedUs === undefined ? null : drawDeposed(random.fork("deposed"), deposedUs, stage),
      stalled: stalledUs === undefined ? null : drawStalled(random.fork("stalled"), stalledUs, stage),
    };
    const possible = Object.values(all).filter((chain) => chain !== null);
    return possible.length > 0 && random.pick(possible) === all[name] ? all[name] : null;
  };
}

function drawRecovery(random: Random, points: Partial<Points>, stage: Stage): Chain | null {
  const kinds = interruptionsOf(stage);
  if (kinds.length === 0) return null;
  const host = random.pick(stage.nodes);
  const outage = drawOutage(random, host, kinds, stage);
  const choices = (["disk", "message", "mark", "state"] as const).flatMap((on) =>
    (points[on] ?? []).map((name) => ({ on, name })),
  );
  const faults = [outage];
  let backUs = outage.atUs! + outage.forUs; // an outage has a time
  const calmFromUs = random.chance(500_000) ? backUs : null;
  for (let left = random.logarithmic(1, 3); left > 0 && backUs < stage.endUs - 1; left--) {
    const forUs = random.logarithmic(INTERRUPTION_US.min, INTERRUPTION_US.max);
    const atUs = Math.min(backUs + random.logarithmic(RECOVERY_US.min, RECOVERY_US.max), stage.endUs - 1);
    const time: Time =
      choices.length > 0 && random.chance(600_000)
        ? { when: { ...random.pick(choices), target: host, count: random.logarithmic(1, 4), afterUs: backUs }, forUs }
        : { atUs, forUs };
    faults.push(interrupt(random.pick(kinds), host, time));
    backUs = atUs + forUs;
  }
  return { faults, calmFromUs };
}

function drawTransfer(random: Random, types: readonly string[], stage: Stage): Chain | null {
  const kinds = interruptionsOf(stage);
  if (kinds.length === 0 || stage.nodes.length < 2) return null;
  const host = random.pick(stage.nodes);
  const outage = drawOutage(random, host, kinds, stage);
  const afterUs = outage.atUs! + outage.forUs; // an outage has a time
  // The node that fell behind may be the receiver or, as in anti-entropy, the sender.
  const target = random.chance(600_000) ? { target: host } : {};
  const when: When = { on: "message", name: random.pick(types), ...target, count: random.logarithmic(1, 6), afterUs };
  const forUs = random.logarithmic(INTERRUPTION_US.min, INTERRUPTION_US.max);
  const end = random.pick(["trigger", "sender"]);
  return { faults: [outage, interrupt(random.pick(kinds), end, { when, forUs })], calmFromUs: afterUs };
}

function drawDeposed(random: Random, leastUs: number, stage: Stage): Chain | null {
  if (!stage.kinds.includes("partition") || !stage.targets.includes("leader") || stage.nodes.length < 3) return null;
  const hosts = random.chance(700_000) ? ["leader"] : sideOfLeader(stage);
  return drawLong(random, leastUs, stage, (time) => ({ kind: "partition", shape: "halves", hosts, ...time }));
}

function drawStalled(random: Random, leastUs: number, stage: Stage): Chain | null {
  if (!stage.kinds.includes("reader-stall")) return null;
  const ofClients = stage.clients.length === 0 ? [] : ["clients", random.pick(stage.clients)];
  const hosts = [random.pick([...ofClients, ...ofClients, random.pick(stage.nodes)])];
  return drawLong(random, leastUs, stage, (time) => ({ kind: "reader-stall", hosts, ...time }));
}

/** One fault that outlasts `leastUs`; null if the chaos phase is too short for it. */
function drawLong(random: Random, leastUs: number, stage: Stage, make: (time: Time) => Fault): Chain | null {
  const spanUs = stage.endUs - stage.startUs;
  if (leastUs >= spanUs) return null;
  const excess = random.between(EXCESS_PER_MILLE.min, EXCESS_PER_MILLE.max);
  const forUs = Math.min(spanUs, Math.ceil((leastUs * excess) / 1000));
  const atUs = stage.startUs + random.below(spanUs - forUs + 1);
  return { faults: [make({ atUs, forUs })], calmFromUs: random.chance(600_000) ? atUs : null };
}

/** Takes a node out within the first two thirds of the chaos phase, so that it has something to recover. */
export function drawOutage(random: Random, host: string, kinds: readonly Interruption[], stage: Stage): Fault {
  const spanUs = Math.max(1, Math.floor(((stage.endUs - stage.startUs) * 2) / 3));
  const forUs = Math.min(spanUs, random.logarithmic(OUTAGE_US.min, OUTAGE_US.max));
  const time = { atUs: stage.startUs + random.below(spanUs - forUs + 1), forUs };
  if (stage.kinds.includes("wipe") && random.chance(150_000)) return { kind: "wipe", hosts: [host], ...time };
  return interrupt(random.pick(kinds), host, time);
}

export function interruptionsOf({ kinds, nodes }: Pick<Stage, "kinds" | "nodes">): readonly Interruption[] {
  return INTERRUPTIONS.filter((kind) => kinds.includes(kind) && (kind !== "partition" || nodes.length > 1));
}

export function interrupt(kind: Interruption, host: string, time: Time): Fault {
  return kind === "partition" ? { kind, shape: "isolate", hosts: [host], ...time } : { kind, hosts: [host], ...time };
}
