/** The assertions of the engines, which also run in production. */
import type { Host } from "../../sim/host.ts";

export type InvariantHost = Partial<Pick<Host, "always">>;

/** A production host ends its boot, and so makes no further disk operation. With any host, the call throws. */
export function assertInvariant(host: InvariantHost, holds: boolean, claim: string): asserts holds {
  if (holds) return;
  host.always?.(false, "storage-invariant", () => ({ claim }));
  throw new Error(`A bug in the storage engine: it should hold that ${claim}.`);
}
