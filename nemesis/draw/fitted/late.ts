/**
 * Draws the fault conditions "late-messages" (messages arrive long after they were sent) and "minority-failover" (the
 * busiest node fails long after other nodes did).
 */
import { BUSIEST } from "../../execute/busiest.ts";
import type { Fault } from "../../plan.ts";
import { interrupt, interruptionsOf } from "../chains.ts";
import type { Pattern } from "../patterns.ts";
import { drawScaledUs, HALF, hostsFor, type Layer, pickPoint, pointsOf, THIRD, throughout } from "../storms/rounds.ts";
import { OUTAGE_US_MAX } from "./conditions.ts";
import { profileOf } from "./hosts.ts";
import { timeoutsOf } from "./profile.ts";

/**
 * The `layer` label of the faults of the condition "minority-failover". They last until healing, which keeps their
 * hosts down, up to a minority of the nodes.
 */
export const MINORITY_LAYER = "minority-failover";

const WINDOWS = { min: 4, max: 16 };
/**
 * Messages to delay are picked in this first fraction of the chaos phase, so that even the last of them has time to be
 * late.
 */
const PICKING_SHARE = 0.7;
/** The message type that stands for data on a TCP connection. */
const STREAM = "stream";
/** A run delays one in N message types, with N drawn from this range. */
const ONE_TYPE_IN = { min: 3, max: 12 };
/** The share of a message type's datagrams that are delayed, per million. */
const LATE_RATE = { min: 200_000, max: 600_000 };

/**
 * Draws faults that, throughout the run, delay some datagrams of a few message types together with their retries. Other
 * datagrams are unaffected. Every type has the same chance, however many hosts send it and however often.
 */
export const lateWithRetries: Layer = (random, stage) => {
  const hosts = hostsFor(stage, "delay").filter((host) => profileOf(stage, host).hasDatagrams);
  if (hosts.length === 0) return [];
  const known = pointsOf(stage, hosts).flatMap(({ on, name }) => (on === "message" && name !== STREAM ? name : []));
  // Null stands for any message type, which also covers types that are missing from the profile.
  const types = random.shuffle([...new Set(known), null]);
  const count = Math.ceil(types.length / random.logarithmic(ONE_TYPE_IN.min, ONE_TYPE_IN.max));
  const time = throughout(stage);
  const longestUs = Math.min(OUTAGE_US_MAX, Math.ceil(time.forUs / 4));
  const shortestUs = Math.min(...timeoutsOf(stage.profile.hosts), stage.timeScaleUs, longestUs);
  return types.slice(0, count).map((type) => {
    const rate = random.logarithmic(LATE_RATE.min, LATE_RATE.max);
    const which = type === null ? { perMillion: Math.ceil(rate / types.length) } : { type, perMillion: rate };
    const meanUs = random.logarithmic(shortestUs, longestUs);
    return {
      kind: "delay",
      shape: "exponential",
      meanUs,
      includesRetries: true,
      hosts,
      direction: "in",
      ...which,
      ...time,
    };
  });
};

/**
 * Draws faults that delay the data of connections. In each of several windows, the first message is delayed by anything
 * from one timeout to the rest of the chaos phase. Other messages are unaffected, so the system moves on meanwhile. Some
 * runs instead delay all messages in a short window.
 */
export const lateMessages: Layer = (random, stage) => {
  const { startUs, endUs } = stage;
  const receivers = hostsFor(stage, "delay");
  const points = pointsOf(stage, receivers).filter(({ on, name }) => on === "message" && name === STREAM);
  // Half of the runs use one message type for all windows, because a rare type would otherwise be missed.
  const focus = random.chance(HALF) ? pickPoint(random, points) : null;
  const isWholeCall = random.chance(THIRD);
  const count = points.length === 0 ? 0 : random.logarithmic(WINDOWS.min, WINDOWS.max);
  const windowUs = Math.ceil(((endUs - startUs) * PICKING_SHARE) / count);
  return Array.from({ length: count }, (_, i): Fault[] => {
    const { name: type } = focus ?? pickPoint(random, points)!;
    const hosts = receivers.filter((host) => profileOf(stage, host).points.some(({ name }) => name === type));
    const atUs = startUs + i * windowUs;
    const forUs = isWholeCall ? Math.min(windowUs, drawScaledUs(random, stage, 0.5, 4)) : windowUs;
    // The message must arrive before healing, so that its delay does not shorten the time for recovery.
    const leftUs = Math.min(OUTAGE_US_MAX, endUs - atUs - forUs);
    if (leftUs <= stage.timeScaleUs) return [];
    const meanUs = random[random.chance(HALF) ? "logarithmic" : "between"](stage.timeScaleUs, leftUs);
    const which = { hosts: random.pick([hosts, [random.pick(hosts)]]), direction: "in", type } as const;
    return [
      { kind: "delay", shape: "constant", meanUs, ...which, ...(!isWholeCall && { messagesMax: 1 }), atUs, forUs },
    ];
  }).flat();
};

/**
 * Draws a failover in a cluster that has already lost nodes. Part of the minority that will stay down fails early, and
 * the rest of the cluster stabilizes. Then the busiest node fails too. It stays down if the failed nodes are still a
 * minority. Otherwise it returns at healing, having lost its role.
 */
export const minorityFailover: Pattern["draw"] = (random, stage) => {
  const { nodes, startUs, endUs } = stage;
  const kinds = interruptionsOf(stage);
  const minority = (nodes.length - 1) >> 1;
  if (stage.keepsMinorityDown !== true || minority === 0 || kinds.length === 0) return [];
  const until = (host: string, percent: number): Fault => {
    const atUs = startUs + Math.floor(((endUs - startUs) * percent) / 100);
    return { ...interrupt(random.pick(kinds), host, { atUs, forUs: endUs - atUs }), layer: MINORITY_LAYER };
  };
  const early = random.shuffle(nodes).slice(0, random.between(1, minority));
  const faults = [...early.map((node) => until(node, random.between(10, 30))), until(BUSIEST, random.between(50, 70))];
  return { faults, calmFromUs: faults[0]!.atUs! };
};
