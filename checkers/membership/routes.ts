/** Checks reachability as the nodes report it: after healing, every running node reaches exactly the running nodes. */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import type { MembershipRecords, ReachRecord } from "./record.ts";
import type { ViewViolation } from "./views.ts";

/** An observer stopped considering a crashed peer reachable, `latencyUs` after the crash. */
export type ReachLoss = { readonly observer: string; readonly peer: string; readonly latencyUs: number };

const NAMES_SHOWN_MAX = 6;

export class ReachMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-routes";
  readonly listens: Listeners<MembershipRecords & HostRecords> = {
    "membership.reach": (record, { timeUs }) => this.observe(timeUs, record),
    "host.up": (host) => this.up(host),
    "host.down": (host, { timeUs }) => this.down(timeUs, host),
  };
  /** The violations that are evident from a single observation. `fault` checks the state after healing. */
  readonly violations: ViewViolation[] = [];
  /** How long each observer took to detect each crash. */
  readonly losses: ReachLoss[] = [];
  readonly #reach: Map<string, ReadonlySet<string>> = new Map();
  readonly #downSinceUs: Map<string, number> = new Map();

  up(host: string): void {
    this.#downSinceUs.delete(host);
    this.#reach.delete(host);
  }

  down(timeUs: number, host: string): void {
    this.#downSinceUs.set(host, timeUs);
    this.#reach.delete(host);
  }

  observe(timeUs: number, { host, reachable }: ReachRecord): void {
    const before = this.#reach.get(host);
    const after = new Set(reachable);
    this.#reach.set(host, after);
    if (!after.has(host) && reachable.length > 0) {
      this.violations.push({ host, timeUs, message: `${host} reaches ${list(reachable)}, but not itself` });
    }
    if (before === undefined) return;
    for (const peer of before) {
      const downUs = this.#downSinceUs.get(peer);
      if (downUs === undefined || after.has(peer)) continue;
      this.losses.push({ observer: host, peer, latencyUs: timeUs - downUs });
    }
  }

  /** Describes why the given running nodes do not reach exactly each other, or returns null. */
  fault(running: readonly string[]): string | null {
    const expected = new Set(running);
    for (const host of running) {
      const reach = this.#reach.get(host) ?? new Set<string>();
      const missing = running.filter((peer) => !reach.has(peer));
      if (missing.length > 0) return `${host} does not reach ${list(missing)}`;
      const dead = [...reach].filter((peer) => !expected.has(peer));
      if (dead.length > 0) return `${host} reaches ${list(dead)}, which is not running`;
    }
    return null;
  }
}

function list(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_SHOWN_MAX).join(", ");
  return names.length <= NAMES_SHOWN_MAX ? shown : `${shown} and ${names.length - NAMES_SHOWN_MAX} more`;
}
