/** Computes until when clients were promised that their leases would live. */
import type { Answered, Evidence } from "./evidence.ts";
import { textOf } from "./requests.ts";

const RENEWALS: readonly string[] = ["lease/grant", "lease/keepalive"];
export const SECOND_US = 1_000_000;

/** Returns the successful grants and keep-alives of a lease. Each one promises the time to live again. */
export function renewalsOf({ answers }: Evidence, lease: string): readonly Answered[] {
  return answers.filter(
    ({ method, answered }) =>
      RENEWALS.includes(method) && textOf(answered["ID"]) === lease && Number(answered["TTL"] ?? 0) > 0,
  );
}

/**
 * Returns the true time until which a grant or keep-alive guarantees the lease. To be safe, it counts from the
 * invocation, and assumes that the member's clock is fast by `driftPpmMax` parts per million.
 */
export function promisedUntilUs({ operation, answered }: Answered, driftPpmMax: number): number {
  return operation.callUs + (Number(answered["TTL"]) * SECOND_US * (1_000_000 - driftPpmMax)) / 1_000_000;
}
