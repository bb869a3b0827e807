/** Which timers a service has, against those that it had before its first client came. */
import type { DueTimer } from "../../sim/engine.ts";
import { eventHooks } from "../engine/event-hooks.ts";
import { current } from "../guards/kit.ts";
import type { Boot } from "./boot.ts";
import type { Internal } from "./internals.ts";

/** Timers with the same callback, by its name and source. */
export type TimerGrowth = {
  readonly callback: string;
  readonly before: number;
  readonly now: number;
  /** The open connections of the program. */
  readonly connections: number;
};

/** A longer timeout is taken for an expiry, such as that of a session: it ends by itself, later than a run. */
const TIMEOUT_MS_MAX = 60_000;

/** Of the last boot of each host of the present run. */
const censuses = new Map<string, () => TimerGrowth[]>();

/** Empty for a host that runs no guest, or has had no client in this boot. */
export function timerGrowthOn(hostName: string): readonly TimerGrowth[] {
  return censuses.get(hostName)?.() ?? [];
}

/** The timers of the last boot of each host of the present run. */
const timersByHost = new Map<string, Internal>();

/** The durations of the pending timers that keep the host's guest running, in milliseconds. */
export function timerDurationsOn(hostName: string): readonly number[] {
  const timers = timersByHost.get(hostName);
  const pending = timers === undefined ? [] : [...eachTimer(timers)];
  return pending.filter((timer) => timer["hasRef"]()).map((timer) => timer["_idleTimeout"] as number);
}

/** `timers` is the boot's internal/timers. */
export function startCensus(boot: Boot, timers: Internal): void {
  reportDurations(timers);
  current()?.listTimersWith?.(() => [...eachTimer(timers)].map((timer) => timer["_idleTimeout"] * 1000));
  timersByHost.set(boot.host.name, timers);
  eventHooks().afterBoot.push(() => timersByHost.delete(boot.host.name));
  boot.beforeAccept = () => {
    boot.beforeAccept = null;
    const first = count(timers);
    eventHooks().afterBoot.push(() => censuses.delete(boot.host.name));
    censuses.set(boot.host.name, () => {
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

/** Node queues a list when the first timer of its duration is set. */
function reportDurations({ timerListQueue: queue }: Internal): void {
  const insert = queue.insert.bind(queue);
  queue.insert = (list: Internal): void => {
    current()?.reportTimer?.(list["msecs"] * 1000);
    insert(list);
  };
}

/** `timers` is the boot's internal/timers. Each list ends with its oldest timer. */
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

/** Node has a circular list for each duration. */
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
