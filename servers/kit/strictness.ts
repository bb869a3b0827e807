/**
 * Tells a simulated server whether it is in strict mode. A strict server refuses options that it cannot simulate,
 * randomizes unspecified orders, and gives only the real server's guarantees. That could fail tests of an earlier
 * edition, so the mode is opt-in (docs/reference/editions.md). These functions apply to the host whose event is
 * running.
 */
import { current } from "../../runtime/guards/kit.ts";
import { behavioursOn } from "../../sim/behaviours.ts";
import type { HostRandom } from "../../sim/host.ts";

/**
 * True if the scenario has turned on `hasStrictServers`, as the edition "0.11" does. False when replaying a run that
 * was recorded before that option existed.
 */
export function isStrict(): boolean {
  return behavioursOn(current() ?? {}).hasStrictServers === true;
}

/**
 * Records a behaviour that the simulation does not cover. `what` is a noun phrase, which the summary of a passing test
 * prints after `untested:`.
 */
export function leaveOut(what: string): void {
  current()?.leaveOut?.(what);
}

/**
 * Returns true if the server is in strict mode, and must therefore simulate the behaviour that `what` names. Otherwise
 * lists `what` as untested in the test's summary, and returns false.
 */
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
