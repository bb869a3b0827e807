/**
 * Tells a server whether it is strict. A strict server has the refusals, seeded orders and weaker guarantees that could
 * fail a test of an earlier edition (docs/reference/editions.md). These functions concern the host whose event is
 * running.
 */
import { current } from "../../runtime/guards/kit.ts";
import { behavioursOn } from "../../sim/behaviours.ts";
import type { HostRandom } from "../../sim/host.ts";

/** True if the scenario has `hasStrictServers`, as with the edition "0.11", and the run is no repro from before it. */
export function isStrict(): boolean {
  return behavioursOn(current() ?? {}).hasStrictServers === true;
}

/** Lists `what`, a noun phrase, after `untested:` in the summary of a campaign that passes. */
export function leaveOut(what: string): void {
  current()?.leaveOut?.(what);
}

/** Returns true if the server is strict, and must therefore simulate `what`. Otherwise lists `what` as untested. */
export function simulates(what: string): boolean {
  if (isStrict()) return true;
  leaveOut(`${what} (edition: "0.11")`);
  return false;
}

/** Returns items whose order the real server leaves undefined: shuffled if the server is strict, and else as given. */
export function inAnyOrder<T>(random: HostRandom, items: readonly T[]): T[] {
  const rest = [...items];
  return rest.length > 1 && isStrict() ? items.map(() => rest.splice(random.below(rest.length), 1)[0]!) : rest;
}
