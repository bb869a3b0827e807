/**
 * Checks that a service becomes idle once clients stop sending requests: it no longer keeps the CPU busy, and it has
 * released the connections and timers of clients that are gone.
 */
import type { Control } from "../../sim/control.ts";
import type { Machine } from "../../sim/machine.ts";
import { timerGrowthOn } from "./timer-counts.ts";

/**
 * A liveness condition that must become true after healing. A scenario's `watch` returns a list of them as
 * `eventually`.
 */
type Claim = {
  readonly name: string;
  readonly withinUs: number;
  readonly measuredUs?: number;
  pending(): string | null;
};

/**
 * Maximum event rate of an idle system. The heartbeats of a few nodes stay far below it, and an endless loop is far
 * above.
 */
const EVENTS_PER_SECOND_MAX = 2_000;
const MEASURED_US = 1_000_000;
const CALM_WITHIN_US = 10_000_000;
/**
 * Time allowed to release dead connections and timers. Node's `server.requestTimeout` is 300 s, and is checked every 30
 * s.
 */
const GONE_WITHIN_US = 400_000_000;
/** Time after which idle HTTP connections have been closed. Fastify keeps them longest, for 72 s. */
const IDLE_CLOSED_US = 80_000_000;

/**
 * Checks that a service becomes idle after healing. Use it in a scenario as `watch: comesToRest`.
 * - "at-rest": within 10 s, all hosts together handle at most 2,000 events per second.
 * - "no-dead-connections": within 400 s, every node closes the connections whose peer is gone.
 * - "no-leaked-timers": within 400 s, every node is back to the timers that it had before its first client connected.
 */
export function comesToRest(
  control: Control,
  { nodes }: { readonly nodes: readonly string[] },
): { readonly eventually: readonly Claim[] } {
  const { world, network } = control;
  let sinceUs: number | null = null;
  let eventsBefore = 0;
  let perSecond = Number.POSITIVE_INFINITY;
  const calm: Claim = {
    name: "at-rest",
    withinUs: CALM_WITHIN_US,
    // Poll for at least one measurement period, because the clients' last operations may already have used up
    // `withinUs`.
    measuredUs: MEASURED_US,
    pending: () => {
      if (sinceUs === null || control.nowUs >= sinceUs + MEASURED_US) {
        if (sinceUs !== null)
          perSecond = Math.floor(((world.eventCount - eventsBefore) * 1e6) / (control.nowUs - sinceUs));
        sinceUs = control.nowUs;
        eventsBefore = world.eventCount;
      }
      if (perSecond <= EVENTS_PER_SECOND_MAX) return null;
      return `no client is active, but there are still ${perSecond} events a second`;
    },
  };
  const gone: Claim = {
    name: "no-dead-connections",
    withinUs: GONE_WITHIN_US,
    pending: () => {
      const dead = processesOf(control, nodes).map((host) => ({
        name: host.name,
        count: network.deadConnections(host),
      }));
      const kept = dead.filter(({ count }) => count > 0).map(({ name, count }) => `${name} (${count})`);
      return kept.length === 0 ? null : `connections whose other end is gone are still open on ${kept.join(", ")}`;
    },
  };
  return { eventually: [calm, gone, timersAreBack(control, nodes)] };
}

/** Returns the nodes, each followed by its child processes and threads. */
function processesOf(control: Control, nodes: readonly string[]): Machine[] {
  return nodes.flatMap((name) => {
    const node = control.host(name);
    return [node, ...control.hosts.filter(({ isChild, root }) => isChild && root === node)];
  });
}

/**
 * Returns the condition that no node leaks timers. One extra per callback is allowed, for housekeeping started by the
 * first request.
 */
function timersAreBack(control: Control, nodes: readonly string[]): Claim {
  let sinceUs: number | null = null;
  return {
    name: "no-leaked-timers",
    withinUs: GONE_WITHIN_US,
    pending: () => {
      sinceUs ??= control.nowUs;
      // Allow one timer per connection, for a heartbeat, but only once idle connections have closed. Otherwise those
      // could hide a leak.
      const areConnectionsStaying = control.nowUs >= sinceUs + IDLE_CLOSED_US;
      for (const { name } of processesOf(control, nodes).filter(({ state }) => state === "up"))
        for (const { callback, before, now, connections } of timerGrowthOn(name)) {
          if (now <= before + 1 + (areConnectionsStaying ? connections : 0)) continue;
          const source = callback.replace(/\s+/g, " ").trim().slice(0, 80);
          return `${name} has ${now} timers, and had ${before} before its first client, that call ${source}`;
        }
      return null;
    },
  };
}
