/** Assertions for the storage engines' invariants. They also run in production. */
import type { Host } from "../../sim/host.ts";

export type InvariantHost = Partial<Pick<Host, "always">>;

/**
 * Throws unless `holds` is true. It first reports the violation to the host; a production host then stops the program,
 * so that no further disk operation occurs.
 */
export function assertInvariant(host: InvariantHost, holds: boolean, claim: string): asserts holds {
  if (holds) return;
  host.always?.(false, "storage-invariant", () => ({ claim }));
  throw new Error(`A bug in the storage engine: it should hold that ${claim}.`);
}
