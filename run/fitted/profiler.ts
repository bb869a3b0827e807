/**
 * Records the timers, messages and disk operations of a run's programs, and summarizes them as a profile. It draws no
 * random numbers and schedules no events.
 */
import { type HistoryEvent, pairOperations } from "../../checkers/history.ts";
import { ofRootHosts } from "../../nemesis/execute/stage.ts";
import type { When } from "../../nemesis/plan.ts";
import {
  CLIENTS,
  EXTENDED_EVENTS,
  type HostProfile,
  type Period,
  type Profile,
  type ProfiledPoint,
  timeoutsOf,
} from "../../nemesis/draw/fitted/profile.ts";
import type { Control } from "../../sim/control.ts";
import { STREAM_DEFAULT } from "../../sim/net/segment.ts";
import { clientHostsOf } from "../resolve.ts";
import type { ScenarioContext } from "../scenario.ts";
import { drawableActions } from "../../nemesis/kinds/action.ts";
import { serverFaultsOn } from "../../nemesis/kinds/servers.ts";

/**
 * The range of timer delays that count as timeouts. Shorter timers only schedule work, and longer ones do not fit into
 * a run.
 */
const TIMEOUT_US = { min: 20_000, max: 60_000_000 };
/** The range of periods of the recurring timers at which faults can aim. */
const PERIOD_US = { min: 1_000_000, max: 900_000_000 };
/**
 * Maximum number of trigger points, commands or periods kept per host. Names that contain a number could otherwise grow
 * without bound.
 */
const POINTS_MAX = 24;
const CHAOS_US = { min: 3_000_000, max: 120_000_000 };
/** The chaos phase of a busy system is shortened to about this many events, but not below five seconds. */
const CHAOS_EVENTS = 40_000;
const BUSY_CHAOS_US = 5_000_000;
/**
 * Matches the disk operations that are kept as trigger points: syncs and changes. A crash at a read leaves the same
 * disk as a crash at one of these.
 */
const DISK_POINTS = /^(sync|write|append|truncate|rename|unlink)(-done)?$/;
/** Disk reads before this time are assumed to load the program, and do not show that the host stores data. */
const LOADING_US = 100_000;

type PointHits = { readonly on: When["on"]; readonly name: string; readonly timesUs: number[] };

/** Maps a timer delay in microseconds to how often such a timer was set, and when it was first set. */
type Timers = Map<number, { readonly times: number; readonly firstUs: number }>;

type HostLog = {
  readonly pointHits: Map<string, PointHits>;
  readonly timers: Timers;
  /**
   * The timers of a guest program. They are recorded separately, because the guest runs them all from one host timer.
   */
  readonly guestTimers: Timers;
  readonly commands: Set<string>;
  hasDisk: boolean;
  readonly peers: Set<string>;
  hasConnections: boolean;
  hasDatagrams: boolean;
};

export type ProfiledRun = {
  readonly history: readonly HistoryEvent[];
  readonly events: number;
  readonly endUs: number;
  /** If true, a host with too many trigger points keeps its rarest points as well as its most frequent. */
  readonly keepsRare: boolean;
  /** Returns the time at which the workload would end if every operation took `operationUs`. */
  readonly workloadEndUs: (operationUs: number) => number;
};

export class Profiler {
  readonly #control: Control;
  readonly #context: ScenarioContext;
  readonly #logs: Map<string, HostLog> = new Map();
  readonly #userTimeoutUs: number;
  /** The times of all messages and observations, in ascending order. */
  readonly #activityUs: number[] = [];

  /** Starts recording. Create the profiler before the run's first event. */
  constructor(control: Control, context: ScenarioContext, userTimeoutUs: number = STREAM_DEFAULT.userTimeoutUs) {
    this.#control = control;
    this.#context = { ...context, clients: clientHostsOf(context) };
    this.#userTimeoutUs = userTimeoutUs;
    const { world } = control;
    world.reconfigure({ hasObservationPoints: true });
    world.listen({
      onPoint: ofRootHosts(control, (on, name, incarnation, sender) => {
        if (incarnation !== null) this.#see(incarnation.hostName, { on, name, timeUs: world.nowUs }, sender);
      }),
      onTimer: (host, delayUs, isGuest) => {
        const timers = this.#logOf(control.host(host).root.name)[isGuest ? "guestTimers" : "timers"];
        const { times, firstUs } = timers.get(delayUs) ?? { times: 0, firstUs: world.nowUs };
        timers.set(delayUs, { times: times + 1, firstUs });
      },
    });
  }

