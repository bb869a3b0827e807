/** The scenarios of the load balancer. */
import { core, type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "balancer",
    title: "load balancer on the membership stack, under all fault families",
    default: true,
    load: async () => (await import("./balancer.ts")).balancer,
  },
  {
    name: "balancer-grey",
    title: "load balancer with a slow backend and slow, lossy or one-way links",
    default: true,
    load: async () => (await import("./balancer.ts")).balancerGrey,
  },
  {
    name: "balancer-tcp",
    title: "the balancer's TCP proxy, with slow readers, half-closed connections and resets",
    default: true,
    load: async () => (await import("./tcp.ts")).balancerTcp,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS, core);
