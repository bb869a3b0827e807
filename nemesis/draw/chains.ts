/**
 * Draws fault chains: sequences of faults that independent draws almost never produce. A scenario opts in with
 * `faults.episodes`, and a plan has at most one chain. See docs/simulation/nemesis.md.
 */
import type { Random } from "../../sim/random.ts";
import { drawFailovers, failoverUsOf } from "./failover.ts";
import { leaderOr, sideOfLeader } from "../kinds/draw-targets.ts";
import type { Points } from "../kinds/record.ts";
import type { Fault, When } from "../plan.ts";
import { CHANCES } from "./fitted/chances.ts";
import { profileOf } from "./fitted/hosts.ts";
import { type Stage, whileBusy, withClientKills } from "./stage.ts";

/**
 * The fault chains that a run may have. A chain is not drawn if the run lacks a fault kind, a target or the time that
 * it needs.
 */
export type FaultChains = {
  /**
   * Enables a chain that interrupts a node again while it recovers from a fault: soon after the fault ends, or at one
   * of these trigger points.
   */
  readonly recovery?: Partial<Points>;
  /**
   * Message types of multi-message transfers, such as snapshots. Enables a chain in which a node falls behind, and then
   * the sender or the receiver of its transfer is interrupted.
   */
  readonly transfers?: readonly string[];
  /** Enables a chain that cuts the leader off from its peers, but not from clients, for longer than this duration. */
  readonly deposedUs?: number;
  /**
   * Enables a chain in which a `reader-stall` fault stalls the stream readers of a host for longer than this duration.
   */
  readonly stalledUs?: number;
  /**
   * Fills a node's disk for longer than `forUs`, mostly when it reaches one of the `marks`, such as the start of a
   * snapshot. This fault is drawn in addition to a chain.
   */
  readonly fullDisk?: { readonly forUs: number; readonly marks: readonly string[] };
  /**
   * The time that the system needs to fail over from an unresponsive node. Enables chains of faults around failovers,
   * which need no names of messages or roles. The chaos phase must be about eight times this long.
   */
  readonly failoverUs?: number;
  /**
   * Enables a chain that repeatedly damages one node's disk with one of these fault kinds. After each damage, the node
   * reboots before it has replaced the damaged files.
   */
  readonly damage?: readonly ("disk-rot" | "wipe")[];
  /**
   * Maximum delay of duplicated client requests. For part of the run, copies of requests arrive after the originals
   * have been answered. These faults are drawn in addition to a chain.
   */
  readonly lateCopiesUs?: number;
  /**
   * Enables a chain like `transfers`, but one end of the transfer stays crashed until healing, and with `healing: core`
   * even afterwards. `perMillion` is its share of the plans that have no storm. With `hasLateJoiners`, the receiver has
   * also lost its disk in half of those plans.
   */
  readonly abandoned?: {
    readonly transfers: readonly string[];
    readonly perMillion: number;
    readonly hasLateJoiners?: boolean;
  };
  /**
   * Enables a partial or one-way partition that lasts longer than `boundUs`. `perMillion` is its share of the plans
   * that have no storm. The partition may be triggered by one of the `states`. `side` is the target that selects the
   * hosts on one side of it, at which no other fault aims.
   */
  readonly longCuts?: {
    readonly boundUs: number;
    readonly perMillion: number;
    readonly states?: readonly string[];
    readonly side?: string;
  };
  /**
   * Message types that hand a role over to their receiver. The receiver of such a message is interrupted. This fault is
   * drawn in addition to a chain.
   */
  readonly handovers?: readonly string[];
  /**
   * The share of plans in which a node loses its disk just before healing, so that no later write can repair the loss.
   */
  readonly lastWipePerMillion?: number;
  /** Ends the chaos phase with a fault of this kind on one node. All other faults end well before that fault. */
  readonly lastLoss?: "kill" | "power-loss" | "disk-rot" | "disk-rollback" | "wipe";
  /**
   * Enables a chain in which a leader is lost. Each plan picks one entry. The node that reaches the state `crashAt`
   * crashes, and its last messages are dropped. With `healing: core`, only that node stays down. When a node reaches
   * the state `cutAt`, one of its peers stops receiving its messages.
   */
  readonly lostLeader?: readonly { readonly crashAt: string; readonly cutAt?: string }[];
  /**
   * The share of plans that get a failover chain, and the share of the remaining plans that get a recovery, transfer,
   * deposed or stalled chain. Default: 400,000.
   */
  readonly perMillion?: number;
};

export type Chain = {
  readonly faults: readonly Fault[];
  /**
   * Faults of earlier patterns must end by this time, so that they neither mask nor repair the chain's effects. Null if
   * there is no such limit.
   */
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
/** Duration of a long fault, relative to the minimum that the scenario declares (`deposedUs` or `stalledUs`). */
const EXCESS_PER_MILLE = { min: 1_100, max: 1_800 };

export type DrawChain = (random: Random, chains: FaultChains, stage: Stage) => Chain | null;

/**
 * Draws a failover chain for a scenario that declares no `failoverUs`. One of the timeouts learned from the nodes
 * serves as the failover time.
 */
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

/**
 * Draws faults that duplicate client requests and delay one of the two copies (`reorder` delays the original, but not
 * its duplicate). A request then arrives again after its response, and after later requests.
 */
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
  // A node that has lost its disk can distinguish its boots only by its clock, so the clock is also set back.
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

/**
 * Returns the draw function of one of four mutually exclusive chains. The seed picks one of the chains that are
 * possible, and the functions of the other three return null.
 */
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
  let backUs = outage.atUs! + outage.forUs; // `drawOutage` always sets `atUs`.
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
  const afterUs = outage.atUs! + outage.forUs; // `drawOutage` always sets `atUs`.
  // The node that fell behind may be the receiver of the transfer or, as in anti-entropy, its sender.
  const target = random.chance(600_000) ? { target: host } : {};
  const when: When = { on: "message", name: random.pick(types), ...target, count: random.logarithmic(1, 6), afterUs };
  const forUs = random.logarithmic(INTERRUPTION_US.min, INTERRUPTION_US.max);
  const end = random.pick(["trigger", "sender"]);
  const kind = random.pick(kinds);
  const victim = end === "sender" ? senderFor(kind, when, stage) : end;
  return { faults: [outage, interrupt(kind, victim, { when, forUs })], calmFromUs: afterUs };
}

/**
 * Returns the target for the sender of the transfer at which `when` fires. Clients send stream data too. So if they may
 * not get this kind of fault, the sender of a stream is taken to be the leader, or else any node.
 */
export function senderFor(kind: Interruption, { name }: When, stage: Stage): string {
  return name !== "stream" || withClientKills(stage).clientKinds?.includes(kind) ? "sender" : leaderOr(stage, "one");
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

/**
 * Draws a chain of one fault that lasts longer than `leastUs`. Returns null if the chaos phase is too short for that.
 */
function drawLong(random: Random, leastUs: number, stage: Stage, make: (time: Time) => Fault): Chain | null {
  const spanUs = stage.endUs - stage.startUs;
  if (leastUs >= spanUs) return null;
  const excess = random.between(EXCESS_PER_MILLE.min, EXCESS_PER_MILLE.max);
  const forUs = Math.min(spanUs, Math.ceil((leastUs * excess) / 1000));
  const atUs = stage.startUs + random.below(spanUs - forUs + 1);
  return { faults: [make({ atUs, forUs })], calmFromUs: random.chance(600_000) ? atUs : null };
}

/**
 * Draws a fault that takes a node out of service within the first two thirds of the chaos phase, so that the node has
 * to catch up afterwards.
 */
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
