/**
 * Adapts swarm plans to the timeouts that a scenario declares, so that faults outlast the program's timeouts and expiry
 * times.
 */
import type { Random } from "../../sim/random.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import type { Stage } from "./stage.ts";

/** The time scale of the programs, as a scenario declares it instead of `timing: "auto"`. */
export type Timing = {
  /**
   * Timeouts and expiry times of the programs. Some faults are made to outlast the timeouts that fit into the chaos
   * phase.
   */
  readonly timeoutsUs: readonly number[];
  /** The hosts that have these timeouts. Default: all nodes. */
  readonly hosts?: readonly string[];
  /** The time by which the system has started. No fault is planned before this time. */
  readonly startUs?: number;
  /**
   * If true, plans also kill one of `hosts` briefly while it handles a request, and delay the replies of another node.
   * Use this for programs that are mostly idle.
   */
  readonly interruptsWork?: boolean;
  /**
   * If true, most plans get a `kill`, `stop` or `power-loss` that outlasts one of `timeoutsUs`. It targets a node
   * outside `hosts` if there is one.
   */
  readonly hasLongOutages?: boolean;
};

const STRETCHED: readonly FaultKind[] = ["pause", "partition"];
const SHORTEST_US = 10_000;
const OUTLASTING_COUNT = { min: 2, max: 4 };
const EXCESS_PER_MILLE = { min: 1_050, max: 1_500 };
/**
 * A pause or partition is triggered by one of the next this many messages that the program receives, so that it starts
 * in the middle of the program's work.
 */
const MESSAGES_MAX = 8;

const OUTAGES: readonly FaultKind[] = ["kill", "stop", "power-loss"];
const OUTAGE_PER_MILLION = 700_000;

const KILLS_MAX = 3;
/**
 * Maximum trigger count of a kill: about the number of messages that a program receives during a few overlapping
 * requests.
 */
const BUSY_MESSAGES_MAX = 24;
const DOWN_US = { min: 10_000, max: 1_000_000 };
/**
 * Share of a server's replies that are delayed. It is low enough that other requests finish while one request waits.
 */
const LATE_PER_MILLION = 150_000;
const LATE_US = { min: 50_000, max: 500_000 };

/**
 * Draws kills that are triggered by a message to a program, because a fault at a random time rarely falls between two
 * steps of one request. Most plans also delay some replies of another node for half of the chaos phase.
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

/**
 * Returns the faults with log-uniform durations for pauses and partitions, plus a few more pauses or partitions that
 * outlast a declared timeout.
 */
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

/**
 * Draws an outage of a node that outlasts a declared timeout. Only such an outage exposes clients that give up retrying
 * or stop reconnecting.
 */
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

/** Returns the declared timeouts that fit twice into `spanUs`, longest first. */
function fittingTimeouts({ timeoutsUs }: Timing, spanUs: number): number[] {
  return timeoutsUs.filter((us) => us * 2 <= spanUs).sort((x, y) => y - x);
}

function drawOutlastingUs(random: Random, fitting: readonly number[]): number {
  // Prefer the longest timeout, because the length of the chaos phase was chosen for it.
  const timeoutUs = random.chance(600_000) ? fitting[0]! : random.pick(fitting);
  return Math.ceil((timeoutUs * random.between(EXCESS_PER_MILLE.min, EXCESS_PER_MILLE.max)) / 1000);
}
