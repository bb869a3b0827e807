/**
 * Draws fitted plans (`faults.timing: "auto"`), whose faults are derived from a profile of the programs.
 *
 * A fault kind is drawn only for hosts that it can affect. A fault starts at a trigger point that those hosts reach,
 * and often outlasts one of their timeouts. Faults follow one another, because a host that is down reaches no trigger
 * point. They overlap only by design, as listed in the `pairs` of each kind. See docs/simulation/nemesis.md.
 */
import type { Random } from "../../../sim/random.ts";
import { type Conditioning, lasting } from "./conditions.ts";
import { CHANCES } from "./chances.ts";
import {
  type Candidate,
  canAffect,
  candidatesOf,
  crashesOf,
  isMesh,
  isWrite,
  offline,
  profileOf,
  trafficGapUs,
} from "./hosts.ts";
import { drawFault, type FaultKind, familyOf, harmOf, isLasting, KINDS } from "../../kinds/registry.ts";
import type { Fault, When } from "../../plan.ts";
import { type Profile, type ProfiledPoint, timeoutsOf } from "./profile.ts";
import { onHost, onHostAlone, sparedHostsOf } from "../../reach.ts";
import { type Stage, withClientKills } from "../stage.ts";

export type Fitting = Conditioning & {
  readonly profile: Profile;
  /** The time at which the programs run out of work. Faults start before this time. */
  readonly busyUntilUs: number;
  /** Symbolic targets that match only clients, such as the holder of a lock. */
  readonly clientTargets?: readonly string[];
  /** Whether the scenario allows faults that damage a host permanently. */
  readonly mayHarm: boolean;
  /** Maximum number of hosts that the pattern "permanent-damage" may damage. Default: 0. */
  readonly harmedMax?: number;
  /**
   * The condition "late-messages" delays datagrams together with their retries. With "added", the default, the run also
   * has its other faults. With "alone", these delays replace them.
   */
  readonly lateRetries?: "added" | "alone";
};

type FittedStage = Stage & { readonly isMesh: boolean };

/** One fault of a sequence, before its start time is chosen. */
type Step = { readonly kind: FaultKind; readonly host: string; readonly forUs: number };

const STEPS = { min: 3, max: 16 };
const STEPS_MAX = 40;
/** Fault intensity for a sequence of permanent damage. It gives the sequence one to four faults. */
const DAMAGE_INTENSITY_PER_MILLE = 250;
/**
 * The fault intensity of the additional faults of a kind that the user has explicitly listed. It gives a plan two to
 * six such faults.
 */
const FAVOURED_INTENSITY_PER_MILLE = 375;
/**
 * Maximum share of the sequence's time during which a fault is active. The rest is left for the programs to recover and
 * to work.
 */
const FAULTY_PER_MILLE = 600;
const SHORTEST_US = 10_000;
const EXCESS_PER_MILLE = { min: 1_050, max: 3_000 };
const OUTAGE_EXCESS_PER_MILLE = { min: 1_050, max: 1_500 };
/** Fault kinds that make a host unresponsive, so that its peers' timers expire. */
const SILENCING: readonly string[] = ["kill", "power-loss", "stop", "pause", "partition", "hold", "blackhole"];
/**
 * Number of messages or writes that a fault with a rate should affect. The fault's duration and its rate are raised to
 * reach about this many.
 */
const AFFECTED_MIN = 3;
/**
 * Limit up to which the rate of a network fault is raised. At a higher rate of lost or delayed messages, the fault
 * would amount to a partition.
 */
const NETWORK_PER_MILLION_MAX = 600_000;
const BURST_CRASHES = { min: 10, max: 20 };

/** Draws the faults of one plan from the learned profile, in no particular order. */
export function drawFitted(random: Random, given: Stage): Fault[] {
  const { mayHarm, busyUntilUs } = given;
  const damaged = mayHarm ? drawDamageOrder(random, given)[0]! : null;
  const stage = { ...withClientKills(given), damaged, isMesh: isMesh(given) };
  const possible = candidatesOf(stage).filter(({ kind }) => KINDS[kind].isPossible?.(stage) ?? true);
  if (possible.length === 0) return [];
  const on = possible.filter(({ kind, isOnClients }) =>
    random.fork(`${kind}/${isOnClients}/on`).chance(CHANCES.kindEnabled),
  );
  const enabled = on.length > 0 ? on : [random.fork("only").pick(possible)];
  const crashes = possible.filter(({ kind }) => kind === "kill" || kind === "power-loss");
  if (crashes.length > 0 && random.fork("burst/on").chance(CHANCES.crashBurst))
    return drawBurst(random.fork("burst"), stage, crashes, busyUntilUs);
  const outage = drawOutage(random.fork("outage"), stage, enabled, busyUntilUs);
  const steps = drawSequence(random.fork("sequence"), stage, enabled, outage?.atUs ?? busyUntilUs);
  return outage === null ? steps : [...steps, outage];
}

