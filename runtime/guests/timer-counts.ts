/** Counts a guest's timers, and compares them with the count before its first client connected, to detect leaks. */
import type { DueTimer } from "../../sim/engine.ts";
import { eventHooks } from "../engine/event-hooks.ts";
import { current } from "../guards/kit.ts";
import type { Boot } from "./boot.ts";
import type { Internal } from "./internals.ts";

/**
 * How many timers with one callback a guest had before its first client, and has now. `callback` is the name and source
 * text.
 */
export type TimerGrowth = {
  readonly callback: string;
  readonly before: number;
  readonly now: number;
  /** The number of connections that the program has open. */
  readonly connections: number;
};

/**
 * Longer one-shot timeouts are not counted as leaks. They are assumed to be expiries, as of a session, which outlast a
 * run.
 */
const TIMEOUT_MS_MAX = 60_000;

/** For each host of the current run, the function that compares the timer counts of its latest boot. */
const growthByHost = new Map<string, () => TimerGrowth[]>();

/**
 * Returns a host's timer counts per callback. Empty if it runs no Node guest, or no client has connected in this boot.
 */
export function timerGrowthOn(hostName: string): readonly TimerGrowth[] {
  return growthByHost.get(hostName)?.() ?? [];
}

/** For each host of the current run, the module internal/timers of its latest boot. */
const timersByHost = new Map<string, Internal>();

/** The durations of the pending timers that keep the host's guest running, in milliseconds. */
export function timerDurationsOn(hostName: string): readonly number[] {
  const timers = timersByHost.get(hostName);
  const pending = timers === undefined ? [] : [...eachTimer(timers)];
  return pending.filter((timer) => timer["hasRef"]()).map((timer) => timer["_idleTimeout"] as number);
}

/**
 * Starts tracking a boot's timers, and counts them when its first client connects. `timers` is the boot's
 * internal/timers.
 */
export function trackTimers(boot: Boot, timers: Internal): void {
  // Take the name from the running host, because in a child process `boot.host` may be a wrapper that has its parent's
  // name.
  const { hostName } = current()!;
  reportDurations(timers);
  current()?.listTimersWith?.(() => [...eachTimer(timers)].map((timer) => timer["_idleTimeout"] * 1000));
  timersByHost.set(hostName, timers);
  eventHooks().afterBoot.push(() => timersByHost.delete(hostName));
  boot.beforeAccept = () => {
    boot.beforeAccept = null;
    const first = count(timers);
    eventHooks().afterBoot.push(() => growthByHost.delete(hostName));
    growthByHost.set(hostName, () => {
      const connections = [...boot.waiting].filter(({ isConnected }) => isConnected).length;
      return [...count(timers)].map(([callback, now]) => ({
        callback,
        before: first.get(callback) ?? 0,
        now,
        connections,
      }));
    });
  };
}

/**
 * Reports each timer duration that a guest uses. Node enqueues a timer list whenever the first timer of a duration is
 * set.
 */
function reportDurations({ timerListQueue: queue }: Internal): void {
  const insert = queue.insert.bind(queue);
  queue.insert = (list: Internal): void => {
    current()?.reportTimer?.(list["msecs"] * 1000);
    insert(list);
  };
}

/**
 * Returns the timers in a boot's internal/timers that are due at `nowUs`. Each list is read from its end, the oldest
 * timer.
 */
export function dueTimers({ timerListMap }: Internal, nowUs: number): DueTimer[] {
  const due: DueTimer[] = [];
  for (const list of Object.values<Internal>(timerListMap))
    for (let timer = list["_idlePrev"]; timer !== list; timer = timer._idlePrev) {
      const ageUs = nowUs - timer._idleStart * 1000;
      if (ageUs < list["msecs"] * 1000) break;
      if (timer._onTimeout) due.push({ ageUs, delayMs: list["msecs"], callback: timer._onTimeout });
    }
  return due;
}

/** Yields all pending timers of a boot. Node keeps one circular linked list for each duration. */
function* eachTimer({ timerListMap }: Internal): Generator<Internal> {
  for (const list of Object.values<Internal>(timerListMap))
    for (let timer = list["_idleNext"]; timer !== list; timer = timer._idleNext) yield timer;
}

function count(timers: Internal): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { _repeat, _idleTimeout, _onTimeout } of eachTimer(timers)) {
    if (!_repeat && _idleTimeout > TIMEOUT_MS_MAX) continue;
    const callback = `${_onTimeout?.name} ${_onTimeout}`;
    counts.set(callback, (counts.get(callback) ?? 0) + 1);
  }
  return counts;
}
