/** Options for real clusters. With lashup's defaults, a new node detects no failure for its first minute or two. */
import { SWIM_DEFAULTS } from "./detector/options.ts";
import { type MembershipOptions, membershipOptions } from "./options.ts";

const MS = 1_000;
const SECOND = 1_000_000;

/**
 * Returns options for a real cluster: a node joins within a second and detects failures with SWIM, and a value of the
 * map may have up to 1 MiB. `contacts` are the host names through which the node joins the cluster.
 *
 * @example
 * ```ts
 * import { type MembershipOptions, productionOptions } from "seedbed/membership";
 *
 * export const options: MembershipOptions = {
 *   ...productionOptions(["n1", "n2"]),
 *   tags: { role: "web", zone: "eu-1" },
 * };
 * ```
 */
export function productionOptions(contacts: readonly string[]): MembershipOptions {
  return membershipOptions({
    contacts,
    detector: { kind: "swim", swim: { ...SWIM_DEFAULTS, startUs: 500 * MS } },
    overlay: {
      firstJoinUs: 50 * MS,
      joinUs: 500 * MS,
      joinsMax: 10,
      firstNeighbourUs: SECOND,
      recommendUs: 2 * SECOND,
      firstShuffleUs: SECOND,
    },
    // 25 records fit a datagram, even with the longest DNS names.
    gm: { updateUs: 250 * MS, resyncUs: 2 * SECOND, recordsPerMessageMax: 25 },
    probe: { probeUsMin: SECOND, sweepUs: 10 * SECOND },
    kv: {
      rejectBytes: 1 << 20,
      pendingMax: 1_024,
      entropyStartUs: 250 * MS,
      entropyEveryUs: 5 * SECOND,
      pageKeysMax: 256,
      pageUsMin: MS,
      pageUsMax: 3 * MS,
      pageConfirmUs: 5 * MS,
    },
  });
}
