/**
 * Draws fault conditions (`faults.conditions`): adverse situations, such as slow storage, that a plan with `timing:
 * "auto"` gets in addition to its sequence of faults, because that sequence is unlikely to produce them. A condition
 * uses only fault kinds that the scenario allows. See docs/simulation/nemesis.md.
 */
import type { Random } from "../../../sim/random.ts";
import { CHANCES } from "./chances.ts";
import { canAffect, isAllowed, offline, profileOf } from "./hosts.ts";
import type { FaultKind } from "../../kinds/registry.ts";
import type { Fault } from "../../plan.ts";
import { type Profile, timeoutsOf } from "./profile.ts";
import type { Draw, Stage } from "../stage.ts";

export const CONDITIONS = [
  "slow-storage",
  "refused-connections",
  "periodic-work",
  "between-commands",
  "paused-role",
  "missed-bulk",
  "silent-connections",
  "slow-resets",
  "quiet-period",
  "late-messages",
  "minority-failover",
] as const;

export type Condition = (typeof CONDITIONS)[number];

export type Conditioning = {
  readonly conditions?: readonly Condition[];
  /** True if the chaos phase was extended to include a rare timer or a long outage. */
  readonly isExtended?: boolean;
  /** The times at which the workload invokes hundreds of operations at once, in ascending order. */
  readonly bulksUs?: readonly number[];
  /** Whether a minority of the nodes stays down after healing. */
  readonly keepsMinorityDown?: boolean;
  /** A long period in which the workload invokes no operation. */
  readonly quiet?: { readonly fromUs: number; readonly untilUs: number } | undefined;
};
type Learned = Conditioning & { readonly profile?: Profile };

export const LONG_RUN_TIMES = { min: 3, max: 6 } as const;
const LONG_RUN_US_MAX = 600_000_000;
/** Range of the latency of slow storage: from a local disk under load to a failing network volume. */
const STORAGE_US = { min: 2_000, max: 500_000 };
/** Duration of a long-lasting fault, in thousandths of the chaos phase. */
const LASTING_PER_MILLE = { min: 250, max: 800 };
/**
 * Maximum duration of an outage. A client may back off for as long as the outage has lasted, and must still meet a
 * deadline of 120 s.
 */
export const OUTAGE_US_MAX = 40_000_000;
/**
 * How long before a periodic timer is due an outage starts. The duration of start-up, and so the timer's phase, varies
 * by this much between runs.
 */
const LEAD_US = { min: 100_000, max: 2_000_000 };
/** How long an outage continues after periodic work was due, so that the retries of that work fail too. */
const TAIL_US = { min: 200_000, max: 10_000_000 };
const PERIODIC_FAULTS_MAX = 4;
/**
 * Number of faults per plan that wait for a command. Many commands occur only after a failover or a restart, so most of
 * these faults never fire.
 */
const COMMAND_FAULTS = { min: 3, max: 10 };
/**
 * Delay of a late reply, in thousandths of the client's timeout. The reply misses that timeout, but arrives before the
 * next one.
 */
const LATE_PER_MILLE = { min: 1_050, max: 1_600 };
const ROLE_PAUSES = { min: 3, max: 8 };
const RESETS = { min: 2, max: 6 };
/** Range of the delay of a slow link, when the delay is not derived from a learned timeout. */
const SLOW_US = { min: 20_000, max: 500_000 };
/** Number of one-way trips that a connection handshake is assumed to take. */
const TRIPS = { min: 3, max: 8 };
const QUIET_FAULTS = { min: 2, max: 3 };
const BRIEF_US = { min: 10_000, max: 2_000_000 };

/** The draw function of each fault condition, except "late-messages" and "minority-failover", which are in late.ts. */
export const CONDITION_DRAWS: { readonly [name in Condition]?: Draw } = {
  "slow-storage": slowStorage,
  "refused-connections": refusedConnections,
  "periodic-work": (random, stage) => aimAtPeriods(random, stage, 0),
  "between-commands": betweenCommands,
  "paused-role": pausedRole,
  "missed-bulk": missedBulk,
  "silent-connections": silentConnections,
  "slow-resets": slowResets,
  "quiet-period": quietPeriod,
};

/** True if the seed adds the named fault condition to the plan. */
export function isConditionOn(random: Random, name: Condition, isInStorm: boolean): boolean {
  if (isInStorm && !random.fork("storm").chance(CHANCES.conditionsInStorm)) return false;
  return random.fork(`${name}/on`).chance(CHANCES.conditions[name]);
}

/**
 * Draws the faults for which the chaos phase was extended: outages around a rare timer, or else a long period of
 * refused connections.
 */
