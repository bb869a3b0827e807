/**
 * Draws fault chains around failovers. A node that forgets a promise, or trusts an old message, rarely affects a client
 * by that alone. The cluster must also continue without the node that has the correct state, and clients must later
 * reach that node. Each chain provokes such a mistake and then sets up these conditions. No chain needs the name of a
 * message or a role.
 */
import type { Random } from "../../sim/random.ts";
import { BUSIEST } from "../execute/busiest.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import type { Stage } from "./stage.ts";

/**
 * The input for drawing one round of a failover chain. `lasting` draws a duration between two bounds, which are given
 * in thousandths of the failover time.
 */
type Round = Stage & {
  readonly random: Random;
  readonly atUs: number;
  readonly lasting: (min: number, max: number) => number;
};

/**
 * Draws the faults of one round. The result may include optional fault kinds, which the caller drops if the scenario
 * does not allow them.
 */
type Chain = (round: Round) => readonly Fault[];

/** Approximate length of a failover chain, as a multiple of the failover time. */
const FAILOVERS_IN_CHAIN = 8;
const ROUNDS_MAX = 4;
const TAKEOVERS_MAX = 4;
/**
 * Typical duration of a disk sync. A write takes a hundredth of that, so writes still complete on a disk that is slowed
 * until syncs do not.
 */
const SYNC_US = 1_000;
const SLOW_FACTOR = { min: 2, max: 1_000_000 };
const DELAY_US_MAX = 60_000_000;
const FAST_CLOCK_PPM = 900_000;

/**
 * Picks one failover chain, and draws up to `ROUNDS_MAX` rounds of it that fit into the chaos phase. Returns no faults
 * if no chain is possible.
 */
export function drawFailovers(random: Random, failoverUs: number, stage: Stage): readonly Fault[] {
  const chains = possibleChains(stage);
  if (chains.length === 0) return [];
  const chain = random.pick(chains);
  const lasting = (min: number, max: number): number => Math.ceil((failoverUs * random.between(min, max)) / 1000);
  const faults: Fault[] = [];
  let atUs = stage.startUs + lasting(0, 2000);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const drawn = chain({ ...stage, random, atUs, lasting }).filter(({ kind }) => stage.kinds.includes(kind));
    const endUs = Math.max(...drawn.map(endOf));
    if (endUs > stage.endUs) continue;
    faults.push(...drawn);
    atUs = endUs + lasting(500, 1200);
  }
  return faults;
}

/**
 * Guesses the failover time by picking one of the timeouts, with a bias towards the longer ones. Returns null if every
 * timeout is too long for a chain to fit into `spanUs`.
 */
export function failoverUsOf(random: Random, timeoutsUs: readonly number[], spanUs: number): number | null {
  const fitting = timeoutsUs.filter((us) => us * FAILOVERS_IN_CHAIN <= spanUs);
  return fitting.length === 0 ? null : Math.max(random.pick(fitting), random.pick(fitting));
}

function possibleChains({ kinds, nodes }: Stage): readonly Chain[] {
  const has = (...needed: FaultKind[]): boolean => needed.every((kind) => kinds.includes(kind));
  return [
    ...(has("power-loss") || has("kill") ? [forgottenPromises] : []),
    ...(has("partition", "hold") && nodes.length > 1 ? [lateReplies] : []),
    ...(has("delay", "loss") && nodes.length > 1 ? [oldReplies] : []),
  ];
}

/**
 * Draws a round that exposes promises which were not synced. All nodes but a bystander go through a failover with disks
 * so slow that hardly a sync completes. Then they crash and continue without the bystander, which remembers their
 * messages. Finally the bystander returns, and clients are forced to use it.
 */
