/** The scenarios of the B-link tree. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "blink",
    title: "B-link tree with racing splits and merges, under crashes and disk errors",
    default: false,
    load: async () => (await import("./blink.ts")).blink,
  },
  {
    name: "blink-brief",
    title: "B-link tree with few keys, two clients and half a second of faults",
    default: true,
    load: async () => (await import("./blink.ts")).blinkBrief,
  },
  {
    name: "blink-damage",
    title: "B-link tree on a disk that also damages stored data",
    default: false,
    load: async () => (await import("./blink.ts")).blinkDamage,
  },
  {
    name: "blink-lying-disk",
    title: "B-link tree under every disk fault, including the undetectable ones",
    default: false,
    load: async () => (await import("./blink.ts")).blinkLyingDisk,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
