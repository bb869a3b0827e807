/**
 * Keeps a simulated server from promising more than the real one does: it shuffles unspecified orders, and reports what
 * the simulation leaves out.
 */
import { current } from "../../runtime/guards/kit.ts";
import type { HostRandom } from "../../sim/host.ts";

/**
 * Records a behaviour that the simulation does not cover. `what` is a noun phrase, which the summary of a passing test
 * prints after `untested:`.
 */
export function leaveOut(what: string): void {
  current()?.leaveOut?.(what);
}

/** Returns a shuffled copy of items whose order the real server leaves undefined. */
export function inAnyOrder<T>(random: HostRandom, items: readonly T[]): T[] {
  const rest = [...items];
  return rest.length > 1 ? items.map(() => rest.splice(random.below(rest.length), 1)[0]!) : rest;
}