function forgottenPromises({ random, atUs, lasting, nodes, kinds, points }: Round): readonly Fault[] {
  const bystander = random.pick(nodes);
  const hosts = nodes.length === 1 ? nodes : nodes.filter((node) => node !== bystander);
  const failover = { atUs: atUs + lasting(100, 400), forUs: lasting(1000, 1600) };
  const away = { atUs: endOf(failover), forUs: lasting(1500, 2500) };
  // The slowdown lasts until just after the crash, so that syncs are still pending when the hosts crash.
  const slow = { hosts, atUs, forUs: away.atUs + 1 - atUs };
  const factor = Math.min(Math.max(Math.ceil((2 * slow.forUs) / SYNC_US), SLOW_FACTOR.min), SLOW_FACTOR.max);
  const disks: Fault[] = [
    { kind: "disk-slow", ...slow, factor },
    { kind: "disk-torn", ...slow, tearPerMillion: 1_000_000 },
  ];
  const kind = kinds.includes("power-loss") ? "power-loss" : "kill";
  const crash: Fault = { kind, hosts, atUs: away.atUs, forUs: lasting(20, 200) };
  const amnesia = points.disk.length === 0 ? [crash] : [...disks, crash];
  if (nodes.length === 1) return amnesia;
  return [
    ...amnesia,
    isolate(BUSIEST, failover),
    speedUpClock(bystander, failover),
    isolate(bystander, away),
    // Without the pause, the isolated bystander would notice that it is alone, and give up its role.
    { kind: "pause", hosts: [bystander], ...away },
    isolateBusiest(endOf(away), lasting(1000, 2000)),
  ];
}

/**
 * Draws a round in which a node gets stale replies. During a failover, the node's messages reach its peers, but their
 * replies are held. Then the peers continue without the node. Finally it receives the stale replies, and clients are
 * forced to use it.
 */
function lateReplies({ random, atUs, lasting, nodes }: Round): readonly Fault[] {
  const host = random.pick(nodes);
  const failover = { atUs, forUs: lasting(900, 1400) };
  const away = { atUs: endOf(failover), forUs: lasting(1500, 2500) };
  const both = { atUs, forUs: failover.forUs + away.forUs };
  return [
    isolate(BUSIEST, failover),
    { kind: "hold", links: [`all>${host}`], ...both },
    speedUpClock(host, both),
    { kind: "partition", shape: "one-way", direction: "out", hosts: [host], ...away },
    isolateBusiest(endOf(away), lasting(1000, 2000)),
  ];
}

/**
 * Draws a round in which replies to the busiest node take several failovers to arrive. Meanwhile, each node that takes
 * over immediately loses contact with its peers. If the first node takes over again, it receives only replies from its
 * previous term.
 */
function oldReplies({ atUs, lasting, endUs }: Round): readonly Fault[] {
  const forUs = lasting(2000, 3000);
  const minUs = Math.min(forUs, DELAY_US_MAX);
  const meanUs = Math.min(forUs + lasting(2000, 3500), DELAY_US_MAX);
  const faults: Fault[] = [{ kind: "delay", links: [`all>${BUSIEST}`], shape: "uniform", minUs, meanUs, atUs, forUs }];
  // Unlike a partition, a `loss` fault does not drop the messages that are already in flight.
  const cut = { kind: "loss", links: [`all>${BUSIEST}`, `${BUSIEST}>all`], perMillion: 1_000_000 } as const;
  let afterUs = atUs + forUs;
  for (let takeover = 0; takeover < TAKEOVERS_MAX; takeover++) {
    const fault: Fault = {
      ...cut,
      when: { on: "state", name: BUSIEST, count: 1, afterUs },
      forUs: lasting(1800, 2500),
    };
    if (takeover > 0 && endOf(fault) > endUs) break;
    faults.push(fault);
    afterUs = endOf(fault) + lasting(400, 1000);
  }
  return faults;
}

type Span = { readonly atUs: number; readonly forUs: number };

function isolate(host: string, span: Span): Fault {
  return { kind: "partition", shape: "isolate", hosts: [host], ...span };
}

/** Returns a fault that speeds up the host's clock, so that its timeouts expire first and it acts before its peers. */
function speedUpClock(host: string, span: Span): Fault {
  return { kind: "clock-rho", hosts: [host], driftPpm: FAST_CLOCK_PPM, ...span };
}

/**
 * Returns a partition that cuts the busiest node off from peers and clients just before `returnUs`, when another node
 * returns. Clients must then use the returning node.
 */
function isolateBusiest(returnUs: number, forUs: number): Fault {
  return { kind: "partition", shape: "isolate", hosts: [BUSIEST], cutClients: true, atUs: returnUs - 1, forUs };
}

/** Returns the time at which a fault ends. For a triggered fault, this is the earliest possible end. */
function endOf({ atUs, when, forUs }: Pick<Fault, "atUs" | "when" | "forUs">): number {
  return (atUs ?? when?.afterUs ?? 0) + forUs;
}
