/**
 * Injects faults into single requests between a transaction's coordinator and the store: delays, duplicates, lost
 * responses and disconnection. The nemesis's faults seldom hit the few milliseconds of a commit.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import { EPOCH_US } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { RangesError } from "../../systems/ranges/errors.ts";
import type { Router } from "../../systems/ranges/service.ts";
import type { Request } from "../../systems/transactions/protocol.ts";
import { bestEffort } from "../../systems/transactions/recovery.ts";
import type { TxnContext } from "./settings.ts";

const MISHAPS = ["held-up", "held-up", "late-copy", "first-answer-lost", "cut-off", "cut-off-after"] as const;

/**
 * Wraps a router so that it injects request faults into one transaction. After the chaos phase it returns the router
 * unchanged. To the store, a disconnected coordinator looks like a crashed coordinator.
 */
export function withMishaps(host: Host, router: Router, { settings }: TxnContext): Router {
  if (host.clock.wallUs() >= EPOCH_US + chaosEndUs(settings)) return router;
  let isCutOff = false;
  const delay = (): Promise<void> => {
    // Half of the delays may be long enough for a transaction without heartbeats to expire, and for its record to be
    // removed.
    const longUs = 6 * settings.heartbeatUs + 2 * settings.offsetUsMax;
    return host.timers.sleep(host.random.between(0, host.random.pick([30_000, longUs])));
  };
  const send: Router["send"] = async (protocol, key, request, options) => {
    const deliver = () => router.send(protocol, key, request, options);
    const { kind } = request as Request;
    if (isCutOff) throw new RangesError("unavailable", "The coordinator is cut off.");
    const isWrite = kind === "intents" || kind === "commit";
    if (!host.random.chance(settings.mishapsPerMille * (isWrite ? 3_000 : 1_000))) return deliver();
    const mishap = host.random.pick(MISHAPS);
    if (mishap === "held-up") return delay().then(deliver);
    if (mishap === "cut-off" || mishap === "cut-off-after") {
      isCutOff = true;
      if (mishap === "cut-off-after") host.spawn("last-request", () => bestEffort(delay().then(deliver)));
      throw new RangesError("ambiguous", "The coordinator is cut off.");
    }
    // Do not duplicate commit requests: the duplicate would get a new request id, and so count as a second commit.
    if (kind === "one-phase" || kind === "commit") return deliver();
    if (mishap === "first-answer-lost") return deliver().then(deliver);
    host.spawn("late-copy", () => bestEffort(delay().then(deliver)));
    return deliver();
  };
  // Sometimes report the whole key space as one range, like a router whose cache has missed every split.
  const isStale = host.random.chance(settings.mishapsPerMille * 4_000);
  const boundsOf: Router["boundsOf"] = async (prefix, key) =>
    isStale ? { start: "", end: null } : router.boundsOf(prefix, key);
  return { clock: router.clock, send, boundsOf, close: () => {} };
}
