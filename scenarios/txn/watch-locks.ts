/**
 * Sets up the lock monitor, the condition that no lock remains after healing, and the locking cases that a campaign
 * must reach.
 */
import { LockMonitor } from "../../checkers/transactions/lock-monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { PREFIXES, wholeKey } from "../../systems/ranges/keys.ts";

/**
 * Time allowed after healing for all locks to be released. It covers retries of releases, and the expiry of dead
 * clients' sessions.
 */
const RELEASED_WITHIN_US = 10_000_000;

const PATHS: { readonly [path: string]: string } = {
  wait: "a session waits for a lock",
  upgrade: "a session locks a key again in another mode",
  deadlock: "a session is the victim of a deadlock",
  inherited: "a transaction commits with a lock from an earlier tenure",
  expired: "the locks of a silent session expire",
  tenure: "a node drops a lock because its lease was away",
  written: "a write without a lock breaks one",
  lost: "a transaction fails because a lock is lost",
  "session-lost": "a session is told that one of its own locks is lost",
};

/**
 * Returns the lock monitor and its conditions. `hosts` lists both nodes and clients. With `isCalm` (no faults), the
 * campaign need not reach any locking case, since most need faults.
 */
export function watchLocks(control: Control, hosts: readonly string[], options: WatchOptions, isCalm: boolean): Watch {
  const monitor = new LockMonitor(wholeKey(PREFIXES.transactions, ""));
  const count = (path: string): number => monitor.paths.get(path) ?? 0;
  return {
    monitors: watchMonitors(control, hosts, options, [monitor]).monitors,
    silently: [{ name: "locks-released", withinUs: RELEASED_WITHIN_US, pending: () => monitor.leftover() }],
    counts: () => ({ lockWaits: count("wait"), deadlocks: count("deadlock"), lostLocks: count("lost") }),
    sometimes: () =>
      Object.fromEntries(
        Object.entries(isCalm ? {} : PATHS).map(([path, text]) => [`locks: ${text}`, count(path) > 0]),
      ),
  };
}