/**
 * For some seeds, draws faults of one kind of permanent damage for each of up to `harmedMax` hosts, with the crashes
 * that expose the damage.
 */
export function drawPermanentDamage(random: Random, given: Stage): Fault[] {
  const draws = random.fork("lasting-harm");
  if (!draws.chance(CHANCES.lastingHarm)) return [];
  const sequences = drawDamageOrder(random, given).flatMap((damaged) => {
    const stage = { ...given, damaged, isMesh: false, intensityPerMille: DAMAGE_INTENSITY_PER_MILLE };
    const damaging = candidatesOf(stage).filter(({ kind }) => isLasting(kind));
    return damaging.length === 0
      ? []
      : [drawSequence(draws.fork(damaged), stage, [draws.pick(damaging)], stage.busyUntilUs)];
  });
  return sequences.slice(0, given.harmedMax ?? 0).flat();
}

/**
 * Returns the hosts in the order in which they are chosen for permanent damage. All patterns must use this order, or
 * their faults would together exceed the fault budget and be refused.
 */
function drawDamageOrder(random: Random, { nodes, clients, clientKinds = [] }: Stage): string[] {
  const draws = random.fork("harmed");
  const hosts = [...nodes, ...(clientKinds.some(isLasting) ? clients : [])];
  return [...new Set([draws.pick(hosts), ...draws.shuffle(hosts)])];
}

/** Draws 10 to 20 brief crashes, spread over the time until `untilUs`. */
function drawBurst(random: Random, stage: FittedStage, crashes: readonly Candidate[], untilUs: number): Fault[] {
  const { kind, hosts } = random.pick(crashes);
  const { startUs } = stage;
  const count = random.between(BURST_CRASHES.min, BURST_CRASHES.max);
  const slotUs = Math.floor(((untilUs - startUs) * 9) / 10 / count);
  return Array.from({ length: count }, (_, i) => {
    const step = { kind, host: random.pick(hosts), forUs: random.logarithmic(1_000, Math.max(1_000, slotUs >> 2)) };
    const window = { atUs: startUs + i * slotUs + random.below((slotUs >> 1) + 1), untilUs };
    return placed(random, stage, step, drawStart(random, { ...stage, isAtPoints: true }, step, window));
  });
}

/**
 * Draws an outage that outlasts a timeout which is too long for the normal sequence of faults, so that clients give up
 * and leases expire. Returns null if the plan gets none.
 */
function drawOutage(
  random: Random,
  stage: FittedStage,
  enabled: readonly Candidate[],
  busyUntilUs: number,
): Fault | null {
  const { startUs, endUs } = stage;
  const isLong = (us: number): boolean => us * 6 > busyUntilUs - startUs && us * 1.2 <= endUs - startUs;
  const timeouts = timeoutsOf(stage.profile.hosts).filter(isLong);
  const silencing = enabled.filter(({ kind }) => SILENCING.includes(kind));
  if (timeouts.length === 0 || silencing.length === 0 || !random.chance(CHANCES.longOutage)) return null;
  const timeoutUs = random.chance(CHANCES.longestTimeout) ? timeouts.at(-1)! : random.pick(timeouts);
  const forUs = Math.min(exceeding(random, timeoutUs, OUTAGE_EXCESS_PER_MILLE), endUs - startUs - 1);
  const atUs = random.between(startUs, Math.min(busyUntilUs, endUs - forUs) - 1);
  const { kind, hosts } = random.pick(silencing);
  return placed(random, stage, { kind, host: random.pick(hosts), forUs }, { atUs });
}

/**
 * Draws a partition, pause or kill that keeps one host away for much of a long run. It starts while the programs still
 * have work.
 */
export function longAbsence(random: Random, stage: Stage): Fault[] {
  const candidates = candidatesOf(stage).filter(({ kind }) => ["partition", "pause", "kill"].includes(kind));
  if (candidates.length === 0) return [];
  const { kind, hosts } = random.pick(candidates);
  const { atUs, forUs } = lasting(random, stage);
  const host = random.pick(hosts);
  const time = { atUs: Math.min(atUs, (stage.startUs + stage.busyUntilUs) >> 1), forUs };
  return [kind === "partition" ? offline(host, time)[0]! : ({ kind, hosts: [host], ...time } as Fault)];
}

/**
 * Draws a few additional faults of the kinds that the user has explicitly listed in the test's `faults`. Each of these
 * kinds would otherwise be rare among all allowed kinds. If one kind is listed, four plans in five get it. If several
 * are, each plan gets some of them.
 */
