/**
 * Asserts Seedbed's own invariants. The checks in `World.invariants` are costly, so only runs with deep checks perform
 * them.
 */

/**
 * Throws an Error that names the violated invariant, unless `holds` is true. A run on a broken simulator says nothing
 * about the system under test, so it must stop.
 */
export function assertInvariant(holds: boolean, what: string): void {
  if (!holds) throw new Error(`a bug in the simulator: it should hold that ${what}`);
}
