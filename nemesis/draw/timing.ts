/** Fits the swarm to a program with a declared time scale, so that faults outlast its timeouts and expiry times. */
import type { Random } from "../../sim/random.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import type { Stage } from "./stage.ts";

/** The time scale of the programs, as a scenario declares it instead of `timing: "auto"`. */
export type Timing = {
  /** Timeouts and expiry times of the programs. Those that fit into the chaos phase are outlasted. */
  readonly timeoutsUs: readonly number[];
  /** The hosts that have these timeouts. Default: all nodes. */
  readonly hosts?: readonly string[];
  /** No fault is planned before this time, when the system has started. */
  readonly startUs?: number;
  /** Adds brief kills while one of `hosts` is at work, and late replies of another node. For mostly idle programs. */
  readonly interruptsWork?: boolean;
  /**
   * Most plans get a `kill`, `stop` or `power-loss` that outlasts one of `timeoutsUs`, on a node outside `hosts` if
   * there is one.
   */
  readonly hasLongOutages?: boolean;
};

const STRETCHED: readonly FaultKind[] = ["pause", "partition"];
const SHORTEST_US = 10_000;
const OUTLASTING_COUNT = { min: 2, max: 4 };
const EXCESS_PER_MILLE = { min: 1_050, max: 1_500 };
/** A program is stopped at one of the next few responses or requests that it receives, in the middle of its work. */
const MESSAGES_MAX = 8;

const OUTAGES: readonly FaultKind[] = ["kill", "stop", "power-loss"];
const OUTAGE_PER_MILLION = 700_000;

const KILLS_MAX = 3;
/** About what a program receives during a few overlapping requests. */
const BUSY_MESSAGES_MAX = 24;
const DOWN_US = { min: 10_000, max: 1_000_000 };
/** Few enough that the other requests finish while one waits. */
const LATE_PER_MILLION = 150_000;
const LATE_US = { min: 50_000, max: 500_000 };

/**
 * Faults at random times rarely come between two steps of one request. These kills wait for a message to a program, and
 * in most plans some replies of the other nodes are late for a long part of the phase.
 */
export function interruptedWork(random: Random, { timing, kinds, nodes, points, startUs, endUs }: Stage): Fault[] {
  const halfUs = Math.max(1, Math.floor((endUs - startUs) / 2));
  const programs = timing?.hosts ?? nodes;
  const canKill = kinds.includes("kill") && points.message.length > 0;
  const faults = Array.from({ length: canKill ? random.between(1, KILLS_MAX) : 0 }, (): Fault => {
    const target = random.pick(programs);
    const name = random.pick(points.message);
    const count = random.between(1, BUSY_MESSAGES_MAX);
    const afterUs = startUs + random.below(halfUs);
    const forUs = random.logarithmic(DOWN_US.min, DOWN_US.max);
    return { kind: "kill", hosts: [target], when: { on: "message", name, target, count, afterUs }, forUs };
  });
  const servers = nodes.filter((node) => !programs.includes(node));
  if (!kinds.includes("reorder") || servers.length === 0 || !random.chance(700_000)) return faults;
  const late = { perMillion: LATE_PER_MILLION, delayUsMax: random.logarithmic(LATE_US.min, LATE_US.max) };
  const time = { atUs: startUs + random.below(Math.ceil(halfUs / 2)), forUs: halfUs };
  return [...faults, { kind: "reorder", hosts: [random.pick(servers)], direction: "out", ...late, ...time }];
}

/** Spreads the durations of pauses and partitions over all magnitudes, and adds some that outlast a timeout. */
export function withTimeouts(random: Random, faults: readonly Fault[], timing: Timing, stage: Stage): Fault[] {
  const spanUs = stage.endUs - stage.startUs;
  const longestUs = Math.max(SHORTEST_US, Math.floor(spanUs / 3));
  const durations = random.fork("durations");
  const stretched = faults.map((fault) =>
    STRETCHED.includes(fault.kind) ? { ...fault, forUs: durations.logarithmic(SHORTEST_US, longestUs) } : fault,
  );
  const allowed = STRETCHED.filter((kind) => stage.kinds.includes(kind));
  const fitting = fittingTimeouts(timing, spanUs);
  if (allowed.length === 0 || fitting.length === 0) return stretched;
  const outlasting = Array.from({ length: random.between(OUTLASTING_COUNT.min, OUTLASTING_COUNT.max) }, (): Fault => {
    const forUs = drawOutlastingUs(random, fitting);
    const atUs = stage.startUs + random.below(spanUs - forUs);
    const target = random.pick(timing.hosts ?? stage.nodes);
    const { message } = stage.points;
    const count = random.between(1, MESSAGES_MAX);
    const time =
      message.length === 0
        ? { atUs, forUs }
        : { when: { on: "message", name: random.pick(message), target, count, afterUs: atUs } as const, forUs };
    const isPause = allowed.includes("pause") && (allowed.length === 1 || random.chance(700_000));
    if (isPause) return { kind: "pause", hosts: [target], ...time };
    return { kind: "partition", shape: "isolate", hosts: [target], cutClients: stage.nodes.length === 1, ...time };
  });
  return [...stretched, ...outlasting];
}

/** Clients retry for a while and then give up, or stop reconnecting. Only an outage that outlasts them shows that. */
export function longOutage(random: Random, stage: Stage): Fault[] {
  const { timing = { timeoutsUs: [] } } = stage;
  const spanUs = stage.endUs - stage.startUs;
  const allowed = OUTAGES.filter((kind) => stage.kinds.includes(kind));
  const fitting = fittingTimeouts(timing, spanUs);
  if (allowed.length === 0 || fitting.length === 0) return [];
  if (!random.chance(OUTAGE_PER_MILLION)) return [];
  const servers = stage.nodes.filter((node) => timing.hosts?.includes(node) === false);
  const hosts = [random.pick(servers.length > 0 ? servers : stage.nodes)];
  const forUs = drawOutlastingUs(random, fitting);
  return [{ kind: random.pick(allowed), hosts, atUs: stage.startUs + random.below(spanUs - forUs), forUs } as Fault];
}

/** The longest first. */
function fittingTimeouts({ timeoutsUs }: Timing, spanUs: number): number[] {
  return timeoutsUs.filter((us) => us * 2 <= spanUs).sort((x, y) => y - x);
}

function drawOutlastingUs(random: Random, fitting: readonly number[]): number {
  // The phase is this long because of the longest timeout.
  const timeoutUs = random.chance(600_000) ? fitting[0]! : random.pick(fitting);
  return Math.ceil((timeoutUs * random.between(EXCESS_PER_MILLE.min, EXCESS_PER_MILLE.max)) / 1000);
}