export function drawFavoured(random: Random, given: Stage): Fault[] {
  const stage = { ...given, isMesh: isMesh(given), intensityPerMille: FAVOURED_INTENSITY_PER_MILLE };
  const possible = candidatesOf(stage).filter(
    ({ kind }) => given.favouredKinds?.includes(kind) && (KINDS[kind].isPossible?.(stage) ?? true),
  );
  const kinds = [...new Set(possible.map(({ kind }) => kind))];
  const perMillion = Math.floor((2 * CHANCES.favouredKind) / (kinds.length + 1));
  return kinds.flatMap((kind) => {
    const draws = random.fork(kind);
    const candidates = possible.filter((each) => each.kind === kind);
    return draws.chance(perMillion) ? drawSequence(draws, stage, candidates, stage.busyUntilUs) : [];
  });
}

function drawSequence(random: Random, stage: FittedStage, enabled: readonly Candidate[], untilUs: number): Fault[] {
  const { startUs } = stage;
  const spanUs = Math.floor(((untilUs - startUs) * 9) / 10);
  const wanted = Math.ceil((random.logarithmic(STEPS.min, STEPS.max) * (stage.intensityPerMille ?? 1_000)) / 1_000);
  const steps: Step[] = [];
  let faultyUs = 0;
  const roomUs = Math.floor((spanUs * FAULTY_PER_MILLE) / 1_000);
  while (steps.length < Math.min(wanted, STEPS_MAX) && faultyUs + SHORTEST_US <= roomUs) {
    const { kind, hosts } = pickByFrequency(random, enabled);
    const host = random.pick(hosts);
    const longestUs = Math.max(SHORTEST_US, Math.min(roomUs - faultyUs, Math.floor(roomUs / 2)));
    steps.push({ kind, host, forUs: drawForUs(random, stage, { kind, host, forUs: longestUs }) });
    faultyUs += steps.at(-1)!.forUs;
  }
  // Divide the fault-free time at random positions, one for each step, to get the gaps between the faults.
  const cuts = steps.map(() => random.below(spanUs - faultyUs + 1)).sort((x, y) => x - y);
  let earlierUs = startUs;
  return random.shuffle(steps).flatMap((step, i) => {
    const atUs = earlierUs + cuts[i]!;
    earlierUs += step.forUs;
    return withSecond(random.fork(String(i)), stage, step, { atUs, untilUs });
  });
}

/** Picks a candidate at random, weighted by the frequency of its fault kind in swarm plans. */
function pickByFrequency(random: Random, candidates: readonly Candidate[]): Candidate {
  const weightOf = ({ kind }: Candidate): number => Math.max(1, KINDS[kind].frequency.perMille);
  let left = random.below(candidates.reduce((sum, candidate) => sum + weightOf(candidate), 0));
  return candidates.find((candidate) => (left -= weightOf(candidate)) < 0)!; // The weights exceed `left`.
}

/** Draws the duration of a fault. The `forUs` of the given step is the upper limit. */
function drawForUs(random: Random, stage: FittedStage, { kind, host, forUs: longestUs }: Step): number {
  const timeouts = timeoutsOf(stage.profile.hosts).filter((us) => us < longestUs);
  if (SILENCING.includes(kind) && timeouts.length > 0 && random.chance(CHANCES.outlastsTimeout))
    return Math.min(longestUs, exceeding(random, random.pick(timeouts), EXCESS_PER_MILLE));
  const gapUs = SILENCING.includes(kind) ? 0 : (trafficGapUs(stage, kind, host) ?? 0);
  return random.logarithmic(Math.min(longestUs, Math.max(SHORTEST_US, gapUs * AFFECTED_MIN)), longestUs);
}

function exceeding(random: Random, us: number, excess: { readonly min: number; readonly max: number }): number {
  return Math.ceil((us * random.logarithmic(excess.min, excess.max)) / 1_000);
}

type Window = { readonly atUs: number; readonly untilUs: number };

/**
 * Returns the step's fault, and sometimes a second fault on the same host. A disk fault whose effect is visible only
 * after a crash always gets that crash as its second fault.
 */
