/** The scenarios of the membership layer. */
import { core, type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "membership",
    title: "membership stack: overlay, routes, multicast and replicated map under all fault families",
    default: true,
    load: async () => (await import("./membership.ts")).membership,
  },
  {
    name: "membership-partitions",
    title: "membership: the cluster reconnects after long partitions",
    default: true,
    load: async () => (await import("./membership.ts")).membershipPartitions,
  },
  {
    name: "membership-churn",
    title: "membership: frequent crashes, pauses and restarts",
    default: true,
    load: async () => (await import("./membership.ts")).membershipChurn,
  },
  {
    name: "membership-wipe",
    title: "membership: nodes lose their disk and return under the same name",
    default: true,
    load: async () => (await import("./membership.ts")).membershipWipe,
  },
  {
    name: "membership-served",
    title: "the replicated map and the document store as they are served, with values larger than a datagram",
    default: true,
    load: async () => (await import("./served.ts")).membershipServed,
  },
  {
    name: "membership-large",
    title: "membership: 100, 300 or 1,000 nodes (--set nodes=1000)",
    default: false,
    load: async () => (await import("./membership.ts")).membershipLarge,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS, core);
