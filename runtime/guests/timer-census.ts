/** Which timers a service has, against those that it had before its first client came. */
import { eventHooks } from "../event-hooks.ts";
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

/** `timers` is the boot's internal/timers. */
export function startCensus(boot: Boot, timers: Internal): void {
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

function count({ timerListMap }: Internal): Map<string, number> {
  const counts = new Map<string, number>();
  // Node has a circular list for each duration.
  for (const list of Object.values<Internal>(timerListMap))
    for (let timer = list["_idleNext"]; timer !== list; timer = timer._idleNext) {
      if (!timer._repeat && timer._idleTimeout > TIMEOUT_MS_MAX) continue;
      const callback = `${timer._onTimeout?.name} ${timer._onTimeout}`;
      counts.set(callback, (counts.get(callback) ?? 0) + 1);
    }
  return counts;
}