function withSecond(random: Random, stage: FittedStage, step: Step, window: Window): Fault[] {
  const { kind, host, forUs } = step;
  if (kind === "partition" && canAffect(stage, "reset", host) && random.fork("offline").chance(CHANCES.offline))
    return offline(host, { atUs: window.atUs, forUs });
  const { pairs = [], shownBy } = KINDS[kind];
  const paired = pairs.map(([second]) => second).filter((second) => canAffect(stage, second, host));
  const seconds =
    shownBy !== undefined ? crashesOf(stage, kind, host) : random.chance(CHANCES.secondFault) ? paired : [];
  if (seconds.length === 0) return [placed(random, stage, step, drawStart(random, stage, step, window))];
  const atUs = window.atUs + random.below(forUs);
  const second = { kind: random.pick(seconds), host, forUs: random.logarithmic(1_000, Math.max(1_000, forUs)) };
  const hasSyncs = profileOf(stage, host).points.some(({ on, name }) => on === "disk" && name === "sync");
  const when = { on: "disk", name: "sync", target: host, count: 1, afterUs: window.atUs } as const;
  // Extend a disk fault, so that the host reboots while its disk is still faulty.
  const first = familyOf(kind) === "disk" ? { ...step, forUs: forUs + second.forUs + SHORTEST_US } : step;
  const fixed = { ...stage, isMesh: false, clientTargets: [] };
  return [
    placed(random, fixed, first, { atUs: window.atUs }),
    placed(random, fixed, second, shownBy === "crash-in-sync" && hasSyncs ? { when } : { atUs }),
  ];
}

type Start = { readonly atUs: number } | { readonly when: When };

/**
 * Draws the start of a fault: a trigger point that the host or one of its peers is likely to reach before the work
 * ends, or else a fixed time.
 */
function drawStart(random: Random, stage: FittedStage, { kind, host }: Step, { atUs, untilUs }: Window): Start {
  const family = familyOf(kind);
  const needsPoint = family === "network" || family === "disk" || stage.isAtPoints === true;
  const perMillion = needsPoint ? CHANCES.trafficTrigger : family === "process" ? CHANCES.processTrigger : 0;
  if (!random.chance(perMillion)) return { atUs };
  const peers = profileOf(stage, host).peers.filter((peer) => stage.nodes.includes(peer));
  const target =
    family !== "disk" && peers.length > 0 && random.chance(CHANCES.peerTrigger) ? random.pick(peers) : host;
  const isFit = (point: ProfiledPoint): boolean =>
    point.gapUs * 3 <= untilUs - atUs &&
    (family === "disk" ? isWrite(point) : family !== "network" || point.on === "message");
  const points = profileOf(stage, target).points.filter(isFit);
  if (points.length === 0) return { atUs };
  // Each type of trigger point (message, disk, and so on) has the same chance, however many names it has.
  const sort = random.pick([...new Set(points.map(({ on }) => on))]);
  const { on, name, gapUs } = random.pick(points.filter((point) => point.on === sort));
  // Trigger points occur in bursts, such as the messages of one exchange. A count above 1 fires in the middle of a
  // burst.
  const count = random.logarithmic(1, Math.max(1, Math.min(4, Math.floor((untilUs - atUs) / gapUs / 8))));
  // Monitors expect the records of one event to be complete, so only disk and message triggers interrupt an event.
  // `delayUs: 0` defers the fault until after the event.
  const delay = on === "disk" || on === "message" ? {} : { delayUs: 0 };
  const isAnyNode = stage.isMesh && stage.nodes.includes(target);
  return { when: { on, name, ...(isAnyNode ? {} : { target }), count, afterUs: atUs, ...delay } };
}

/**
 * Turns a step into a complete fault, by drawing its targets and other fields. In a fully connected cluster, the fault
 * kind may choose its own targets, such as the leader or a minority.
 */
function placed(random: Random, stage: FittedStage, { kind, host, forUs }: Step, start: Start): Fault {
  const drawn = drawFault(kind, random, stage, { ...start, forUs });
  if (drawn.groups !== undefined) return drawn;
  const isNode = stage.nodes.includes(host);
  const isFree = isNode && sparedHostsOf(stage.spared).length === 0 && harmOf(drawn) === "passing";
  if (stage.isMesh && isFree && familyOf(kind) !== "disk") return drawn;
  const hasNodePeers = isNode && profileOf(stage, host).peers.some((peer) => stage.nodes.includes(peer));
  const roles = isNode || harmOf(drawn) !== "passing" || familyOf(kind) === "disk" ? [] : (stage.clientTargets ?? []);
  const target = roles.length > 0 && random.chance(CHANCES.clientRole) ? random.pick(roles) : host;
  const fault = hasNodePeers && random.chance(CHANCES.keepsClients) ? onHost(drawn, host) : onHostAlone(drawn, target);
  const gapUs = trafficGapUs(stage, kind, host);
  if (gapUs === null || !("perMillion" in fault) || fault.perMillion === undefined) return fault;
  const neededPerMillion = Math.ceil((AFFECTED_MIN * gapUs * 1_000_000) / forUs);
  const highest = familyOf(kind) === "disk" ? 1_000_000 : NETWORK_PER_MILLION_MAX;
  return { ...fault, perMillion: Math.max(fault.perMillion, Math.min(highest, neededPerMillion)) };
}
