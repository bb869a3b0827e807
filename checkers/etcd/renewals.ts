/** Until when leases were promised to live. */
import type { Answered, Evidence } from "./evidence.ts";
import { textOf } from "./requests.ts";

const RENEWALS: readonly string[] = ["lease/grant", "lease/keepalive"];
export const SECOND_US = 1_000_000;

/** The answers that promised a lease its time to live, again. */
export function renewalsOf({ answers }: Evidence, lease: string): readonly Answered[] {
  return answers.filter(
    ({ method, answered }) =>
      RENEWALS.includes(method) && textOf(answered["ID"]) === lease && Number(answered["TTL"] ?? 0) > 0,
  );
}

/**
 * In true time, and counted from the call, so that only what is certain counts. `driftPpmMax`: by how much the clock of a
 * member may be fast.
 */
export function promisedUntilUs({ operation, answered }: Answered, driftPpmMax: number): number {
  return operation.callUs + (Number(answered["TTL"]) * SECOND_US * (1_000_000 - driftPpmMax)) / 1_000_000;
}