export function drawExtended(random: Random, stage: Stage): Fault[] {
  const aimed = aimAtPeriods(random.fork("extended"), stage, stage.endUs - 2 * TAIL_US.max);
  const draw = (name: Condition): readonly Fault[] =>
    stage.conditions?.includes(name) ? CONDITION_DRAWS[name]!(random.fork(name), stage) : [];
  const refusals = aimed.length > 0 ? [] : draw("refused-connections");
  return refusals.length === 0 ? aimed : [...refusals, ...draw("silent-connections")];
}

/**
 * Returns the possible lengths of an extended chaos phase. Each includes the first expiry of a rare timer, or a long
 * outage, and is at most the profile's `chaosUsMax`.
 */
export function extensionsUs(usualUs: number, { profile, conditions = [] }: Learned): number[] {
  const hosts = Object.values(profile?.hosts ?? {});
  const periods = conditions.includes("periodic-work") ? hosts.flatMap((host) => host.periods ?? []) : [];
  const hasConnections = hosts.some((host) => host.hasConnections);
  return [
    ...new Set(periods.map(({ firstUs }) => firstUs + TAIL_US.max)),
    ...(conditions.includes("refused-connections") && hasConnections ? [OUTAGE_US_MAX + TAIL_US.max] : []),
  ].filter((us) => us > usualUs + TAIL_US.max && us <= (profile?.chaosUsMax ?? 0));
}

/**
 * Returns the length of the chaos phase of a long run, or null if the run cannot afford twice the usual length. Long
 * runs aim to outlast grace periods that a program checks against its clock without a timer. The profile does not show
 * those, so `times` is a guess.
 */
export function longRunUs(usualUs: number, times: number, { profile }: Learned): number | null {
  const chaosUs = Math.min(usualUs * times, profile?.chaosUsMax ?? LONG_RUN_US_MAX, LONG_RUN_US_MAX);
  return chaosUs >= 2 * usualUs ? chaosUs : null;
}

function hostsWhere({ nodes, clients }: Stage, isFit: (host: string) => boolean): string[] {
  return [...nodes, ...clients].filter(isFit);
}

export function lasting(random: Random, { startUs, endUs }: Stage): { readonly atUs: number; readonly forUs: number } {
  const shareUs = Math.ceil(((endUs - startUs) * random.between(LASTING_PER_MILLE.min, LASTING_PER_MILLE.max)) / 1_000);
  const forUs = Math.min(shareUs, OUTAGE_US_MAX);
  return { atUs: startUs + random.below(endUs - startUs - forUs + 1), forUs };
}

function slowStorage(random: Random, stage: Stage): Fault[] {
  const hasDisk = (host: string): boolean => profileOf(stage, host).hasDisk === true;
  const hosts = hostsWhere(stage, (host) => isAllowed(stage, "disk-slow", host) && hasDisk(host));
  if (hosts.length === 0) return [];
  const minUs = random.logarithmic(STORAGE_US.min, STORAGE_US.max);
  return [
    {
      kind: "disk-slow",
      hosts: random.pick([hosts, [random.pick(hosts)]]),
      factor: 2,
      minUs,
      ...lasting(random, stage),
    },
  ];
}

/**
 * True if connections to the host may be refused. That needs both `reset` and `partition` to be allowed: a system that
 * tolerates both is expected to reconnect after an outage.
 */
function mayRefuse(stage: Stage, host: string): boolean {
  return canAffect(stage, "reset", host) && canAffect(stage, "partition", host);
}

function refusedConnections(random: Random, stage: Stage): Fault[] {
  const hosts = hostsWhere(stage, (host) => mayRefuse(stage, host));
  return hosts.length === 0
    ? []
    : [{ kind: "reset", refuses: true, hosts: [random.pick(hosts)], ...lasting(random, stage) }];
}

function silentConnections(random: Random, stage: Stage): Fault[] {
  const hosts = hostsWhere(stage, (host) => canAffect(stage, "blackhole", host));
  if (hosts.length === 0) return [];
  const { atUs } = lasting(random, stage);
  const which = random.pick([{}, { pick: random.below(1_000) }]);
  return [{ kind: "blackhole", isSilent: true, hosts: [random.pick(hosts)], ...which, atUs, forUs: BRIEF_US.max }];
}

/**
 * Draws repeated resets of a host's connections while its links are slow. A new connection then takes about as long as
 * a timeout, so it may be ready just after its caller has given up.
 */
function slowResets(random: Random, stage: Stage): Fault[] {
  const hosts = hostsWhere(stage, (host) => canAffect(stage, "reset", host) && canAffect(stage, "delay", host));
  if (hosts.length === 0) return [];
  const host = random.pick(hosts);
  const time = lasting(random, stage);
  const timeouts = timeoutsOf(stage.profile.hosts).filter((us) => 2 * us <= time.forUs);
  const fitted = timeouts.map((us) => Math.ceil(us / random.between(TRIPS.min, TRIPS.max)));
  const meanUs = random.pick([
    random.logarithmic(SLOW_US.min, SLOW_US.max),
    ...fitted.filter((us) => us >= SLOW_US.min),
  ]);
  const resets = inSlots(random, time, random.between(RESETS.min, RESETS.max));
  return [
    { kind: "delay", shape: "constant", meanUs, hosts: [host], ...time },
    ...resets.map((atUs): Fault => ({ kind: "reset", hosts: [host], atUs, forUs: BRIEF_US.min })),
  ];
}

