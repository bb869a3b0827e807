/** The scenario that runs the core systems together. */
import { core, type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "stack",
    title: "KV store behind the balancer, membership and CRDTs on the same machines",
    default: true,
    load: async () => (await import("./stack.ts")).stack,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS, core);
