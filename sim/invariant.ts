/** Seedbed's own invariants. Those in `World.invariants` are costly, and only runs with deep checks assert them. */

/** Throws an Error that names what should hold: a run on a broken simulator says nothing about the system. */
export function assertInvariant(holds: boolean, what: string): void {
  if (!holds) throw new Error(`a bug in the simulator: it should hold that ${what}`);
}
