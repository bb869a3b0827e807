/** The scenarios of the load balancer. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "balancer",
    title: "load balancer on membership, every fault by swarm",
    default: true,
    load: async () => (await import("./balancer.ts")).balancer,
  },
  {
    name: "balancer-grey",
    title: "load balancer with backends that are slow but alive, links that are slow, lose, or carry one way only",
    default: true,
    load: async () => (await import("./balancer.ts")).balancerGrey,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
