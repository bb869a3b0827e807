/** The scenarios of the membership layer. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "membership",
    title: "overlay, records, routes, multicast and map under every fault but unreadable sectors",
    default: true,
    load: async () => (await import("./membership.ts")).membership,
  },
  {
    name: "membership-partitions",
    title: "clusters that fell apart find each other",
    default: true,
    load: async () => (await import("./membership.ts")).membershipPartitions,
  },
  {
    name: "membership-churn",
    title: "nodes that crash, pause and come back, in a hurry",
    default: true,
    load: async () => (await import("./membership.ts")).membershipChurn,
  },
  {
    name: "membership-wipe",
    title: "nodes that lose their disk and come back under their old name",
    default: true,
    load: async () => (await import("./membership.ts")).membershipWipe,
  },
  {
    name: "membership-large",
    title: "a hundred nodes, three hundred or a thousand (--set nodes=1000)",
    default: false,
    load: async () => (await import("./membership.ts")).membershipLarge,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