  profile({ history, events, endUs, workloadEndUs, keepsRare }: ProfiledRun): Profile {
    const done = pairOperations(history).filter(({ isPending }) => !isPending);
    const durations = done.map((op) => history[op.return]!.timeUs - history[op.call]!.timeUs).sort((x, y) => x - y);
    const operationUs = durations[durations.length >> 1] ?? 0;
    const startUs = history.find(({ type }) => type === "ok")?.timeUs ?? this.#activityUs[0] ?? 0;
    const idleFromUs = Math.max(startUs, workloadEndUs(operationUs));
    const isBusyAlone = history.length === 0 || this.#isBusyAfter({ startUs, idleFromUs, endUs });
    const spanUs = Math.max(1, (isBusyAlone ? endUs : Math.min(endUs, idleFromUs)) - startUs);
    const names = [...this.#context.nodes, ...(this.#context.clients.length > 0 ? [CLIENTS] : [])];
    const hosts = Object.fromEntries(
      names.map((name) => [name, this.#hostProfile(name, { startUs, spanUs, endUs, keepsRare })]),
    );
    const affordableUs = Math.max(BUSY_CHAOS_US, Math.floor((endUs * CHAOS_EVENTS) / Math.max(1, events)));
    const bounded = (us: number): number =>
      roundUp(startUs + Math.max(CHAOS_US.min, Math.min(us, affordableUs, CHAOS_US.max)));
    const timeouts = timeoutsOf(hosts);
    const workUs = isBusyAlone
      ? Math.max(idleFromUs, 20 * (timeouts[timeouts.length >> 1] ?? 0))
      : idleFromUs - startUs;
    const chaosUs = { min: bounded(workUs), max: bounded(Math.max(workUs, 2 * (timeouts.at(-1) ?? 0))) };
    const chaosUsMax = Math.floor((endUs * EXTENDED_EVENTS) / Math.max(1, events));
    return { startUs, operationUs, isBusyAlone, chaosUs, chaosUsMax, hosts };
  }

  /**
   * True if, after the workload has ended, messages and observations continue at a quarter or more of their earlier
   * rate.
   */
  #isBusyAfter({ startUs, idleFromUs, endUs }: { startUs: number; idleFromUs: number; endUs: number }): boolean {
    // Measure only the second half of the idle time, because the last operations may still run in the first half.
    const quietFromUs = Math.floor((idleFromUs + endUs) / 2);
    if (quietFromUs >= endUs) return false;
    const during = this.#activityUs.filter((us) => us >= startUs && us < idleFromUs).length;
    const after = this.#activityUs.filter((us) => us >= quietFromUs).length;
    return after > 0 && after * 4 * (idleFromUs - startUs) >= during * (endUs - quietFromUs);
  }

  #hostProfile(
    name: string,
    { startUs, spanUs, endUs, keepsRare }: { startUs: number; spanUs: number; endUs: number; keepsRare: boolean },
  ): HostProfile {
    const { pointHits, timers, guestTimers, commands, peers, hasConnections, hasDatagrams, hasDisk } =
      this.#logOf(name);
    const sharers = name === CLIENTS ? this.#context.clients.length : 1;
    const reached = [...pointHits.values()].flatMap(({ on, name, timesUs }): ProfiledPoint[] => {
      const times = timesUs.filter((us) => us >= startUs).length;
      return times === 0 ? [] : [{ on, name, gapUs: Math.ceil((spanUs * sharers) / times) }];
    });
    const points = reached.filter(({ on }) => on !== "code");
    const code = reached.filter(({ on }) => on === "code").sort((x, y) => y.gapUs - x.gapUs);
    const own = guestTimers.size > 0 ? guestTimers : timers;
    // Count TCP's user timeout as one of the program's timeouts, because it ends a connection just as a timer would.
    const all = new Map([...own].map(([delayUs, { times }]) => [delayUs, times]));
    if (hasConnections) all.set(this.#userTimeoutUs, Number.POSITIVE_INFINITY);
    const machines = this.#control.hosts.filter((host) => this.#roleOf(host.name) === name);
    const actions = [...new Set(machines.flatMap(drawableActions))];
    const serverFaults = machines.flatMap(serverFaultsOn);
    return {
      ...(actions.length > 0 && { actions }),
      ...(serverFaults.length > 0 && { serverFaults }),
      timeoutsUs: usualOfEachOctave(all),
      points: points
        .sort((x, y) => x.gapUs - y.gapUs)
        .filter((_, i) => i < POINTS_MAX || (keepsRare && i >= points.length - POINTS_MAX)),
      peers: [...peers].sort(),
      hasConnections,
      hasDatagrams,
      hasDisk,
      periods: periodsOf(own, { sharers, endUs }),
      commands: [...commands],
      ...(code.length > 0 && { codePoints: code.map(({ name }) => name) }),
    };
  }

  #see(host: string, { on, name, timeUs }: Omit<PointHits, "timesUs"> & { timeUs: number }, sender?: string): void {
    const log = this.#logOf(host);
    if (on === "command" && log.commands.size < POINTS_MAX) log.commands.add(name);
    if (on === "command" || (on === "message" && sender === host)) return;
    log.hasDisk ||= on === "disk" && (DISK_POINTS.test(name) || timeUs > LOADING_US);
    if (on === "message" || on === "observation") this.#activityUs.push(timeUs);
    if (on === "message" && sender !== undefined) {
      for (const [end, peer] of [[log, sender] as const, [this.#logOf(sender), host] as const]) {
        end.peers.add(this.#roleOf(peer));
        end[name === "stream" ? "hasConnections" : "hasDatagrams"] = true;
      }
    }
    if (name === "" || (on === "disk" && !DISK_POINTS.test(name))) return;
    const hits = log.pointHits.get(`${on} ${name}`) ?? { on, name, timesUs: [] };
    log.pointHits.set(`${on} ${name}`, hits);
    hits.timesUs.push(timeUs);
  }

  #roleOf(host: string): string {
    return this.#context.clients.includes(host) ? CLIENTS : host;
  }

  #logOf(host: string): HostLog {
    const role = this.#roleOf(host);
    const log = this.#logs.get(role) ?? {
      pointHits: new Map(),
      timers: new Map(),
      guestTimers: new Map(),
      commands: new Set(),
      hasDisk: false,
      peers: new Set(),
      hasConnections: false,
      hasDatagrams: false,
    };
    this.#logs.set(role, log);
    return log;
  }
}

/**
 * Returns the recurring timers, longest period first. A timer counts as recurring if it was set at most about once per
 * period; request timeouts are set more often.
 */
function periodsOf(timers: Timers, { sharers, endUs }: { sharers: number; endUs: number }): Period[] {
  return [...timers]
    .filter(([us, { times }]) => us >= PERIOD_US.min && us <= PERIOD_US.max && times <= sharers * (endUs / us + 2))
    .map(([periodUs, { firstUs }]) => ({ periodUs, firstUs: firstUs + periodUs }))
    .sort((x, y) => y.periodUs - x.periodUs)
    .slice(0, POINTS_MAX);
}

/**
 * Returns one timer delay for each power-of-two range: the most frequent, or the longest in a tie. This condenses
 * randomized timers, which have many different delays.
 */
function usualOfEachOctave(counts: ReadonlyMap<number, number>): number[] {
  const usual = new Map<number, readonly [delayUs: number, times: number]>();
  for (const [delayUs, times] of [...counts].sort(([x], [y]) => x - y)) {
    if (delayUs < TIMEOUT_US.min || delayUs > TIMEOUT_US.max) continue;
    const octave = Math.clz32(delayUs);
    if (times >= (usual.get(octave)?.[1] ?? 0)) usual.set(octave, [delayUs, times]);
  }
  return [...usual.values()].map(([delayUs]) => delayUs);
}

function roundUp(us: number): number {
  return Math.ceil(us / 100_000) * 100_000;
}