/**
 * Draws several resets or kills of one host while the workload is idle, so that each recovery starts from the state
 * that the previous recovery left.
 */
function quietPeriod(random: Random, stage: Stage): Fault[] {
  const kindsOf = (host: string) => (["reset", "kill"] as const).filter((kind) => canAffect(stage, kind, host));
  const hosts = hostsWhere(stage, (host) => kindsOf(host).length > 0);
  if (stage.quiet === undefined || stage.bulksUs?.length || hosts.length === 0) return [];
  const { fromUs, untilUs } = stage.quiet;
  const host = random.pick(hosts);
  const kind = random.pick([kindsOf(host)[0]!, ...kindsOf(host)]);
  // Operations take time to complete, so the idle period begins later than planned.
  const atUs = fromUs + Math.ceil((untilUs - fromUs) / 8);
  const timesUs = inSlots(random, { atUs, forUs: untilUs - atUs }, random.between(QUIET_FAULTS.min, QUIET_FAULTS.max));
  return timesUs.map((each) => ({ kind, hosts: [host], atUs: each, forUs: BRIEF_US.min }));
}

/**
 * Divides a time span into `count` equal slots, and returns a random time in the first quarter of each. The rest of a
 * slot is left for recovery.
 */
function inSlots(random: Random, { atUs, forUs }: ReturnType<typeof lasting>, count: number): number[] {
  const slotUs = Math.floor(forUs / count);
  return Array.from({ length: count }, (_, i) => atUs + i * slotUs + random.below(1 + Math.floor(slotUs / 4)));
}

/**
 * Draws outages that each begin just before a periodic timer is due. Timers that first expire before `fromUs` are
 * ignored.
 */
function aimAtPeriods(random: Random, stage: Stage, fromUs: number): Fault[] {
  const due = hostsWhere(stage, () => true).flatMap((host) =>
    (profileOf(stage, host).periods ?? []).flatMap(({ firstUs, periodUs }) => {
      const first = Math.max(0, Math.ceil((stage.startUs - firstUs) / periodUs));
      const last = Math.floor((stage.endUs - TAIL_US.min - firstUs) / periodUs);
      return first > last || firstUs < fromUs
        ? []
        : [{ host, periodUs, dueUs: firstUs + random.between(first, last) * periodUs }];
    }),
  );
  // Prefer long periods. Timers with short periods coincide with other faults anyway.
  const longest = random.shuffle(due).sort((x, y) => y.periodUs - x.periodUs);
  return longest.slice(0, random.between(1, PERIODIC_FAULTS_MAX)).flatMap(({ host, dueUs }): Fault[] => {
    const atUs = Math.max(stage.startUs, dueUs - random.between(LEAD_US.min, LEAD_US.max));
    const time = { atUs, forUs: Math.max(0, dueUs - atUs) + random.logarithmic(TAIL_US.min, TAIL_US.max) };
    const peers = profileOf(stage, host).peers.filter((peer) => canAffect(stage, "kill", peer));
    const when = { on: "message", name: "stream", target: host, count: 1, afterUs: dueUs } as const;
    const choices: Fault[] = [];
    if (mayRefuse(stage, host)) choices.push({ kind: "reset", refuses: true, hosts: [host], ...time });
    if (canAffect(stage, "reset", host)) choices.push({ kind: "reset", hosts: [host], when, forUs: BRIEF_US.min });
    if (canAffect(stage, "partition", host)) choices.push(offline(host, time)[0]!);
    if (peers.length > 0) choices.push({ kind: "kill", hosts: [random.pick(peers)], ...time });
    return choices.length === 0 ? [] : [random.pick(choices)];
  });
}

/**
 * The fault kinds injected between two commands of a client. They make the second command get lost, use a new
 * connection, or arrive late.
 */
const INTERRUPTIONS = ["kill", "power-loss", "reset", "hold"] as const satisfies readonly FaultKind[];

/**
 * Draws faults that are triggered between two commands of a client. Each pair of commands has the same chance, however
 * seldom it occurs.
 */
function betweenCommands(random: Random, stage: Stage): Fault[] {
  const kindsOf = (host: string) => INTERRUPTIONS.filter((kind) => canAffect(stage, kind, host));
  const commandsOf = (host: string): readonly string[] => profileOf(stage, host).commands ?? [];
  const hosts = hostsWhere(stage, (host) => commandsOf(host).length > 0 && kindsOf(host).length > 0);
  if (hosts.length === 0) return [];
  const spanUs = stage.endUs - stage.startUs;
  const timeouts = timeoutsOf(stage.profile.hosts).filter((us) => us * 6 <= spanUs);
  const kind = random.pick(kindsOf(random.pick(hosts)));
  const fitting = hosts.filter((host) => kindsOf(host).includes(kind));
  const late = kind === "hold" ? fitting.flatMap((host) => lateReply(random.fork(host), stage, host)) : [];
  const brief = Array.from({ length: random.between(COMMAND_FAULTS.min, COMMAND_FAULTS.max) }, () => {
    const host = random.pick(fitting);
    // Any client may be the one that takes a lock or a job, so the trigger watches all clients if possible.
    const target =
      stage.clients.every((client) => fitting.includes(client)) && stage.clients.includes(host) ? "clients" : host;
    const afterUs = stage.startUs + random.below(Math.ceil((spanUs * LASTING_PER_MILLE.max) / 1_000));
    const when = { on: "command", name: random.pick(commandsOf(host)), target, count: 1, afterUs } as const;
    const longestUs = kind === "hold" ? 2 * random.pick([BRIEF_US.max, ...timeouts]) : BRIEF_US.max;
    const forUs = random.logarithmic(BRIEF_US.min, Math.max(BRIEF_US.min, Math.min(longestUs, spanUs >> 3)));
    return { kind, hosts: ["trigger"], when, forUs };
  });
  return [...brief, ...late];
}

/**
 * Draws a hold that makes a reply arrive just after the client's timeout, when the next command may be waiting for its
 * own reply. A reset comes first, because many commands occur only on a new connection.
 */
function lateReply(random: Random, stage: Stage, host: string): Fault[] {
  const { commands = [], timeoutsUs } = profileOf(stage, host);
  const { startUs, endUs } = stage;
  const longest = timeoutsUs.filter((us) => 2 * us <= endUs - startUs).sort((x, y) => y - x);
  if (longest.length === 0) return [];
  const forUs = Math.ceil(
    (random.pick(longest.slice(0, 2)) * random.between(LATE_PER_MILLE.min, LATE_PER_MILLE.max)) / 1_000,
  );
  const atUs = startUs + random.below(Math.ceil((endUs - startUs - forUs) / 2));
  const when = { on: "command", name: random.pick(commands), target: host, count: 1, afterUs: atUs } as const;
  const hold: Fault = { kind: "hold", hosts: ["trigger"], when, forUs };
  return canAffect(stage, "reset", host) ? [{ kind: "reset", hosts: [host], atUs, forUs: BRIEF_US.min }, hold] : [hold];
}

/**
 * Draws repeated pauses of the host that has a role, such as a leader or a lock holder. Many last long enough for that
 * host to be replaced.
 */
function pausedRole(random: Random, stage: Stage): Fault[] {
  const { clientTargets = [], clients, nodes, startUs, endUs } = stage;
  const hostsOf = (target: string): readonly string[] => (clientTargets.includes(target) ? clients : nodes);
  const targets = stage.targets.filter((target) => hostsOf(target).some((host) => canAffect(stage, "pause", host)));
  if (targets.length === 0) return [];
  const count = random.between(ROLE_PAUSES.min, ROLE_PAUSES.max);
  const slotUs = Math.ceil((endUs - startUs) / count);
  return Array.from({ length: count }, (_, i) => {
    const forUs = random.between(Math.ceil(slotUs / 8), Math.ceil(slotUs / 2));
    return { kind: "pause", hosts: [random.pick(targets)], atUs: startUs + i * slotUs + random.below(forUs), forUs };
  });
}

/**
 * Draws faults that take a client offline during a bulk of operations, so that it must later receive or send the whole
 * bulk at once.
 */
function missedBulk(random: Random, stage: Stage): Fault[] {
  const { bulksUs = [], nodes, clients, startUs, endUs } = stage;
  const hosts = (clients.length > 0 ? clients : nodes).filter((host) => canAffect(stage, "partition", host));
  return random.shuffle(hosts).flatMap((host, i) => {
    // Bulks are assigned from last to first, so that the host which misses a bulk has seen the earlier ones.
    const dueUs = bulksUs.at(-1 - i);
    if (dueUs === undefined || i === hosts.length - 1) return [];
    const atUs = Math.max(startUs, dueUs - Math.ceil((endUs - startUs) / 20));
    const forUs = Math.max(1, Math.min(OUTAGE_US_MAX, Math.ceil((endUs - startUs) / 3), endUs - atUs));
    return offline(host, { atUs, forUs }).filter(({ kind }) => canAffect(stage, kind, host));
  });
}
